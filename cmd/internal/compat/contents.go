package compat

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
)

// readers has, for each directory in files.tar, the function that makes a program use the
// files in it and returns what the program found there. A reader may change the files.
//
// A reader runs with the release when that is recorded, and with the working tree in the
// tests. It may gain facts, but must keep those that it has.
var readers = map[string]func(p Program, dir string) (Facts, error){
	"cluster":        readCluster,
	"backup":         readBackup,
	"offline-backup": readBackup,
	"access":         readAccessFile,
	"topics":         readTopicsFile,
	"deduplication":  readTopicsFile,
	systemReader:     readSystemFile,
	"go-client":      readGoClient,
	"python-client":  readPythonClient,
}

// These readers run users' programs, so only the latest release's are checked.
const systemReader = "system"

var clientReaders = []string{"go-client", "python-client"}

// read runs one reader on a directory that holds the contents of files.tar. The first word of
// each fact is the reader's name.
func read(p Program, dir, name string) (Facts, error) {
	found, err := readers[name](p, filepath.Join(dir, name))
	f := Facts{}
	for key, value := range found {
		f[name+" "+key] = value
	}
	return f, err
}

// recordFiles saves files.tar and contents.txt in out. The run directory of the system file
// goes into stored.
func recordFiles(p Program, scratch, stored string, out recording) error {
	dir := filepath.Join(scratch, "files")
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(p.Testdata, "files"))); err != nil {
		return err
	}
	err := errors.Join(
		writeCluster(p, dir),
		writeAccessFile(p, filepath.Join(dir, "access")),
		writeSystemFile(p, filepath.Join(dir, "system"), stored),
		writeClients(p, dir),
	)
	if err != nil {
		return err
	}
	if err = out.pack(filesPart, dir, everything); err != nil {
		return err
	}
	// Read the files twice, because a fact that varies would fail the tests at random.
	readings := [2]Facts{{}, {}}
	for _, all := range readings {
		for name := range readers {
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

// readWithRelease runs a reader on a new copy of the files.
func readWithRelease(p Program, r recording, scratch, name string) (Facts, error) {
	dir := filepath.Join(scratch, "reading")
	if err := errors.Join(os.RemoveAll(dir), r.unpack(filesPart, dir)); err != nil {
		return nil, err
	}
	return read(p, dir, name)
}
