package programs

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// This file adds the files that say which libraries are installed. No run opens them.

// lockFiles are patterns for the files in which package managers record the releases of libraries.
var lockFiles = strings.Fields(`uv.lock poetry.lock pdm.lock Pipfile.lock pylock*.toml *.py.lock *requirements*.txt requirements*.lock requirements/*.txt
	constraints*.txt pixi.lock conda-lock.yml package-lock.json npm-shrinkwrap.json yarn.lock pnpm-lock.yaml bun.lock bun.lockb deno.lock
	go.mod go.sum Cargo.lock Gemfile.lock gems.locked composer.lock mix.lock rebar.lock packages.lock.json paket.lock pom.xml gradle.lockfile
	pubspec.lock Package.resolved conan.lock flake.lock`)

// addLockFiles adds the lock files in the commands' directory, beside the files that the commands have named
// or used, and in the project's directories above those.
func (s *Scan) addLockFiles(used []string) {
	dirs := []string{s.dir}
	for _, path := range slices.Concat(used, s.named) {
		dirs = append(dirs, directoryOf(path))
	}
	searched := map[string]bool{}
	for _, dir := range dirs {
		for ; within(s.project.root, dir) && !searched[dir]; dir = filepath.Dir(dir) {
			searched[dir] = true
			s.addLockFilesIn(dir)
		}
	}
}

func (s *Scan) addLockFilesIn(dir string) {
	for _, pattern := range lockFiles {
		names, _ := fs.Glob(os.DirFS(dir), pattern) // the pattern is valid
		for _, name := range names {
			s.addObserved(filepath.Join(dir, name))
		}
	}
}
