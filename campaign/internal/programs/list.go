package programs

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"pestle/internal/secret"
	"pestle/reports/subject"
)

// This file stands in for the files that a run has opened, where those are not known.

// maxParts limits the files of a list that get a part of their own.
const maxParts = 500

// listFiles returns git's list of the project's files, or else all of them.
func (s *Scan) listFiles(runDir string) []string {
	if tracked := s.project.gitFiles(); len(tracked) > 0 {
		return tracked
	}
	t, _ := s.walk(runDir) // the caveat says that the list may be wrong
	return slices.DeleteFunc(t.files, func(path string) bool { return sourceOf(path) != path })
}

// AddListed adds every file of the project that a run in runDir may use.
func (s *Scan) AddListed(runDir string) {
	files := s.listFiles(runDir)
	if len(s.project.gitFiles()) > 0 {
		s.subject.AddUnverified("files that git does not track")
	} else {
		s.subject.AddUnverified("files outside the project, which is not in git")
	}
	if len(files) > maxParts {
		s.subject.AddParts(s.fold(files)...)
		files = slices.DeleteFunc(slices.Clone(files), func(path string) bool { return !s.isAtTop(path) })
	}
	for _, path := range files {
		s.addObserved(path)
	}
	s.addSets(files)
}

// addObserved adds a file that no command names.
func (s *Scan) addObserved(path string) {
	part, _, ok := s.hash(path)
	if ok {
		part.Observed = true
		s.subject.AddParts(part)
	}
}

// SettingsFiles returns the paths of the files with settings that a run in runDir has opened. If that
// was not observed, it returns those that are nearest to the top of the project.
func (s *Scan) SettingsFiles(runDir string) []string {
	files := s.opened
	if files == nil {
		t, _ := s.walk(runDir) // some files are better than none
		files = t.files
	}
	files = slices.DeleteFunc(slices.Clone(files), func(path string) bool { return !secret.MayHoldSettings(path) })
	slices.SortStableFunc(files, func(a, b string) int { return strings.Count(a, "/") - strings.Count(b, "/") })
	return files[:min(len(files), maxParts)]
}

// isAtTop reports whether a file is directly in the project's or the commands' directory.
func (s *Scan) isAtTop(path string) bool {
	return filepath.Dir(path) == s.project.root || filepath.Dir(path) == s.dir
}

// fold returns a part for the files below each directory at the top of the project.
func (s *Scan) fold(files []string) []subject.Part {
	groups := []subject.Part{}
	for _, path := range files {
		if s.isAtTop(path) {
			continue
		}
		file, _, ok := s.hash(path)
		if !ok || strings.HasPrefix(file.Name, s.owner+settingsKind) { // stored groups lack the private files
			continue
		}
		inside, _ := filepath.Rel(s.project.root, path) // both are absolute
		top, _, _ := strings.Cut(inside, "/")
		name := s.owner + groupKind + s.nameOf(filepath.Join(s.project.root, top)) + "/"
		i := slices.IndexFunc(groups, func(g subject.Part) bool { return g.Name == name })
		if i < 0 {
			i = len(groups)
			groups = append(groups, subject.Part{Name: name, Writable: file.Writable, Observed: true})
		}
		groups[i].Digest = fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%s %q %s", groups[i].Digest, inside, file.Digest)))
	}
	return groups
}

// sourceOf returns the file that stands for an opened one, or "" if none does. Python opens the
// compiled form of a module in place of its source.
func sourceOf(path string) string {
	dir, name := filepath.Split(path)
	switch {
	case filepath.Base(dir) == "__pycache__":
		module, _, _ := strings.Cut(name, ".")
		return filepath.Join(dir, "..", module+".py")
	case strings.HasPrefix(name, "history.db"): // Pestle keeps it beside the campaigns
		return ""
	}
	return path
}

// IsGroup reports whether a part stands for the files of a directory. Release 0.5.0 chose those by
// their names, so its groups cannot be computed again.
func IsGroup(p subject.Part) bool {
	return strings.HasSuffix(p.Name, "/") && strings.Contains(p.Name, " in ")
}
