package stack

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// This file finds what would let a copy reach beyond itself.

// Hazard is a part of a service that needs the user's permission.
type Hazard struct {
	Service string
	Does    string // a clause, such as "is privileged"
	Allow   string // the entry of compose.allow that permits it, or "" if none does
}

func (h Hazard) String() string {
	remedy := "leave it out with compose.without"
	if h.Allow != "" {
		remedy += ", or add " + h.Allow + " to compose.allow"
	} else {
		remedy += ", or change that in a further file under compose.files"
	}
	return fmt.Sprintf("the service %s %s; %s", h.Service, h.Does, remedy)
}

// harmlessCapabilities act only within a container's own namespaces.
var harmlessCapabilities = []string{
	"AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "IPC_LOCK", "IPC_OWNER", "KILL", "LEASE", "MKNOD", "NET_ADMIN", "NET_BIND_SERVICE",
	"NET_BROADCAST", "NET_RAW", "SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT", "SYS_NICE", "SYS_PTRACE", "SYS_RESOURCE",
}

// publicPaths are often bound, and hold nothing of the user's.
var publicPaths = []string{"/etc/localtime", "/etc/timezone", "/usr/share/zoneinfo", os.DevNull}

// Hazards lists the parts of a service that compose.allow does not permit.
func (p *Project) Hazards(s *Service) (list []Hazard) {
	needs := func(key string, has bool, does string) {
		if allow := s.Name + "." + key; has && !p.Source.Allows(allow) {
			list = append(list, Hazard{s.Name, does, allow})
		}
	}
	never := func(has bool, does string) {
		if has {
			list = append(list, Hazard{s.Name, does, ""})
		}
	}
	needs("privileged", s.has("privileged"), "is privileged")
	needs("use_api_socket", s.has("use_api_socket"), "controls the engine (use_api_socket)")
	for _, key := range []string{"devices", "device_cgroup_rules", "gpus"} {
		needs(key, s.has(key), "uses devices of the engine's machine ("+key+")")
	}
	for _, key := range []string{"network_mode", "pid", "ipc", "uts", "userns_mode", "cgroup"} {
		needs(key, s.text(key) == "host", "shares a namespace with the engine's machine ("+key+": host)")
		never(strings.HasPrefix(s.text(key), "container:"), "joins a running container ("+key+")")
	}
	powerful := slices.DeleteFunc(slices.Clone(s.CapAdd), func(c string) bool {
		return slices.Contains(harmlessCapabilities, capabilityName(c))
	})
	needs("cap_add", len(powerful) > 0, "can change the engine's machine (cap_add: "+strings.Join(powerful, ", ")+")")
	needs("build", s.Build["privileged"] == true || s.Build["entitlements"] != nil, "has a privileged build")
	never(slices.ContainsFunc(s.VolumesFrom, func(from string) bool { return strings.HasPrefix(from, "container:") }), "uses the volumes of a running container (volumes_from)")
	never(s.has("provider") || s.has("models"), "needs a provider or a model outside the project, of which there can be no copy")
	never(s.has("pre_start"), "has pre_start hooks, which Pestle does not run")
	for _, m := range p.mountsOf(s) {
		switch m.Type {
		case bindMount:
			if does := p.pathHazard(m.Source); does != "" {
				list = append(list, Hazard{s.Name, does, m.Source})
			}
		case volumeMount, contentMount, variableMount, "tmpfs", "image":
		default:
			never(true, "mounts "+m.Source+" ("+m.Type+"), which Pestle cannot copy")
		}
	}
	return list
}

// pathHazard returns a clause that says why a path may not be bound, or "".
func (p *Project) pathHazard(path string) string {
	allowed := slices.ContainsFunc(p.Source.Allow, func(entry string) bool {
		entry = resolved(absolute(p.Source.Dir, entry))
		return entry == resolved(path) || !isSpecial(path) && within(entry, resolved(path))
	})
	switch {
	case allowed, slices.Contains(publicPaths, path):
		return ""
	case isSpecial(path):
		return "mounts the socket or device " + path
	case slices.ContainsFunc(p.roots(), func(root string) bool { return within(root, resolved(path)) }):
		return ""
	}
	return "mounts " + path + ", which is outside the project"
}

// isSpecial reports whether a path can only be mounted, and not copied.
func isSpecial(path string) bool {
	info, err := os.Stat(path)
	return strings.HasSuffix(path, ".sock") || err == nil && !info.IsDir() && !info.Mode().IsRegular()
}

// roots returns the directories of the Compose files, or of the repositories that hold them.
func (p *Project) roots() (list []string) {
	home, _ := os.UserHomeDir() // it may be a repository, but is no project
	for _, file := range p.Source.Files {
		root := resolved(filepath.Dir(absolute(p.Source.Dir, file)))
		for dir := root; dir != filepath.Dir(dir) && dir != home; dir = filepath.Dir(dir) {
			if _, err := os.Stat(filepath.Join(dir, ".git")); err == nil {
				root = dir
				break
			}
		}
		list = append(list, root)
	}
	return list
}

// resolved follows the symbolic links in the part of an absolute path that exists.
func resolved(path string) string {
	if target, err := filepath.EvalSymlinks(path); err == nil || path == filepath.Dir(path) {
		return target
	}
	return filepath.Join(resolved(filepath.Dir(path)), filepath.Base(path))
}

// within reports whether path is dir or below it.
func within(dir, path string) bool {
	return dir != "" && (path == dir || strings.HasPrefix(path, strings.TrimSuffix(dir, "/")+"/"))
}
