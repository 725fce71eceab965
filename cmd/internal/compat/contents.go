package compat

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

// readers has, for each directory in files.tar, the function that makes a program use the
// files in it and returns what the program found there. A reader may change the files.
//
// A reader runs with the release when that is recorded, and with the working tree in the
// tests. It may gain facts, but changing one requires recording the releases again.
var readers = map[string]struct {
	read  func(p Program, dir string) (Facts, error)
	needs string // a fact of the releases that have these files
}{
	"cluster":        {readCluster, hasLevel2},
	"backup":         {readBackup, hasLevel2},
	"access":         {readAccessFile, hasLevel2},
	"topics":         {readTopicsFile, hasLevel2},
	"system":         {readSystemFile, hasLevel2},
	"offline-backup": {readBackup, hasLevel3},
	"deduplication":  {readTopicsFile, hasLevel3},
	"go-client":      {readGoClient, hasClients},
	"python-client":  {readPythonClient, hasClients},
}

// hasRuns is a fact of every release.
const hasRuns = "command pestle run"

// Facts that show what a release can do. The first holds from 0.3.0 on, the others from 0.4.0 on.
const (
	hasLevel2       = "command pestle topic apply"
	hasLevel3       = "command pestle topic grow"
	hasClients      = "python pestle"
	hasApplications = "scenario-key .application"
	hasVM           = "flag pestle replay --exec type"
	hasSchedules    = "command pestle explore"
)

// Facts that hold from 0.5.0 on.
const (
	hasStandard = "scenario-key .standard"
	hasCompose  = "scenario-key .compose"
	hasSubjects = "flag pestle campaign --subject type"
	hasLevel4   = hasCompose // no name shows the level, which came with the same release
)

// Facts that hold from 0.6.0 on.
const (
	hasPromises = "scenario-key .application.promises"
	hasLearning = "flag pestle init --example type"
)

// Facts that hold from 0.7.0 on.
const (
	hasSweeps     = "scenario-key .files"
	hasInvariants = "scenario-key .application.invariant"
)

// hasHazards is a fact that holds from 0.8.0 on.
const hasHazards = "built-in hazards"

// readers returns the names of the readers for the release with these facts.
func (f Facts) readers() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(readers)), func(name string) bool { return f[readers[name].needs] == "" })
}

// read runs one reader on a directory that holds the contents of files.tar. The first word of
// each fact is the reader's name.
func read(p Program, dir, name string) (Facts, error) {
	found, err := readers[name].read(p, filepath.Join(dir, name))
	f := Facts{}
	for key, value := range found {
		f[name+" "+key] = value
	}
	return f, err
}

// recordFiles saves files.tar and contents.txt in out. The run directory of the system file
// goes into stored.
func recordFiles(p Program, facts Facts, scratch, stored string, out recording) error {
	dir := filepath.Join(scratch, "files")
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(p.Testdata, "files"))); err != nil {
		return err
	}
	level := 2
	if facts[hasLevel3] != "" {
		level = 3
	}
	if facts[hasLevel4] != "" {
		level = 4
	}
	err := errors.Join(writeCluster(p, dir, level), writeAccessFile(p, filepath.Join(dir, "access")), writeSystemFile(p, filepath.Join(dir, "system"), stored))
	if err == nil && facts[hasClients] != "" {
		err = writeClients(p, dir)
	}
	if err != nil {
		return err
	}
	if err = out.pack(filesPart, dir, everything); err != nil {
		return err
	}
	// Read the files twice, because a fact that varies would fail the tests at random.
	readings := [2]Facts{{}, {}}
	for _, all := range readings {
		for _, name := range facts.readers() {
			f, err := readWithRelease(p, out, scratch, name)
			if err != nil {
				return fmt.Errorf("the release cannot read its own %s: %w", name, err)
			}
			maps.Copy(all, f)
		}
	}
	if varying := append(readings[0].Lost(readings[1]), readings[1].Lost(readings[0])...); len(varying) > 0 {
		return fmt.Errorf("two readings of the same files differ: %q", varying)
	}
	return out.writeFacts(contentsPart, readings[0])
}

// readWithRelease runs a reader on a new copy of the files, up to three times, because a
// release's bugs cannot be fixed: 0.3.0 sometimes stalls a redrive after a restart.
func readWithRelease(p Program, r recording, scratch, name string) (f Facts, err error) {
	dir := filepath.Join(scratch, "reading")
	for range 3 {
		if err = errors.Join(os.RemoveAll(dir), r.unpack(filesPart, dir)); err != nil {
			break
		}
		if f, err = read(p, dir, name); err == nil {
			break
		}
	}
	return f, err
}
