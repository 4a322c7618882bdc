// SPDX-License-Identifier: Apache-2.0

package store

import (
	"regexp"
	"strings"
	"sync"
)

// legacyFormat is a kind of object that clusterup wrote before it recorded owners. Those versions also signed the
// objects of other programs, so the signature, the exact key and the content must all match.
type legacyFormat struct {
	key      *regexp.Regexp
	content  *regexp.Regexp
	isSigned bool
}

// legacyFormats never grows: new kinds of objects record their owner.
var legacyFormats = sync.OnceValue(func() []legacyFormat {
	const (
		name     = `[a-z0-9-]+`
		digest   = `[0-9a-f]{64}`
		journal  = `\d{8}t\d{6}\.\d{6}-[0-9a-f]{8}`
		snapshot = `backups/(consul|vault)/\d{8}T\d{6}Z-\d+-(manual|scheduled|safety)`

		age      = `^age-encryption\.org/v1\n`
		document = `^\{"apiVersion":"clusterup\.dev/v1alpha1"`
		empty    = `^\{\}\n$`
	)
	format := func(key, content string, isSigned bool) legacyFormat {
		return legacyFormat{regexp.MustCompile("^(" + key + ")$"), regexp.MustCompile(content), isSigned}
	}
	return []legacyFormat{
		format(`lock\.json`, `^\{"fence":\d+(\}$|,"holder":\{"owner":)`, false),
		format(`signing-key\.age`, age, false),
		format(`cluster\.json`, `^\{"CADigest":`, true),
		format(`(current|pin|attempts/\d{8}|releases/`+digest+`)\.json`, document, true),
		format(`releases/`+digest+`\.ready`, empty, true),
		format(`objects/sha256/`+digest+`\.jsonl`, `^\{.*"apiVersion":`, true),
		format(`objects/hmac-sha256/`+digest+`\.age`, age, true),
		format(`tokens/`+name+`/`+name+`/\d{6}\.age`, age, true),
		format(`tokens/`+name+`/`+name+`/\d{6}\.retired`, empty, true),
		format(`runs/\d{8}T\d{6}\.\d{3}Z-[a-z2-7]{6}/00000[123]\.json`, `^\{"(operation|at)":`, true),
		format(`observed/[0-9a-f-]{36}/[^/]+\.json`, `"cluster":.*"server":`, true),
		format(`terraform/state\.tfstate`, `"(lineage|encrypted_data)":`, true),
		format(`terraform/state\.tfstate\.tflock`, `^\{"ID":`, true),
		format(snapshot+`\.snap\.age`, age, true),
		format(snapshot+`\.json`, `^\{\s*"format": 1,`, true),
		// The random ID of a journal is newer than any foreign object that has a signature.
		format(`(keys|vault)/`+journal+`/(rekey-`+journal+`/)?[^/]+`, ``, true),
	}
})

// legacyFormat returns the format that an earlier version wrote at a key, if any.
func (o Owner) legacyFormat(key string) (legacyFormat, bool) {
	key = o.Folder + key
	if strings.HasPrefix(key, "terraform/") && !o.HasTerraform {
		return legacyFormat{}, false
	}
	for _, format := range legacyFormats() {
		if format.key.MatchString(key) {
			return format, true
		}
	}
	return legacyFormat{}, false
}

func (f legacyFormat) matchesMetadata(metadata map[string]string) bool {
	return f.isSigned == (metadata[signatureName] != "")
}
