package vm

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"pestle/internal/rundir"
	"pestle/run/vm/internal/hostfs"
	"pestle/run/vm/internal/message"
	"pestle/scenarios"
	"pestle/systems"
)

// largestFile is the size of the largest host file that a guest can read, in bytes. The whole
// file is copied into the store.
const largestFile = 1 << 30

// source implements hostfs.Source. It shows each of the host's files at its own path, and adds
// the directory message.Root.
type source struct {
	provided map[string][]byte // files that exist only in the guest
	releases string            // the host's directory of installed systems
	system   string            // the guest's directory of the target's releases
	versions []string          // the releases that the plan uses
}

func newSource(plan scenarios.Plan, provided map[string][]byte) (*source, error) {
	releases, err := systems.Releases()
	s := &source{provided: provided, releases: releases, system: path.Join(message.Releases, plan.Target.Kind)}
	if dir, ok := systems.Installed(plan.Target.Kind, plan.Target.Version); ok {
		s.versions = []string{filepath.Base(dir)}
	}
	for _, f := range plan.Faults {
		s.versions = append(s.versions, f.Version)
	}
	return s, err
}

// within reports whether a path is dir or lies below it.
func within(path, dir string) bool { return path == dir || strings.HasPrefix(path, dir+"/") }

// hostPath returns the host's path for a path of the guest, or "" if there is none.
func (s *source) hostPath(at string) string {
	switch {
	case within(at, message.Releases):
		return s.releases + strings.TrimPrefix(at, message.Releases)
	case within(at, message.Root), within(at, "/proc"), within(at, "/sys"), within(at, "/dev"), !utf8.ValidString(at):
		return ""
	}
	return at
}

// displayPath returns the name by which the user knows a path of the guest.
func displayPath(at string) string {
	if at == message.PlanFile {
		return rundir.PlanName
	}
	if releases, err := systems.Releases(); err == nil && within(at, message.Releases) {
		return releases + strings.TrimPrefix(at, message.Releases)
	}
	return at
}

// Stat implements hostfs.Source.
func (s *source) Stat(at string) hostfs.Entry {
	if content, ok := s.provided[at]; ok {
		return hostfs.Entry{Kind: hostfs.File, Size: int64(len(content))}
	}
	if at == "/" || at == message.Commands || within(message.Releases, at) {
		return hostfs.Entry{Kind: hostfs.Directory}
	}
	if dir, name := path.Split(at); dir == message.Commands+"/" {
		return commandLink(name)
	}
	info, err := os.Lstat(s.hostPath(at))
	switch {
	case err != nil:
	case info.IsDir():
		return hostfs.Entry{Kind: hostfs.Directory}
	case info.Mode().IsRegular():
		e := hostfs.Entry{Kind: hostfs.File, Size: info.Size(), Executable: info.Mode()&0o111 != 0}
		if !within(at, message.Releases) { // there, it is the time of the installation
			e.Modified = info.ModTime().Unix()
		}
		return e
	default:
		if target, err := os.Readlink(s.hostPath(at)); err == nil && utf8.ValidString(target) {
			return hostfs.Entry{Kind: hostfs.Link, Target: target}
		}
	}
	return hostfs.Entry{Kind: hostfs.Absent}
}

// commandLink returns a link to a program on the user's PATH, or on root's.
func commandLink(name string) hostfs.Entry {
	for _, candidate := range []string{name, "/usr/sbin/" + name, "/sbin/" + name} {
		if found, err := exec.LookPath(candidate); err == nil {
			if dir, err := filepath.EvalSymlinks(filepath.Dir(found)); err == nil { // /bin may be /usr/bin
				return hostfs.Entry{Kind: hostfs.Link, Target: filepath.Join(dir, name)}
			}
		}
	}
	return hostfs.Entry{Kind: hostfs.Absent}
}

// List implements hostfs.Source.
func (s *source) List(at string) (names []string) {
	entries, _ := os.ReadDir(s.hostPath(at)) // a directory that cannot be read looks empty
	for _, e := range entries {
		switch name := e.Name(); {
		case !utf8.ValidString(name), e.IsDir() && s.isUnrelated(at, name):
		case e.IsDir():
			names = append(names, name+"/")
		case e.Type() == fs.ModeSymlink:
			names = append(names, name+"/@")
		case e.Type().IsRegular():
			names = append(names, name)
		}
	}
	return names
}

// isUnrelated reports whether a listing leaves out a subdirectory: a release that the plan does
// not use, or the results of runs. Otherwise one run would change the inputs of the next.
func (s *source) isUnrelated(at, name string) bool {
	if at == s.system {
		return !slices.Contains(s.versions, name)
	}
	dir := filepath.Join(s.hostPath(at), name)
	if name == "runs" || name == "campaigns" {
		entries, _ := os.ReadDir(dir) // a directory that cannot be read stays visible
		return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return holdsResults(filepath.Join(dir, e.Name())) })
	}
	return holdsResults(dir)
}

// holdsResults reports whether dir is the directory of a run or of a campaign.
func holdsResults(dir string) bool {
	return slices.ContainsFunc([]string{rundir.PlanName, rundir.CampaignResultsName}, func(name string) bool {
		_, err := os.Stat(filepath.Join(dir, name))
		return err == nil
	})
}

// Read implements hostfs.Source.
func (s *source) Read(at string) ([]byte, error) {
	if content, ok := s.provided[at]; ok {
		return content, nil
	}
	if e := s.Stat(at); e.Kind != hostfs.File || e.Size > largestFile {
		return nil, fmt.Errorf("%s is not a regular file of up to %d bytes", at, largestFile)
	}
	return os.ReadFile(s.hostPath(at))
}
