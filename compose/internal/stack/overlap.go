package stack

import (
	"os"
	"path"
	"path/filepath"
	"strings"

	"pestle/faults"
)

// This file keeps bound paths shared where a volume for each directory would separate them: a file
// that several containers bind, and a path inside a directory that another container binds.

// partMount is the type of a mount that is a part of a volume. The container binds it by the path
// that the engine has for that volume, because older engines cannot mount a part.
const partMount = "part"

// sharedFile is the name of a bound file in a volume of its own.
const sharedFile = "file"

// asPart returns a bind as a part of a volume, if it overlaps with a bind of another container and one
// of them is writable. The configuration and the data of brokers and stores stay separate copies.
func (m *Model) asPart(s *Service, bind Mount) (part privateMount, overlaps bool) {
	source, known := withoutLinks(bind.Source) // the engine would follow a link out of the volume
	if own := m.first(s.Name); bind.Type != bindMount || !known || isSpecial(bind.Source) || own.Role == faults.Broker || own.Store || m.startsEmpty(bind.Source) {
		return part, false
	}
	if !bind.isFile() && holdsFile(bind.Target, m.mountsOf(s)) { // that file is copied into it
		return part, false
	}
	outer := ""
	for _, other := range m.Selected {
		for _, o := range other.Volumes {
			if o.Type != bindMount || !within(resolved(o.Source), source) || isSpecial(o.Source) || m.startsEmpty(o.Source) {
				continue
			}
			overlaps = overlaps || (other != s || len(m.processes[s.Name]) > 1) && (!o.ReadOnly || !bind.ReadOnly)
			if outer == "" || len(resolved(o.Source)) < len(resolved(outer)) {
				outer = o.Source
			}
		}
	}
	inside := strings.TrimPrefix(source, resolved(outer))
	if inside == "" && bind.isFile() {
		inside = sharedFile
	}
	part = privateMount{Mount: Mount{Type: partMount, Source: outer, Target: bind.Target}, holder: volumeKey("bind", outer)}
	part.keys = object{
		"type": bindMount, "target": bind.Target, "read_only": bind.ReadOnly, "bind": object{"create_host_path": true},
		"source": path.Join(strings.Replace(m.site.RunPath, m.site.Run.Source, m.site.Name+"-"+part.holder, 1), inside),
	}
	return part, overlaps && inside != ""
}

// withoutLinks resolves a path whose last element need not exist.
func withoutLinks(name string) (string, bool) {
	rest := ""
	if _, err := os.Lstat(name); err != nil {
		name, rest = filepath.Split(name)
	}
	name, err := filepath.EvalSymlinks(name)
	return filepath.Join(name, rest), err == nil
}
