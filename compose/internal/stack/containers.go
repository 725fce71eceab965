package stack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"pestle/systems/catalog"
	"pestle/systems/target"
)

// This file describes a project's services to the catalog, which recognises the brokers.

// Containers describes the services that start, in alphabetical order.
func (p *Project) Containers(ctx context.Context) (list []catalog.Container) {
	for _, name := range p.Names() {
		if s := p.Services[name]; s.Replicas() > 0 {
			list = append(list, p.describe(ctx, s))
		}
	}
	return list
}

// ClientPorts returns, by service, the port at which each broker of the copy serves its clients.
func (c *Copy) ClientPorts(ctx context.Context) map[string]string {
	var nodes []target.Node
	for _, cluster := range catalog.Recognize(c.Containers(ctx)) {
		if cluster.Refusal == "" {
			nodes = append(nodes, cluster.Nodes...)
		}
	}
	ports := map[string]string{}
	for _, n := range append(nodes, c.plan.Target.Running...) { // the scenario overrules a guess
		_, ports[n.Service], _ = net.SplitHostPort(c.Route(n.Service, n.Address)) // an invalid address has no port
	}
	return ports
}

func (p *Project) describe(ctx context.Context, s *Service) catalog.Container {
	built := stage{env: map[string]string{}}
	if builder := p.Builder(s); builder != nil {
		built = builder.lastStage()
	}
	c := catalog.Container{
		Service: s.Name, Hosts: append([]string{cmp.Or(s.Hostname, s.Name)}, p.Aliases(s)...), Image: cmp.Or(built.base, s.Image),
		Command: s.commandLine(built.Image), Health: s.Healthcheck.Test, Env: built.env, Ports: built.Ports, Job: p.IsJob(s),
		MemoryLimit: s.memoryLimit(),
	}
	maps.Copy(c.Env, s.Environment)
	for _, e := range s.Networks {
		c.Hosts = append(append(c.Hosts, e.Aliases...), e.Address)
	}
	for _, port := range s.Ports {
		c.Ports = append(c.Ports, strconv.Itoa(port.Target))
	}
	for _, port := range s.list("expose") {
		c.Ports = append(c.Ports, fmt.Sprint(port))
	}
	c.Files = sync.OnceValue(func() (files []catalog.ContainerFile) {
		byPath := map[string]catalog.ContainerFile{}
		for _, m := range slices.Concat(built.copies, p.mountsOf(s)) {
			for _, f := range p.filesIn(ctx, m) {
				byPath[f.Path] = f
			}
		}
		return slices.SortedFunc(maps.Values(byPath), func(a, b catalog.ContainerFile) int { return cmp.Compare(a.Path, b.Path) })
	})
	c.Missing = func(name string) string { return p.missingFile(s, name) }
	c.Place = s.placeOf
	return c
}

// memoryLimit returns the limit on the service's memory under either key, in bytes, or 0.
func (s *Service) memoryLimit() int64 {
	bytesOf := func(value any) int64 {
		bytes, _ := strconv.ParseFloat(fmt.Sprint(value), 64) // 0 without the key; Compose has resolved the unit
		return int64(bytes)
	}
	return max(bytesOf(s.keys["mem_limit"]), bytesOf(s.Deploy.Resources.Limits.Memory))
}

// placeOf names a path of the container as a part of a named volume or of a bound directory, or returns "".
func (s *Service) placeOf(name string) string {
	var inner Mount
	for _, m := range s.Volumes {
		if within(m.Target, name) && len(m.Target) > len(inner.Target) {
			inner = m
		}
	}
	inside := path.Join("/", inner.Volume.Subpath, strings.TrimPrefix(name, path.Clean(inner.Target)))
	switch {
	case inner.Source == "":
		return ""
	case inner.Type == bindMount:
		return filepath.Join(inner.Source, inside)
	case inside == "/":
		return "the volume " + inner.Source
	}
	return inside[1:] + " in the volume " + inner.Source
}

