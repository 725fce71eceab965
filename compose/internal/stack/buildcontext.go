package stack

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/moby/patternmatcher"
	"github.com/moby/patternmatcher/ignorefile"

	"pestle/internal/form"
	"pestle/internal/rundir"
)

// This file keeps Pestle's own files out of a build. With "COPY . .", a new scenario or run directory
// would repeat every later instruction, and the user's .dockerignore must stay as it is.

const (
	runsDir    = "runs" // the default parent of run directories
	ignoreName = ".dockerignore"

	largestContext = 1 << 30 // bytes; copying more could fill the temporary directory
)

// composeKey matches the key that tells a scenario from other YAML files.
var composeKey = regexp.MustCompile(`(?m)^compose:`)

// isOwn reports whether Pestle or its user has added a path to the project for a test.
func (p *Project) isOwn(path string, isDir bool) bool {
	if isDir {
		isBeginning := filepath.Base(filepath.Dir(path)) == runsDir && holdsAny(path, rundir.PlanName)
		return isBeginning || isResult(path)
	}
	isYAML := filepath.Ext(path) == ".yaml" || filepath.Ext(path) == ".yml"
	if !isYAML || filepath.Dir(path) != resolved(p.Source.Dir) {
		return false
	}
	text, _ := form.ReadBounded(path, largestConfig) // an unreadable file is no scenario
	return composeKey.Match(text) && bytes.Contains(text, []byte("\ntarget:"))
}

// hasOwnFiles reports whether a directory contains the project's, and that has a scenario or runs.
func (p *Project) hasOwnFiles(dir string) bool {
	project := resolved(p.Source.Dir)
	entries, _ := os.ReadDir(project) // without them, the build uses the directory itself
	return within(dir, project) && slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		return e.Name() == runsDir || p.isOwn(filepath.Join(project, e.Name()), e.IsDir())
	})
}

// cleanContext points a build at a copy of its context without Pestle's files, if it has any. The copy
// is in scratch. If the files are too large or one cannot be copied, the build stays as it is.
func (p *Project) cleanContext(ctx context.Context, build object, scratch string) {
	dir := resolved(fmt.Sprint(build["context"]))
	client, _ := exec.LookPath("docker")
	isConfined := within("/snap", client) // a snap has its own /tmp
	if isConfined || within(dir, resolved(scratch)) || !p.hasOwnFiles(dir) {
		return
	}
	dockerfile := absolute(dir, fmt.Sprint(cmp.Or(build["dockerfile"], "Dockerfile")))
	clean, err := os.MkdirTemp(scratch, "context-")
	if err != nil {
		return
	}
	if err := p.copyContext(ctx, dir, dockerfile, clean); err != nil {
		_ = os.RemoveAll(clean) // the rest goes with scratch
		return
	}
	build["context"] = clean
	if !within(dir, dockerfile) {
		build["dockerfile"] = dockerfile
	}
}

// copyContext copies what a build may need of a directory.
func (p *Project) copyContext(ctx context.Context, dir, dockerfile, to string) error {
	ignored, err := readIgnored(dir, dockerfile)
	if err != nil {
		return err
	}
	room := int64(largestContext)
	err = filepath.WalkDir(dir, func(file string, entry fs.DirEntry, err error) error {
		if err != nil || ctx.Err() != nil {
			return cmp.Or(err, ctx.Err())
		}
		relative, _ := filepath.Rel(dir, file) // both are absolute
		isIgnored, _ := ignored.MatchesOrParentMatches(relative)
		mayHaveExceptions := entry.IsDir() && ignored.Exclusions()
		steersBuild := within(file, dockerfile) || relative == ignoreName
		isNeeded := steersBuild || !p.isOwn(file, entry.IsDir()) && (!isIgnored || mayHaveExceptions)
		switch {
		case isNeeded:
			return copyEntry(file, filepath.Join(to, relative), entry, &room)
		case entry.IsDir():
			return fs.SkipDir
		}
		return nil
	})
	runs, _ := filepath.Rel(dir, filepath.Join(resolved(p.Source.Dir), runsDir)) // both are absolute
	if info, absent := os.Lstat(filepath.Join(to, runs)); absent == nil && info.IsDir() {
		_ = os.Remove(filepath.Join(to, runs)) // it stays if it has other files
	}
	return err
}

// readIgnored returns the patterns of the files that no builder reads. Only some builders prefer the list
// beside a Dockerfile, so nothing is certain if there is one.
func readIgnored(dir, dockerfile string) (*patternmatcher.PatternMatcher, error) {
	text, err := form.ReadBounded(filepath.Join(dir, ignoreName), largestConfig)
	if errors.Is(err, fs.ErrNotExist) || holdsAny("", dockerfile+ignoreName) {
		return patternmatcher.New(nil)
	}
	if err != nil {
		return nil, err
	}
	patterns, err := ignorefile.ReadAll(bytes.NewReader(text))
	if err != nil {
		return nil, err
	}
	return patternmatcher.New(patterns)
}

// copyEntry copies a file, a link or a directory without its entries. The mode is a part of a layer's
// cache key. room is the number of bytes that may still be copied.
func copyEntry(from, to string, entry fs.DirEntry, room *int64) error {
	const ownerMayRemove = 0o700
	info, err := entry.Info()
	if err != nil {
		return err
	}
	switch {
	case info.IsDir():
		return errors.Join(os.MkdirAll(to, ownerMayRemove), os.Chmod(to, info.Mode()|ownerMayRemove))
	case info.Mode()&fs.ModeSymlink != 0:
		target, err := os.Readlink(from)
		return errors.Join(err, os.Symlink(target, to))
	case !info.Mode().IsRegular():
		return nil
	}
	*room -= info.Size()
	if *room < 0 {
		return errors.New("the build context is too large to copy")
	}
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	copied, err := os.Create(to)
	if err != nil {
		return err
	}
	_, err = io.Copy(copied, source)
	return errors.Join(err, copied.Chmod(info.Mode()), copied.Close(), os.Chtimes(to, info.ModTime(), info.ModTime()))
}
