package stack

import (
	"path"
	"slices"
)

// This file says what "docker compose down" and "up" keep of a service.

// Storage describes the parts of a service that a new container may inherit.
type Storage struct {
	Volumes []Volume
	Files   []string // the paths of its bound files, secrets and configs, which the copy holds in the container

	FixesHostName bool // the project gives it a host name
	SharesNetwork bool // another service has the same network namespace, and so the same host name
}

// Volume is a volume that a container of the copy mounts.
type Volume struct {
	Name, Target string // its name on the engine, and its path in the container

	Lasts    bool // the original has a named volume or a bound path there
	ForData  bool // it also is writable and starts empty
	StandsIn bool // the original has no mount there, and only compose.data asks for it
}

func (m *Model) storageOf(s *Service, process string) Storage {
	sharesNetwork := func(other *Service) bool { return other != s && m.networkOwner(other) == m.networkOwner(s) }
	storage := Storage{
		FixesHostName: m.networkOwner(s).Hostname != "" || s.text("uts") == "host",
		SharesNetwork: slices.ContainsFunc(m.Selected, sharesNetwork),
	}
	for _, p := range m.privateMounts(s, process) {
		if p.isFile() {
			storage.Files = append(storage.Files, p.Target)
		}
		if p.volume == "" {
			continue
		}
		v := Volume{Name: m.site.Name + "-" + p.volume, Target: path.Clean(p.Target), Lasts: !p.anonymous && !p.standsIn, StandsIn: p.standsIn}
		startsEmpty := p.Type == volumeMount || !hasEntries(p.Source) || m.startsEmpty(p.Source)
		v.ForData = v.Lasts && !p.ReadOnly && startsEmpty
		storage.Volumes = append(storage.Volumes, v)
	}
	return storage
}

// Holder returns the innermost volume that holds a path in the original project, or the zero value.
func (s Storage) Holder(name string) (inner Volume) {
	for _, v := range s.Volumes {
		if !v.StandsIn && within(v.Target, name) && len(v.Target) > len(inner.Target) {
			inner = v
		}
	}
	return inner
}
