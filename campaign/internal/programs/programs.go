// Package programs finds and hashes the files that decide what a command does: its program, its
// interpreter, the files that it names, and the code and configuration beside them. It runs
// nothing, so it goes by names and not by what a program opens. It never reads a secret file.
//
//	scan := programs.Scan{Subject: &s, Dir: application.Dir, Sources: true}
//	scan.AddCommands(application.Env, application.Command, application.List)
package programs

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"pestle/reports/subject"
)

// Scan adds the files of commands to a subject.
type Scan struct {
	Subject *subject.Subject
	Dir     string   // working directory of the commands
	Owner   string   // starts the name of each file, to tell the files of several directories apart
	Sources bool     // also hash the code and configuration in Dir, and beside each script
	Builds  bool     // a preparing command may write programs and generate code
	Secrets []string // paths of files that must not be read

	roots     []string        // directories with sources
	mentioned map[string]bool // names of the data files that occur in the code
}

var (
	interpreter = regexp.MustCompile(`^(python|pypy|node|deno|bun|ruby|php|perl|java|dotnet|lua|elixir|bash)[0-9.]*$`)
	separators  = regexp.MustCompile(`[\s=:,;&|<>()'"]+`)

	// searchPaths are the variables that tell interpreters where modules are.
	searchPaths = []string{"PYTHONPATH", "NODE_PATH", "CLASSPATH", "RUBYLIB", "PERL5LIB"}
)

// AddCommands adds the files of commands that run with these additional variables.
func (s *Scan) AddCommands(env map[string]string, commands ...[]string) {
	s.Dir, _ = filepath.Abs(s.Dir) // without a working directory, no relative name is found
	s.roots, s.mentioned = []string{s.Dir}, map[string]bool{}
	for _, words := range commands {
		for i, word := range words {
			if i == 0 {
				s.addProgram(word)
			} else {
				s.addArgument(word)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(env)) {
		s.addArgument(env[name])
	}
	if !s.Sources {
		return
	}
	for _, name := range searchPaths {
		for _, dir := range slices.Concat(filepath.SplitList(env[name]), filepath.SplitList(os.Getenv(name))) {
			s.addRoot(s.resolve(dir))
		}
	}
	for _, root := range s.roots {
		s.addTree(root)
	}
}

func (s *Scan) resolve(word string) string {
	if word = strings.ReplaceAll(word, "{here}", s.Dir); filepath.IsAbs(word) {
		return filepath.Clean(word)
	}
	return filepath.Join(s.Dir, word)
}

// addProgram adds the first word of a command.
func (s *Scan) addProgram(word string) {
	switch path := s.resolve(word); {
	case !strings.Contains(word, "/"), interpreter.MatchString(filepath.Base(word)) && filepath.IsAbs(word):
		s.AddInstalled(word)
	case interpreter.MatchString(filepath.Base(word)): // as in a virtual environment
		s.AddInstalled(path)
	default:
		s.addNamed(path)
	}
}

// AddInstalled adds a program of the machine, given by its path or by its name on PATH.
func (s *Scan) AddInstalled(program string) {
	path, err := exec.LookPath(program)
	if err != nil {
		return // the run reports it
	}
	name := "program " + filepath.Base(program)
	if c, err := readContent(path); err != nil {
		s.Subject.AddUnverified(name + ", which cannot be read")
	} else {
		s.Subject.AddParts(subject.Part{Name: name, Digest: c.digest, Installed: true})
	}
}

// addArgument adds what an argument names. It may be a flag with a value, a list of paths, or a
// line for a shell.
func (s *Scan) addArgument(argument string) {
	for _, word := range slices.Compact(append(separators.Split(argument, -1), argument)) {
		switch {
		case interpreter.MatchString(filepath.Base(word)):
			s.addProgram(word)
		case strings.HasPrefix(strings.TrimPrefix(word, "{here}/"), ".."):
			s.addRoot(s.resolve(strings.TrimSuffix(word, "*")))
		}
		s.addNamed(s.resolve(word))
	}
}

// addNamed adds a file that a command names, if it exists.
func (s *Scan) addNamed(path string) {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || interpreter.MatchString(info.Name()) {
		return
	}
	class := classify(info)
	c, ok := s.read(path, info, class)
	if !ok {
		return
	}
	s.Subject.AddParts(subject.Part{
		Name: s.Owner + "file " + s.relative(path), Digest: c.digest, Installed: !within(s.Dir, path),
		Writable: class != code && (class != binary || s.Builds),
	})
	s.noteMentions(c)
	if c.interpreter != "" {
		s.AddInstalled(c.interpreter)
	}
	if class == code || c.interpreter != "" && filepath.Base(filepath.Dir(path)) != "bin" {
		s.addRoot(filepath.Dir(path))
	}
}

func (s *Scan) noteMentions(c content) {
	for _, name := range c.mentions {
		s.mentioned[name] = true
	}
}

// read hashes a file, or records why it does not. A digest of a short secret could be reversed
// by guessing.
func (s *Scan) read(path string, info os.FileInfo, class class) (content, bool) {
	declared := slices.ContainsFunc(s.Secrets, func(secret string) bool {
		other, err := os.Stat(secret)
		return err == nil && os.SameFile(info, other)
	})
	if declared || class != code && class != binary && looksSecret(info) {
		s.Subject.AddUnverified("private files")
		return content{}, false
	}
	c, err := readContent(path)
	if err != nil {
		s.Subject.AddUnverified("files that are unreadable or very large")
	}
	return c, err == nil
}

func (s *Scan) addRoot(dir string) {
	info, err := os.Stat(dir)
	if err == nil && info.IsDir() && !slices.Contains(s.roots, dir) {
		s.roots = append(s.roots, dir)
	}
}

// relative returns a name for a path that does not depend on where the checkout is.
func (s *Scan) relative(path string) string {
	top, _, _ := strings.Cut(strings.TrimPrefix(s.Dir, "/"), "/")
	if relative, err := filepath.Rel(s.Dir, path); err == nil && within("/"+top, path) {
		return relative
	}
	return path
}

func within(dir, path string) bool {
	relative, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(relative)
}
