// SPDX-License-Identifier: Apache-2.0

package source

import (
	"encoding/base64"
	"errors"
	"maps"
	"slices"
	"text/template"
	"time"

	"github.com/Masterminds/sprig/v3"
)

// funcs replaces the functions of charts whose result depends on chance, the time or the
// cluster.
type funcs struct {
	random
	isSecond  bool            // then it is another time
	timed     map[string]bool // functions that read the clock
	hasLookup bool            // of a Secret
}

func (f *funcs) funcMap() template.FuncMap {
	all := f.timeFuncs()
	maps.Copy(all, SortedFuncs())
	maps.Copy(all, f.random.funcMap())
	all["buildCustomCert"] = func(cert, key string) (certificate, error) { // sprig's parses the key
		c, err := base64.StdEncoding.DecodeString(cert)
		k, keyErr := base64.StdEncoding.DecodeString(key)
		if err != nil || keyErr != nil {
			return certificate{}, errors.New("the certificate or key is not base64")
		}
		return certificate{string(c), string(k)}, nil
	}
	all["encryptAES"] = func(...any) (string, error) { return "", errors.New("clusterup doesn't support it") }
	all["lookup"] = f.lookup
	return all
}

// lookup finds only Generation.Secrets.
func (f *funcs) lookup(_, kind, namespace, name string) map[string]any {
	f.hasLookup = f.hasLookup || kind == "Secret"
	data, ok := f.Secrets[namespace+"/"+name]
	if !ok || kind != "Secret" {
		return map[string]any{}
	}
	return map[string]any{
		"apiVersion": "v1", "kind": kind, "data": maps.Clone(data),
		"metadata": map[string]any{"namespace": namespace, "name": name},
	}
}

// SortedFuncs replaces sprig's functions that return the keys and values of a map in
// random order.
func SortedFuncs() template.FuncMap {
	return template.FuncMap{
		"keys": func(dicts ...map[string]any) []string {
			var keys []string
			for _, dict := range dicts {
				keys = append(keys, slices.Sorted(maps.Keys(dict))...)
			}
			return keys
		},
		"values": func(dict map[string]any) []any {
			values := make([]any, 0, len(dict))
			for _, key := range slices.Sorted(maps.Keys(dict)) {
				values = append(values, dict[key])
			}
			return values
		},
	}
}

// now differs between the two renders in every part that a format can show.
func (f *funcs) now(function string) time.Time {
	f.timed[function] = true
	if f.isSecond {
		return time.Date(2013, time.November, 20, 17, 38, 49, 0, time.UTC)
	}
	return time.Date(2001, time.February, 3, 4, 5, 6, 0, time.UTC)
}

// timeFuncs replaces functions that read the clock or the time zone of the machine.
func (f *funcs) timeFuncs() template.FuncMap {
	format := sprig.TxtFuncMap()["dateInZone"].(func(string, any, string) string) // sprig's API
	round := sprig.TxtFuncMap()["durationRound"].(func(any) string)               // sprig's API
	inZone := func(layout string, date any, zone string) string {
		switch date.(type) {
		case time.Time, *time.Time, int64, int, int32:
		default:
			date = f.now("date") // sprig takes the current time
		}
		return format(layout, date, zone)
	}
	return template.FuncMap{
		"now":            func() time.Time { return f.now("now") },
		"date":           func(layout string, date any) string { return inZone(layout, date, "UTC") },
		"dateInZone":     inZone,
		"date_in_zone":   inZone,
		"htmlDate":       func(date any) string { return inZone(time.DateOnly, date, "UTC") },
		"htmlDateInZone": func(date any, zone string) string { return inZone(time.DateOnly, date, zone) },
		"toDate":         func(layout, text string) time.Time { t, _ := time.Parse(layout, text); return t },
		"mustToDate":     time.Parse,
		"ago":            func(any) string { return f.now("ago").Format("5s") },
		"durationRound": func(of any) string {
			if _, ok := of.(time.Time); ok {
				return f.now("durationRound").Format("5s")
			}
			return round(of)
		},
	}
}
