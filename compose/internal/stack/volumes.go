package stack

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/faults/disk"
	"pestle/scenarios"
)

// This file replaces a project's volumes and bound paths with volumes of the copy.

// privateMount is a mount of a container of the copy.
type privateMount struct {
	Mount
	volume string // its volume in the model, or ""
	keys   any    // its definition, if it stays as it is
	holder string // the volume of which it is a part, or ""

	anonymous bool // the original's volume goes with its container
	standsIn  bool // only compose.data asks for it
}

func volumeKey(kind string, identity ...string) string {
	return fmt.Sprintf("%s-%.4x", kind, sha256.Sum256([]byte(strings.Join(identity, "\x00"))))
}

// privateMounts lists the mounts of one process of a service. Every volume gets a name, so that it
// has the run's labels and can lose power.
func (m *Model) privateMounts(s *Service, process string) (list []privateMount) {
	mounts, definitions := m.mountsOf(s), s.list("volumes")
	for i, each := range mounts {
		if part, overlaps := m.asPart(s, each); overlaps && i < len(s.Volumes) {
			list, mounts[i] = append(list, part), part.Mount
		}
	}
	for i, each := range mounts {
		p := privateMount{Mount: each}
		switch {
		case each.Type == partMount:
			continue
		case each.isFile():
		case each.Type == volumeMount && each.Source != "":
			p.volume = "volume-" + each.Source
			if definition, _ := definitions[i].(object); definition != nil { // a subdirectory would not exist in an empty volume
				if options, _ := definition["volume"].(object); options["subpath"] != nil {
					p.volume = volumeKey(p.volume, fmt.Sprint(options["subpath"]))
				}
			}
		case each.Type == volumeMount:
			p.volume, p.anonymous = volumeKey("data", process, each.Target), true
		case each.Type == bindMount && isSpecial(each.Source):
			p.keys = object{"type": bindMount, "source": each.Source, "target": each.Target, "read_only": each.ReadOnly}
		case each.Type == bindMount && holdsFile(each.Target, mounts): // that file is copied into it
			p.volume = volumeKey("bind", each.Source, process)
		case each.Type == bindMount:
			p.volume = volumeKey("bind", each.Source)
		default:
			p.keys = definitions[i]
		}
		list = append(list, p)
	}
	free := func(target string) bool {
		return !slices.ContainsFunc(list, func(p privateMount) bool { return path.Clean(p.Target) == path.Clean(target) }) &&
			!slices.ContainsFunc(s.list("tmpfs"), func(entry any) bool { return tmpfsPath(entry) == target })
	}
	for _, from := range s.VolumesFrom {
		other, mode, _ := strings.Cut(from, ":")
		for _, p := range m.privateMounts(m.Services[other], m.first(other).Name) {
			p.anonymous = p.anonymous && !m.IsJob(m.Services[other]) // the job would fill the next one again
			if p.ReadOnly = p.ReadOnly || mode == "ro"; free(p.Target) {
				list = append(list, p)
			}
		}
	}
	ofImage := m.site.Images[s.Name].Volumes
	for _, target := range sortedSet(append([]string{m.Source.Data[s.Name]}, ofImage...)) {
		standsIn := !slices.ContainsFunc(ofImage, func(dir string) bool { return path.Clean(dir) == path.Clean(target) })
		if free(target) && !(standsIn && m.isOnTmpfs(s, target)) {
			list = append(list, privateMount{
				Mount: Mount{Type: volumeMount, Target: target}, volume: volumeKey("data", process, target), anonymous: !standsIn, standsIn: standsIn,
			})
		}
	}
	return list
}

// isOnTmpfs reports whether the innermost mount that holds a directory of a service is in memory.
func (p *Project) isOnTmpfs(s *Service, dir string) bool {
	mounts := p.mountsOf(s)
	for _, entry := range s.list("tmpfs") {
		mounts = append(mounts, Mount{Type: "tmpfs", Target: tmpfsPath(entry)})
	}
	var inner Mount
	for _, m := range mounts {
		if within(m.Target, dir) && len(m.Target) > len(inner.Target) {
			inner = m
		}
	}
	return inner.Type == "tmpfs" || p.inMemory(inner)
}

func (s *Service) list(key string) []any {
	items, _ := s.keys[key].([]any)
	return items
}

func tmpfsPath(entry any) string {
	dir, _, _ := strings.Cut(fmt.Sprint(entry), ":")
	return dir
}

func holdsFile(dir string, mounts []Mount) bool {
	return slices.ContainsFunc(mounts, func(m Mount) bool { return within(dir, m.Target) && m.isFile() })
}

func ownMount(m Mount) object {
	return object{"type": volumeMount, "source": m.Source, "target": m.Target, "read_only": true}
}