// SharedData returns, by service, the warning for each broker of a cluster whose servers share their data.
func (c *Copy) SharedData(ctx context.Context) map[string]string {
	warnings := map[string]string{}
	for _, cluster := range catalog.Recognize(c.Containers(ctx)) {
		for _, n := range cluster.Nodes {
			warnings[n.Service] = cmp.Or(warnings[n.Service], cluster.SharedData)
		}
	}
	return warnings
}

// filesIn reads the small files of a mount.
func (p *Project) filesIn(ctx context.Context, m Mount) (files []catalog.ContainerFile) {
	switch {
	case m.Type == contentMount:
		return []catalog.ContainerFile{{Path: m.Target, Text: m.Source}}
	case m.Type == variableMount:
		text, _ := p.Variable(ctx, m.Source)
		return []catalog.ContainerFile{{Path: m.Target, Text: text}}
	case m.Type != bindMount || p.pathHazard(m.Source) != "":
		return nil
	}
	const most = 300 // a mount may be a source tree, of which the top is read first
	for queue, i := []string{""}, 0; i < min(len(queue), most); i++ {
		source := filepath.Join(m.Source, queue[i])
		switch info, err := os.Stat(source); {
		case err != nil: // copying the mount reports what matters
		case info.IsDir() && info.Name() != ".git" && !isResult(source):
			entries, _ := os.ReadDir(source)
			for _, e := range entries {
				queue = append(queue, path.Join(queue[i], e.Name()))
			}
		case info.Mode().IsRegular() && info.Size() <= largestConfig:
			text, _ := os.ReadFile(source)
			files = append(files, catalog.ContainerFile{Path: path.Join(m.Target, queue[i]), Source: source, Text: strings.ReplaceAll(string(text), "\r\n", "\n")})
		}
	}
	return files
}

// missingFile returns the absent file that a service binds at a path, or "". A file that a
// dependency may create is not missing.
func (p *Project) missingFile(s *Service, name string) string {
	var inner Mount
	for _, m := range p.mountsOf(s) {
		if within(m.Target, name) && len(m.Target) > len(inner.Target) {
			inner = m
		}
	}
	source := filepath.Join(inner.Source, strings.TrimPrefix(name, inner.Target))
	if _, err := os.Stat(source); inner.Type != bindMount || !errors.Is(err, fs.ErrNotExist) {
		return ""
	}
	for _, other := range p.WithDependencies(s.Name) {
		if other != s && slices.ContainsFunc(other.Volumes, func(m Mount) bool { return !m.ReadOnly && within(m.Source, source) }) {
			return ""
		}
	}
	return source
}

// SetsUp reports whether a service seems to prepare other services and then end. Its commands show that if it
// uses a broker's own tools. For any other program, only the name can.
func (p *Project) SetsUp(s *Service) bool {
	if s.restartPolicy() == "always" || len(s.Ports) > 0 {
		return false
	}
	return setUpName.MatchString(s.Name) || p.describe(context.Background(), s).Administers()
}

// recognizedSecret returns the secret that "pestle init --compose" gave a variable's name, or "".
func (c *Copy) recognizedSecret(ctx context.Context, variable string) string {
	t := c.plan.Target
	for _, found := range catalog.Recognize(c.Containers(ctx)) {
		if t.Auth != nil && found.Has(t.Running[0].Service) && found.Auth.User == t.Auth.User && slices.Contains(found.Auth.Variables(), variable) {
			return found.Secret
		}
	}
	return ""
}

// Mounts reports whether the project mounts something at a directory of a service, or above it.
func (p *Project) Mounts(service, dir string) bool {
	s := p.Services[service]
	isInMemory := slices.ContainsFunc(s.list("tmpfs"), func(entry any) bool { return within(tmpfsPath(entry), dir) })
	return isInMemory || slices.ContainsFunc(p.mountsOf(s), func(m Mount) bool { return within(m.Target, dir) })
}
