package programs

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"pestle/reports/subject"
)

// maxOpened limits the files that an observation lists. With more, something else has probably read
// the whole project.
const maxOpened = 2000

// Observe begins to note which of the project's files are opened. finish adds those that were inputs
// of the run in runDir. The kernel does not say which process opened a file, so a file that another
// program reads in that time counts too.
func (s *Scan) Observe(runDir string) (finish func()) {
	t, whole := s.walk(runDir)
	o := observation{scan: s, began: time.Now(), opened: map[string]subject.Part{}}
	stop, err := watchOpens(slices.Concat(t.dirs, t.links), o.note)
	if err != nil {
		s.AddListed(runDir)
		return func() {}
	}
	if isShared(s.project.root) {
		s.subject.AddUnverified("the subdirectories of " + s.nameOf(s.project.root) + "/, which is shared")
	}
	return func() {
		complete := stop() && whole && len(o.opened) <= maxOpened
		installedFromSource := len(o.opened) == 0 && len(s.project.gitFiles()) > 0
		if !complete || installedFromSource || o.addInputs() || s.cachesElsewhere {
			s.AddListed(runDir)
		}
		opened := slices.Sorted(maps.Keys(o.opened))
		s.addLockFiles(opened)
		if complete {
			s.opened = append([]string{}, opened...)
		}
	}
}

// observation collects the files that are opened.
type observation struct {
	scan   *Scan
	began  time.Time
	opened map[string]subject.Part // by path; the zero Part if the file was written before it was seen
}

// note hashes a file when it is first seen, because an edit may follow during the run.
func (o *observation) note(path string) {
	path = sourceOf(path)
	if _, seen := o.opened[path]; seen || path == "" || len(o.opened) > maxOpened {
		return
	}
	o.opened[path] = subject.Part{}
	if o.isChanged(path) && !o.scan.project.tracks(path) {
		return
	}
	if part, _, ok := o.scan.hash(path); ok {
		part.Observed = true
		o.opened[path] = part
	}
}

func (o *observation) isChanged(path string) bool {
	changed, err := changeTime(path)
	return err != nil || !changed.Before(o.began)
}

// addInputs adds the files that the run has read and not written. It reports whether one may have
// been built from files of git's list, which a build that is up to date does not open.
func (o *observation) addInputs() (built bool) {
	s := o.scan
	var inputs []string
	for _, path := range slices.Sorted(maps.Keys(o.opened)) {
		part, tracked := o.opened[path], s.project.tracks(path)
		input := part.Name != "" && (tracked || !o.isChanged(path))
		built = built || !tracked && (input || s.Builds || isExecutable(path))
		switch {
		case input && !s.isCached(path):
			s.subject.AddParts(part)
			inputs = append(inputs, path)
		case !input && part.Name != "":
			s.subject.AddRewritten(part.Name)
		}
	}
	s.addSets(inputs)
	if s.Builds && len(s.project.gitFiles()) == 0 {
		s.subject.AddUnverified("sources that prepare did not open, because the project is not in git")
	}
	return built && len(s.project.gitFiles()) > 0
}

func isExecutable(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode()&0o111 != 0
}

// isCached reports whether a file is in a directory that is tagged as a cache, and git's list can
// stand for it.
func (s *Scan) isCached(path string) bool {
	for dir := filepath.Dir(path); len(s.project.gitFiles()) > 0 && within(s.project.root, dir); dir = filepath.Dir(dir) {
		if exists(dir, "CACHEDIR.TAG") {
			return true
		}
	}
	return false
}
