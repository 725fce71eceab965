// Package programs finds and hashes the files that decide what a user's commands do. The evidence
// is the files that a command names, and the files of its project that are opened during a run.
// Where those cannot be observed, it is git's list of files. No digest covers a secret of a private file.
//
//	scan := programs.NewScan(&s, application.Dir, "", secrets)
//	scan.AddCommands(application.Env, application.Command, application.List)
//	finish := scan.Observe(runDir)
//	// … the run …
//	finish()
package programs

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"pestle/internal/secret"
	"pestle/reports/subject"
)

// The kinds of parts, each of which follows the owner in a part's name.
const (
	fileKind     = "file "
	groupKind    = "files in "
	settingsKind = "the settings in "
	setKind      = "the set of files "
	programKind  = "program "
)

// Scan adds the files of the commands of one working directory to a subject.
type Scan struct {
	Builds bool // a preparing command may write programs and generate code

	subject *subject.Subject
	dir     string   // working directory of the commands
	owner   string   // starts the name of each file, to tell the files of several directories apart
	secrets []string // paths of files that must not be read
	project *project
	named   []string // paths of the user's files and directories that the commands name
	beside  []string // directories that the commands reach by relative paths
	opened  []string // paths of the files that a run has opened; nil if they are not known

	cachesElsewhere bool // Python runs compiled modules from a directory that is not watched
}

// NewScan returns a scan of commands that run in dir, or in the working directory if dir is "".
func NewScan(s *subject.Subject, dir, owner string, secrets []string) *Scan {
	dir, _ = filepath.Abs(dir) // without a working directory, no relative name is found
	return &Scan{subject: s, dir: dir, owner: owner, secrets: secrets, project: findProject(dir)}
}

var separators = regexp.MustCompile(`[\s=:,;&|<>()'"]+`)

