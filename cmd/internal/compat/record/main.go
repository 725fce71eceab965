// Command record adds a release to the compatibility suite. Run it in the root of a
// clone, on an idle machine, and commit what it writes under cmd/internal/compat/testdata.
// The argument is a number from the table in CHANGELOG.md, or a commit.
//
//	go run ./cmd/internal/compat/record 0.5.0
package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"

	"pestle/cmd/internal/compat"
)

func main() {
	if len(os.Args) != 2 || !regexp.MustCompile(`^\w[\w.-]*$`).MatchString(os.Args[1]) {
		fmt.Fprintln(os.Stderr, "usage: go run ./cmd/internal/compat/record NUMBER|COMMIT")
		os.Exit(64)
	}
	if err := record(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, "record:", err)
		os.Exit(1)
	}
}

func record(name string) (err error) {
	testdata, err := filepath.Abs(filepath.Join("cmd", "internal", "compat", "testdata"))
	if err != nil {
		return err
	}
	if _, err = os.Stat(testdata); err != nil {
		return fmt.Errorf("run this in the root of the repository: %w", err)
	}
	release, err := compat.FindRelease(".", name)
	if err != nil {
		return err
	}
	base, err := compat.ReleaseBefore(".", release)
	if err != nil {
		return err
	}
	scratch, err := os.MkdirTemp("", "pestle-record-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(scratch)) }()
	source, err := compat.Extract(".", release.Commit, scratch)
	if err != nil {
		return err
	}
	return compat.Record(source, testdata, release.Number, base, scratch, func(step string) { fmt.Fprintf(os.Stderr, "%s: %s\n", release.Number, step) })
}
