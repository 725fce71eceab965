package programs

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"pestle/internal/rundir"
)

// maxEntries limits the entries of a project that are walked.
const maxEntries = 200_000

// project is the tree that holds a user's programs.
type project struct {
	root    string
	inGit   bool     // root is the top of a git checkout
	tracked []string // git's list of files, sorted; nil if it is not read yet
}

// findProject returns the git checkout around dir. Without one, the project reaches up to the
// working directory.
func findProject(dir string) *project {
	if top := CheckoutOf(dir); top != "" {
		return &project{root: top, inGit: true}
	}
	if here, err := os.Getwd(); err == nil && within(here, dir) && !isShared(here) {
		dir = here
	}
	return &project{root: dir}
}

// CheckoutOf returns the top of the git checkout around an absolute path, or "".
func CheckoutOf(dir string) string {
	for top := dir; top != filepath.Dir(top); top = filepath.Dir(top) {
		if exists(top, ".git") && !isShared(top) {
			return top
		}
	}
	return ""
}

// Include adds a path to a project that is not in git.
func (s *Scan) Include(path string) { s.project.include(path) }

// include widens a project without git, so that it holds a path.
func (p *project) include(path string) {
	top := p.root
	for !within(top, path) && top != filepath.Dir(top) {
		top = filepath.Dir(top)
	}
	if !p.inGit && !isGeneral(top) {
		p.root = top
	}
}

// isShared reports whether a directory holds more than one project.
func isShared(dir string) bool {
	home, _ := os.UserHomeDir() // "" matches no directory
	info, err := os.Stat(dir)
	return err != nil || info.Mode()&os.ModeSticky != 0 || dir == home || dir == "/"
}

// isGeneral reports whether a directory is shared or, like /etc, at the top of the file system.
func isGeneral(dir string) bool { return isShared(dir) || filepath.Dir(dir) == "/" }

// gitFiles returns the paths of the files that git tracks, or none if git cannot list them.
func (p *project) gitFiles() []string {
	if p.tracked != nil || !p.inGit {
		return p.tracked
	}
	p.tracked = []string{}
	list, _ := exec.Command("git", "-C", p.root, "ls-files", "-z", "--recurse-submodules").Output()
	for name := range strings.FieldsFuncSeq(string(list), func(c rune) bool { return c == 0 }) {
		p.tracked = append(p.tracked, filepath.Join(p.root, name))
	}
	slices.Sort(p.tracked)
	return p.tracked
}

func (p *project) tracks(path string) bool {
	_, found := slices.BinarySearch(p.gitFiles(), path)
	return found
}

// tree is the content of some directories, without Pestle's output and installed libraries.
type tree struct {
	dirs, files []string
	links       []string        // the files that are symbolic links
	own         []string        // the directories that hold the user's programs, whatever else they hold
	visited     map[string]bool // real paths, because links may form a cycle
	entries     int
}

// walk lists the project and the directories of the named files outside it, apart from a run's
// directory. It reports false if it has left something out.
func (s *Scan) walk(runDir string) (t *tree, whole bool) {
	t = &tree{visited: map[string]bool{}}
	if target, err := filepath.EvalSymlinks(runDir); err == nil && runDir != "" {
		t.visited[target] = true
	}
	roots := []string{s.project.root}
	for _, path := range s.named {
		if dir := directoryOf(path); !isGeneral(dir) {
			roots = append(roots, dir)
		}
	}
	t.own = slices.Concat(roots, []string{s.dir})
	if isShared(s.project.root) {
		t.addDir(s.project.root, false)
		roots = roots[1:]
	}
	for i := 0; i < len(roots); i++ { // links come last, so that a file gets its own name if it has one
		roots = append(roots, t.addDir(roots[i], true)...)
	}
	return t, t.entries <= maxEntries
}

// addDir adds a directory, and returns the links to directories that it has not followed.
func (t *tree) addDir(dir string, recurse bool) (linked []string) {
	target, err := filepath.EvalSymlinks(dir)
	foreign := isForeign(dir) && !slices.Contains(t.own, dir)
	if err != nil || t.visited[target] || t.entries > maxEntries || foreign {
		return nil
	}
	t.visited[target] = true
	entries, err := os.ReadDir(dir)
	if err != nil { // the user's programs cannot list it either
		return nil
	}
	t.dirs = append(t.dirs, dir)
	t.entries += len(entries)
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		isLink := e.Type()&os.ModeSymlink != 0
		switch {
		case e.IsDir() && recurse:
			linked = append(linked, t.addDir(path, true)...)
		case isLink && exists(path, "."):
			linked = append(linked, path)
		case isLink:
			t.links = append(t.links, path)
			t.files = append(t.files, path)
		case e.Type().IsRegular():
			t.files = append(t.files, path)
		}
	}
	return linked
}

// isForeign reports whether a directory is git's, a package installer's, or Pestle's own output.
func isForeign(dir string) bool {
	name := filepath.Base(dir)
	installed := name == "node_modules" || exists(dir, "pyvenv.cfg")
	run := exists(dir, rundir.PlanName) && exists(dir, rundir.HistoryDir+"/harness.ndjson")
	campaign := exists(dir, rundir.CampaignResultsName) && (exists(dir, "runs") || exists(dir, "campaign.json"))
	return name == ".git" || installed || run || campaign || exists(dir, "gate.sarif")
}

func exists(dir, name string) bool {
	_, err := os.Stat(dir + "/" + name)
	return err == nil
}