// AddCommands adds the programs of commands that run with these additional variables, and the files
// that their arguments and variables name.
func (s *Scan) AddCommands(env map[string]string, commands ...[]string) {
	for _, words := range commands {
		for i, word := range words {
			if i == 0 && !strings.Contains(word, "/") {
				s.AddInstalled(word)
			} else {
				s.addArgument(word)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(env)) {
		s.addArgument(env[name])
	}
	const cacheVariable = "PYTHONPYCACHEPREFIX"
	s.cachesElsewhere = env[cacheVariable] != "" || os.Getenv(cacheVariable) != ""
}

// AddInstalled adds a program of the machine, given by its path or by its name on PATH.
func (s *Scan) AddInstalled(program string) {
	path, err := exec.LookPath(program)
	if err != nil {
		return // the run reports it
	}
	name := programKind + filepath.Base(program)
	if c, err := readContent(path); err != nil {
		s.subject.AddUnverified(name + ", which cannot be read")
	} else {
		s.subject.AddParts(subject.Part{Name: name, Digest: c.digest, Installed: true})
	}
}

// WordsOf returns what an argument may name. It may be a flag with a value, a list of paths, or a
// line for a shell.
func WordsOf(argument string) []string {
	argument = strings.ReplaceAll(argument, "{here}", ".")
	words := slices.Compact(append(separators.Split(argument, -1), argument))
	return slices.DeleteFunc(words, func(word string) bool { return word == "" })
}

func (s *Scan) addArgument(argument string) {
	for _, word := range WordsOf(argument) {
		path := s.resolve(strings.TrimSuffix(word, "/*"))
		info, err := os.Stat(path)
		switch {
		case err != nil:
			continue
		case info.Mode().IsRegular() && s.isInstalled(path):
			s.AddInstalled(path)
			continue
		case !filepath.IsAbs(word):
			s.project.include(path)
			s.beside = append(s.beside, directoryOf(path))
		}
		s.named = append(s.named, path)
		if part, c, ok := s.hash(path); ok {
			s.subject.AddParts(part)
			s.AddInstalled(c.interpreter)
		}
	}
}

// isInstalled reports whether a file is, or links to, one of the machine's programs.
func (s *Scan) isInstalled(path string) bool {
	target, _ := filepath.EvalSymlinks(path) // the file exists
	for _, dir := range filepath.SplitList(os.Getenv("PATH")) {
		holdsIt := dir == filepath.Dir(path) || dir == filepath.Dir(target)
		if holdsIt && !within(s.project.root, target) {
			return true
		}
	}
	return false
}

func (s *Scan) resolve(name string) string {
	if filepath.IsAbs(name) {
		return filepath.Clean(name)
	}
	return filepath.Join(s.dir, name)
}

// nameOf returns a name for a path that does not depend on where the project is.
func (s *Scan) nameOf(path string) string {
	movesAlong := within(s.project.root, path) || slices.ContainsFunc(s.beside, func(dir string) bool { return within(dir, path) })
	if relative, err := filepath.Rel(s.dir, path); err == nil && movesAlong {
		return relative
	}
	return path
}

// hash returns the part of a regular file, or records why it has none.
func (s *Scan) hash(path string) (subject.Part, content, bool) {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || isPestle(info) {
		return subject.Part{}, content{}, false
	}
	isPrivate := s.isPrivate(path, info)
	if isPrivate && secret.IsSettingsFile(path) && !s.isCredential(info) {
		part := subject.Part{Name: s.owner + settingsKind + s.nameOf(path), Digest: secret.SettingsDigest(path), Writable: !s.project.tracks(path), Observed: true}
		return part, content{}, true
	}
	if isPrivate {
		s.subject.AddUnverified("private files (" + s.nameOf(path) + ")")
		return subject.Part{}, content{}, false
	}
	c, err := readContent(path)
	if err != nil {
		s.subject.AddUnverified("files that are unreadable or very large")
	}
	return subject.Part{Name: s.owner + fileKind + s.nameOf(path), Digest: c.digest, Writable: s.Builds || !s.project.tracks(path)}, c, err == nil
}

// sourceCode matches the files whose names say what they do, as in tokenizer.py, not what they hold.
var sourceCode = regexp.MustCompile(`(?i)\.(py|[cm]?js|ts|rb|php|sh|go|java|class|jar)$`)

// isPrivate reports whether a file may hold a secret, whose digest could be reversed by guessing.
func (s *Scan) isPrivate(path string, info os.FileInfo) bool {
	const guessable = 256 // bytes
	if s.isCredential(info) {
		return true
	}
	short := info.Size() <= guessable
	if s.project.tracks(path) {
		return short && secret.IsFileName(info.Name())
	}
	if !short && sourceCode.MatchString(path) {
		return false
	}
	ownerOnly := info.Mode()&0o144 == 0 && short
	return ownerOnly || secret.IsFileName(info.Name())
}

func (s *Scan) isCredential(info os.FileInfo) bool {
	return slices.ContainsFunc(s.secrets, func(other string) bool { return isSameFile(info, other) })
}

// isPestle reports whether a file is this program, or takes its output or that of its parent.
func isPestle(info os.FileInfo) bool {
	for _, output := range []*os.File{os.Stdout, os.Stderr} {
		if other, err := output.Stat(); err == nil && os.SameFile(info, other) {
			return true
		}
	}
	for _, fd := range []int{1, 2} { // for a worker, the parent is the campaign
		if isSameFile(info, fmt.Sprintf("/proc/%d/fd/%d", os.Getppid(), fd)) {
			return true
		}
	}
	self, _ := os.Executable() // "" is no file
	return isSameFile(info, self)
}

func isPestlePath(path string) bool {
	info, err := os.Stat(path)
	return err == nil && isPestle(info)
}

func isSameFile(info os.FileInfo, path string) bool {
	other, err := os.Stat(path)
	return err == nil && os.SameFile(info, other)
}

// FileOf returns the path, from the commands' directory, of a part that is one file of an owner.
func FileOf(p subject.Part, owner string) (path string, ok bool) {
	return strings.CutPrefix(p.Name, owner+fileKind)
}

// Refresh adds the present state of the parts of an earlier subject that belong to the scan. A
// missing file gets an empty digest. It adds nothing for a part that it cannot read.
func (s *Scan) Refresh(earlier []subject.Part) {
	var groups []subject.Part
	for _, p := range earlier {
		file, isFile := FileOf(p, s.owner)
		program, isProgram := strings.CutPrefix(p.Name, programKind)
		set, isSet := strings.CutPrefix(p.Name, s.owner+setKind)
		settings, isSettings := strings.CutPrefix(p.Name, s.owner+settingsKind)
		switch {
		case isSettings:
			p.Digest = secret.SettingsDigest(s.resolve(settings))
			s.subject.AddParts(p)
		case isSet:
			p.Digest = digestOfNames(membersOf(s.resolve(set)))
			s.subject.AddParts(p)
		case isFile && isPestlePath(s.resolve(file)):
		case isFile:
			c, err := readContent(s.resolve(file))
			p.Digest = c.digest
			if err == nil || os.IsNotExist(err) {
				s.subject.AddParts(p)
			}
		case isProgram:
			s.AddInstalled(program)
		case strings.HasPrefix(p.Name, s.owner+groupKind):
			if groups == nil {
				groups = s.fold(s.listFiles(""))
			}
			if i := slices.IndexFunc(groups, func(g subject.Part) bool { return g.Name == p.Name }); i >= 0 {
				s.subject.AddParts(groups[i])
			}
		}
	}
}

func within(dir, path string) bool {
	relative, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(relative)
}

// directoryOf returns the directory of a regular file, and any other path as it is.
func directoryOf(path string) string {
	if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
		return filepath.Dir(path)
	}
	return path
}
