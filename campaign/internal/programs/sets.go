package programs

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"pestle/reports/subject"
)

// This file notices a new file among plugins, migrations and the like, which a program loads
// although no other file names it.

// addSets adds a part for the names of each set of files, such as plugins/*.py, of which a run has
// used every member. The directories that the user works in are left out, because they gain
// unrelated files all the time.
func (s *Scan) addSets(used []string) {
	sets := map[string][]string{}
	for _, path := range used {
		set := filepath.Join(filepath.Dir(path), "*"+filepath.Ext(path))
		sets[set] = append(sets[set], filepath.Base(path))
	}
	for set, names := range sets {
		slices.Sort(names)
		if !s.isAtTop(set) && !s.isBesideNamedFile(set) && slices.Equal(names, membersOf(set)) {
			s.subject.AddParts(subject.Part{Name: s.owner + setKind + s.nameOf(set), Digest: digestOfNames(names), Writable: true, Observed: true})
		}
	}
}

func (s *Scan) isBesideNamedFile(path string) bool {
	dir := filepath.Dir(path)
	return slices.ContainsFunc(s.named, func(named string) bool { return named != dir && directoryOf(named) == dir })
}

// membersOf returns the sorted names of the files in a set's directory that have its extension.
func membersOf(set string) (names []string) {
	entries, _ := os.ReadDir(filepath.Dir(set)) // a missing directory has no files
	for _, e := range entries {
		if !e.IsDir() && filepath.Ext(e.Name()) == filepath.Ext(set) {
			names = append(names, e.Name())
		}
	}
	return names
}

// digestOfNames returns "" for no names, as for a file that is gone.
func digestOfNames(names []string) string {
	if len(names) == 0 {
		return ""
	}
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q", names)))
}
