// SPDX-License-Identifier: Apache-2.0

package dns

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// corefile is a Corefile split at clusterup's block. Joined, the parts are the text.
type corefile struct {
	before string
	block  string // with both marks; "" if there is none
	after  string
}

// The marks are comments around the block. The first one continues with the environment.
const (
	firstMark = "# clusterup: " + domain + " ("
	lastMark  = "# clusterup: end"
)

var errDamaged = errors.New("the marks around clusterup's block are damaged")

// splitCorefile finds clusterup's block.
func splitCorefile(text string) (corefile, error) {
	first, last, at := -1, -1, 0
	for line := range strings.SplitAfterSeq(text, "\n") {
		switch trimmed := strings.TrimSpace(line); {
		case strings.HasPrefix(trimmed, firstMark):
			if first >= 0 {
				return corefile{}, errDamaged
			}
			first = at
		case trimmed == lastMark && first >= 0 && last < 0:
			last = at + len(line)
		}
		at += len(line)
	}
	switch {
	case first < 0:
		return corefile{after: text}, nil
	case last < 0:
		return corefile{}, errDamaged
	}
	return corefile{before: text[:first], block: text[first:last], after: text[last:]}, nil
}

func (c corefile) String() string { return c.before + c.block + c.after }

var errTaken = errors.New("that clusterup did not write")

// withBlock replaces the block, or removes it if block is "". A new block comes first. It
// returns an error if the other server blocks would change their meaning.
func (c corefile) withBlock(block string) (corefile, error) {
	changed := corefile{before: c.before, block: block, after: c.after}
	if block == "" {
		return changed, nil
	}
	others, err := serverBlocks(c.before + c.after)
	if err != nil {
		return corefile{}, err
	}
	if i := slices.IndexFunc(others, servesDomain); i >= 0 {
		return corefile{}, fmt.Errorf("it has a server block %q %w", others[i], errTaken)
	}
	all, err := serverBlocks(changed.String())
	if err != nil {
		return corefile{}, err
	}
	if i := slices.IndexFunc(all, servesDomain); i < 0 || !slices.Equal(slices.Delete(all, i, i+1), others) {
		return corefile{}, errors.New("a block cannot be added to it")
	}
	return changed, nil
}

// block returns the server block that forwards the domain. It uses only what every recent
// CoreDNS reads, because CoreDNS doesn't start with a Corefile that it can't read. Consul's
// answers have no TTL, so `cache 5` keeps them for five seconds.
func (d *DNS) block(address string) string {
	return fmt.Sprintf(`%senvironment %s); do not edit, `+"`clusterup reconcile`"+` puts it back
%s:53 {
    errors
    cache 5
    loadbalance
    forward . %s
}
%s
`, firstMark, d.Environment, domain, address, lastMark)
}

// environmentOf returns the environment in the first mark of a block.
func environmentOf(block string) string {
	rest, _ := strings.CutPrefix(strings.TrimSpace(block), firstMark+"environment ")
	name, _, _ := strings.Cut(rest, ")")
	return name
}

// serverBlocks returns the keys of the server blocks in a Corefile itself, without imports: ".:53", "example.org".
func serverBlocks(text string) ([]string, error) {
	c, err := parse(text, nil)
	keys := []string{}
	for _, key := range c.keys {
		keys = append(keys, key.text)
	}
	return keys, err
}

// dnsPort is the port of clusterup's block, and the default of CoreDNS.
const dnsPort = 53

// splitKey returns the zone and the port of a server block's key, as CoreDNS compares them. The port is 0 for
// other protocols than plain DNS.
func splitKey(key string, defaultPort int) (zone string, port int) {
	zone, port = strings.TrimPrefix(strings.ToLower(key), "dns://"), defaultPort
	if strings.Contains(zone, "://") {
		return zone, 0
	}
	if at := strings.LastIndex(zone, ":"); at >= 0 {
		if number, err := strconv.Atoi(zone[at+1:]); err == nil {
			zone, port = zone[:at], number
		}
	}
	return strings.TrimSuffix(zone, "."), port
}

// servesDomain reports whether the key of a server block means the domain, on the port of
// plain DNS. A subdomain may have a block of its own.
func servesDomain(key string) bool {
	zone, port := splitKey(key, dnsPort)
	return zone == domain && port == dnsPort
}
