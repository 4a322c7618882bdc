// SPDX-License-Identifier: Apache-2.0

package dns

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"clusterup.dev/clusterup/internal/hint"
)

// findings say whether the block can be added to a configuration. The errors have hints.
type findings struct {
	conflict   error // another server block has the zone: CoreDNS doesn't start with both
	invalid    error // CoreDNS can't read the configuration
	obstacle   error // it is unknown whether CoreDNS would load the block
	hasImports bool
}

// inspect reads a Corefile with all its imports, as each container of CoreDNS does.
func (d *DNS) inspect(ctx context.Context, text string) (findings, error) {
	containers, err := d.Cluster.Containers(ctx)
	if err != nil {
		return findings{}, err
	}
	if len(containers) == 0 {
		return d.inspectIn(nil, text), nil
	}
	var all findings
	for i := range containers {
		one := d.inspectIn(&containers[i], text)
		all.conflict = cmp.Or(all.conflict, one.conflict)
		all.invalid = cmp.Or(all.invalid, one.invalid)
		all.obstacle = cmp.Or(all.obstacle, one.obstacle)
		all.hasImports = all.hasImports || one.hasImports
	}
	return all, nil
}

func (d *DNS) inspectIn(container *Container, text string) findings {
	c, err := parse(text, container)
	f := findings{hasImports: c.hasImports}
	if err != nil {
		f.invalid = d.refuse(err, "correct it")
	}
	defaultPort := dnsPort
	if container != nil {
		defaultPort = cmp.Or(container.Port, dnsPort)
	}
	var ports []int
	for _, key := range c.keys {
		zone, port := splitKey(key.text, defaultPort)
		ports = append(ports, port)
		if zone != domain || port != dnsPort {
			continue
		}
		where := "it"
		if key.file != "" {
			file := container.Files[key.file]
			where = fmt.Sprintf("it imports %s of ConfigMap %s/%s, which", file.Key, d.Object.Namespace, file.ConfigMap)
		}
		f.conflict = d.refuse(fmt.Errorf("%s has a server block %q %w", where, key.text, errTaken), "remove that block")
	}
	switch {
	case c.unreadable != nil:
		f.obstacle = d.refuse(c.unreadable, "put what it needs into a ConfigMap that CoreDNS mounts")
	case !slices.Contains(ports, dnsPort):
		f.obstacle = d.refuse(errors.New("no server block has port 53, which clusterup's needs"), "use that port")
	case !c.hasReload:
		f.obstacle = d.refuse(errors.New("it lacks the plugin reload, so CoreDNS would not load a change"),
			"add reload and restart CoreDNS")
	}
	return f
}

// refuse returns an error about the Corefile. Its hint has the advice, and the value that always helps.
func (d *DNS) refuse(err error, advice string) error {
	return hint.With(fmt.Errorf("%s: its Corefile: %w", d.Object, err), "%s, or %s", advice, d.unmanagedAdvice())
}

func (d *DNS) unmanagedAdvice() string {
	return fmt.Sprintf("give the add-on %s the values dns: {coredns: {manage: false}} and forward %s to %s yourself",
		d.Addon, domain, d.Service)
}

// findConflict describes another server block for the zone if the Corefile has this environment's block too.
func (d *DNS) findConflict(ctx context.Context) (string, error) {
	file, err := d.Cluster.Corefile(ctx)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	now, _ := splitCorefile(file.Text) // Step reports damaged marks
	if environmentOf(now.block) != d.Environment {
		return "", nil
	}
	f, err := d.inspect(ctx, now.before+now.after)
	if f.conflict == nil {
		return "", err
	}
	return f.conflict.Error(), nil
}
