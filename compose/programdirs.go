package compose

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// programDirs returns the paths that must be mounted, beyond those already mounted, for a
// command to run in a container: its binary's installation, its Java class path, and the
// Java installation that a start script would find. These are often below the user's home
// directory (SDKMAN, conda, ~/go/bin).
func programDirs(args, mounted []string) []string {
	paths := installations(args[0])
	if java, err := exec.LookPath("java"); err == nil {
		paths = append(paths, installations(java)...)
	}
	if home := os.Getenv("JAVA_HOME"); home != "" {
		paths = append(paths, installations(filepath.Join(home, "bin", "java"))...)
	}
	for i, arg := range args[:len(args)-1] {
		if arg == "-cp" || arg == "-classpath" {
			for _, entry := range filepath.SplitList(args[i+1]) {
				paths = append(paths, linkChain(strings.TrimSuffix(entry, "/*"))...)
			}
		}
	}
	slices.Sort(paths) // a directory comes before what it contains
	covered := slices.Clone(mounted)
	for _, path := range paths {
		if !isShared(path) && !slices.ContainsFunc(covered, func(dir string) bool { return contains(dir, path) }) {
			covered = append(covered, path)
		}
	}
	return covered[len(mounted):]
}

// installations returns what to mount for a binary and for each symlink that leads to it.
// It prefers the parent of the bin directory. If that holds too much else, as the home
// directory does, it falls back to the file's own directory, and then to the file alone.
func installations(program string) (paths []string) {
	for _, path := range linkChain(program) {
		dir := filepath.Dir(path)
		switch name := filepath.Base(dir); {
		case (name == "bin" || name == "sbin") && !isShared(filepath.Dir(dir)):
			path = filepath.Dir(dir)
		case !isShared(dir):
			path = dir
		}
		paths = append(paths, path)
	}
	return paths
}

// linkChain returns path, each symlink it leads through, and its real location. It returns
// nil unless path is absolute and exists.
func linkChain(path string) []string {
	resolved, err := filepath.EvalSymlinks(path) // this also rejects a cycle of links
	if err != nil || !filepath.IsAbs(path) {
		return nil
	}
	chain := []string{resolved}
	for path = filepath.Clean(path); !slices.Contains(chain, path); {
		if _, err := os.Stat(path); err != nil {
			break
		}
		chain = append(chain, path)
		target, err := os.Readlink(path)
		if err != nil {
			break // it is not a link
		}
		if !filepath.IsAbs(target) {
			target = filepath.Join(filepath.Dir(path), target)
		}
		path = filepath.Clean(target)
	}
	return chain
}

// isShared reports whether a directory holds far more than one installation, so
// that a container must not get all of it: the home directory, the directories
// that the container has its own version of, and their parents.
func isShared(dir string) bool {
	home, _ := os.UserHomeDir() // an empty home matches no directory
	return slices.ContainsFunc([]string{home, "/tmp", runPath}, func(path string) bool { return contains(dir, path) })
}

// contains reports whether path is dir or lies below it.
func contains(dir, path string) bool {
	relative, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(relative)
}
