package programs

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pestle/internal/rundir"
	"pestle/reports/subject"
)

const (
	maxEntries = 20_000 // entries of a tree that are listed
	maxParts   = 100    // parts of one tree; a tree with more becomes one part for each class
)

// skipped names installed libraries and caches.
var skipped = []string{"node_modules", "__pycache__", "site-packages"}

// markers are the files that identify Pestle's own output, a virtual environment or a cache.
var markers = []string{rundir.PlanName, rundir.CampaignResultsName, "gate.sarif", "pyvenv.cfg", "CACHEDIR.TAG"}

type treeFile struct {
	path  string
	info  os.FileInfo
	class class
}

// listing collects the files of a tree, in the order of their names.
type listing struct {
	files   []treeFile
	entries int
	visited map[string]bool // real paths, because links may form a cycle
}

func (l *listing) addDir(dir string, recurse bool) {
	real, err := filepath.EvalSymlinks(dir)
	if err != nil || l.visited[real] || l.entries > maxEntries {
		return
	}
	l.visited[real] = true
	entries, _ := os.ReadDir(dir) // the user's programs cannot list it either
	if len(l.visited) > 1 && slices.ContainsFunc(entries, func(e os.DirEntry) bool { return slices.Contains(markers, e.Name()) }) {
		return
	}
	l.entries += len(entries)
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		switch info, err := os.Stat(path); {
		case err != nil, strings.HasPrefix(e.Name(), "."), slices.Contains(skipped, e.Name()):
		case info.IsDir() && recurse:
			l.addDir(path, true)
		case info.Mode().IsRegular() && classify(info) != other && e.Name() != "pestle":
			l.files = append(l.files, treeFile{path, info, classify(info)})
		}
	}
}

// listTree returns the files below root. Of a very large or a shared directory, it returns only
// the files at the top.
func (s *Scan) listTree(root string) []treeFile {
	home, _ := os.UserHomeDir() // "" matches no root
	if info, err := os.Stat(root); err == nil && info.Mode()&os.ModeSticky == 0 && root != home && root != "/" {
		all := listing{visited: map[string]bool{}}
		if all.addDir(root, true); all.entries <= maxEntries {
			return all.files
		}
	}
	s.Subject.AddUnverified("the subdirectories of " + s.relative(root) + "/, which is shared or very large")
	top := listing{visited: map[string]bool{}}
	top.addDir(root, false)
	return top.files
}

// addTree adds a part for each file at the top of root, and one for each class of files in each
// subdirectory.
func (s *Scan) addTree(root string) {
	var first, last []treeFile // the code decides which data files count
	for _, f := range s.listTree(root) {
		if f.class == data {
			last = append(last, f)
		} else {
			first = append(first, f)
		}
	}
	fine, coarse := digests{}, digests{}
	for _, f := range append(first, last...) {
		if f.class == data && !s.mentioned[f.info.Name()] {
			continue
		}
		c, ok := s.read(f.path, f.info, f.class)
		if !ok || c.pestles {
			continue
		}
		if f.class == code {
			s.noteMentions(c)
		}
		inside, _ := filepath.Rel(root, f.path) // both are absolute
		group := func(dir string) subject.Part {
			return subject.Part{Name: fmt.Sprintf("%s in %s/", f.class, s.relative(dir)), Writable: f.class != code || s.Builds}
		}
		coarse.fold(group(root), inside, c.digest)
		if top, _, nested := strings.Cut(inside, "/"); nested {
			fine.fold(group(filepath.Join(root, top)), inside, c.digest)
		} else {
			fine[subject.Part{Name: "file " + s.relative(f.path), Writable: f.class != code}] = c.digest
		}
	}
	if len(fine) > maxParts {
		fine = coarse
	}
	for p, digest := range fine {
		p.Name, p.Digest, p.Installed = s.Owner+p.Name, digest, !within(s.Dir, root)
		s.Subject.AddParts(p)
	}
}

// digests holds the digests of parts that have none yet.
type digests map[subject.Part]string

func (d digests) fold(p subject.Part, file, digest string) {
	d[p] = fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%s %q %s", d[p], file, digest)))
}