// mount sets the volumes of a container, and records the files to copy into it.
func (m *Model) mount(service object, s *Service, container, process string) {
	mounts, volumes := m.privateMounts(s, process), []any{ownMount(m.site.Program)}
	var files []Mount
	for _, p := range mounts {
		if p.isFile() {
			files = append(files, p.Mount)
		}
	}
	for _, p := range mounts {
		if p.holder != "" {
			m.declare(p.holder, p.Mount)
			m.users[p.holder] = append(m.users[p.holder], container)
		}
		if p.keys != nil && !holdsFile(p.Target, files) {
			volumes = append(volumes, p.keys)
		}
		if p.volume == "" {
			continue
		}
		m.declare(p.volume, p.Mount)
		m.users[p.volume] = append(m.users[p.volume], container)
		volumes = append(volumes, object{
			"type": volumeMount, "source": p.volume, "target": p.Target, "read_only": p.ReadOnly && !holdsFile(p.Target, files),
			"volume": object{"nocopy": m.seeded[p.volume] != ""},
		})
	}
	if service["volumes"] = volumes; len(files) > 0 {
		// The engine copies a file only to a writable place, and a tmpfs would hide it.
		service["read_only"] = false
		service["tmpfs"] = slices.DeleteFunc(append([]any{}, s.list("tmpfs")...), func(entry any) bool { return holdsFile(tmpfsPath(entry), files) })
		m.Uploads = append(m.Uploads, Upload{Container: container, Mounts: files})
	}
}

// declare adds the volume that replaces a mount's source.
func (m *Model) declare(volume string, of Mount) {
	if _, err := os.Stat(of.Source); of.Type != volumeMount && err == nil {
		m.seeded[volume] = of.Source
	}
	definition := object{"name": m.site.Name + "-" + volume, "labels": m.site.Labels}
	if m.volumes[volume] = definition; m.inMemory(of) {
		definition["driver_opts"] = object{"type": "tmpfs", "device": "tmpfs", "o": m.Volumes[of.Source].Options["o"]}
	}
}

// inMemory reports whether a volume loses its files when its containers stop.
func (p *Project) inMemory(m Mount) bool {
	options := p.Volumes[m.Source].Options
	return m.Type == volumeMount && options["type"] == "tmpfs" && !strings.Contains(options["o"], "bind")
}

// addSeed adds a container that never starts, through which the bound directories are copied.
func (m *Model) addSeed() {
	seed, volumes := Upload{Container: "seed", users: map[string][]string{}}, []any{}
	for _, volume := range slices.Sorted(maps.Keys(m.seeded)) {
		copied := Mount{Type: bindMount, Source: m.seeded[volume], Target: "/" + volume}
		if copied.isFile() {
			copied.Target += "/" + sharedFile
		}
		seed.Mounts = append(seed.Mounts, copied)
		seed.users[copied.Target] = m.users[volume]
		volumes = append(volumes, object{"type": volumeMount, "source": volume, "target": "/" + volume})
	}
	if len(volumes) > 0 {
		m.add(seed.Container, object{"image": m.site.OwnImage, "network_mode": "none", "volumes": volumes})
		m.Uploads = slices.Insert(m.Uploads, 0, seed)
	}
}

// LosesPower reports whether a plan can cut the power of a process.
func LosesPower(plan scenarios.Plan, p scenarios.Process) bool {
	if plan.Service().CutsPowerOf(p) {
		return true
	}
	return plan.Compose.Allows(scenarios.AllowPowerLoss) &&
		slices.ContainsFunc(plan.Faults, func(f faults.Fault) bool { return f.Kind.Spec().CutsPower && faults.MayMeet(f.Target, p.Name) })
}

// getsDiskFaults reports whether a plan can make the disk of a process fail.
func getsDiskFaults(plan scenarios.Plan, p scenarios.Process) bool {
	hits := func(f faults.Fault) bool { return disk.Does(f.Kind) && faults.MayMeet(f.Target, p.Name) }
	return plan.FailsContainerDisks() && slices.ContainsFunc(plan.Faults, hits)
}

// disksOf gives a disk to each volume that only this process keeps mounted, if it can fail or lose power.
func (m *Model) disksOf(s *Service, process scenarios.Process) map[string]int {
	disks := map[string]int{}
	needsDisks := LosesPower(m.plan, process) || getsDiskFaults(m.plan, process)
	if !needsDisks || s.Name == m.plan.Service().Containers().Sender {
		return disks
	}
	shared := map[string]bool{"": true}
	for _, other := range m.Selected {
		for _, p := range m.processes[other.Name] {
			for _, mount := range m.privateMounts(other, p.Name) {
				shared[mount.volume] = shared[mount.volume] || p != process && !m.IsJob(other)
				shared[mount.holder] = true
			}
		}
	}
	for _, p := range m.privateMounts(s, process.Name) {
		isBesideData := m.plan.Target.Image != "" && p.Target != s.Volumes[0].Target // such as an image's volume for secrets
		if !p.ReadOnly && !shared[p.volume] && !m.inMemory(p.Mount) && !isBesideData {
			disks[p.Target], shared[p.volume], m.Disks = len(m.Disks), true, append(m.Disks, p.volume)
		}
	}
	return disks
}

// SetDisk puts the volume Disks[number] on a block device, with the options of the local driver.
func (m *Model) SetDisk(number int, options map[string]string) {
	m.volumes[m.Disks[number]].(object)["driver_opts"] = options
}
