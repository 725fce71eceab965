package sdk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// Name is the log's file name, both in a run directory and on the Antithesis platform.
const Name = "sdk.jsonl"

// OutputVariable is the environment variable that names the directory Antithesis collects.
// It is set only when running on Antithesis.
const OutputVariable = "ANTITHESIS_OUTPUT_DIR"

// Platform returns the path of the log that Antithesis collects, or "" when not running on
// Antithesis.
func Platform() string {
	if dir := os.Getenv(OutputVariable); dir != "" {
		return filepath.Join(dir, Name)
	}
	return ""
}

// Log writes one process's assertions to one or more files. Each write appends whole lines,
// so the log survives a kill and restart, and several processes can share a file.
type Log struct{ files []*os.File }

// Open opens or creates the log files and declares the given assertions in each. It skips
// empty paths, and succeeds even if no path remains.
func Open(v Version, catalog []Assertion, paths ...string) (*Log, error) {
	head, err := v.line()
	if err != nil {
		return nil, err
	}
	for _, a := range catalog {
		head = append(head, a.declaration()...)
	}
	l := &Log{}
	for _, path := range paths {
		if path == "" {
			continue
		}
		file, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
		if err != nil {
			return nil, errors.Join(fmt.Errorf("open the assertion log: %w", err), l.Close())
		}
		l.files = append(l.files, file)
	}
	if err := l.write(head); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

// Declare declares an assertion that was not in the catalog passed to Open.
func (l *Log) Declare(a Assertion) error { return l.write(a.declaration()) }

// Hit records one evaluation of an assertion. If the details cannot be encoded, it writes
// nothing and returns an error, so that the missing line is not mistaken for success.
func (l *Log) Hit(a Assertion, condition bool, details any) error {
	line, err := a.line(true, condition, details)
	if err != nil {
		return err
	}
	return l.write(line)
}

// SetupComplete records that the system under test is up and the test can start.
func (l *Log) SetupComplete(details any) error {
	line, err := setupLine(details)
	if err != nil {
		return err
	}
	return l.write(line)
}

func (l *Log) write(lines []byte) error {
	for _, f := range l.files {
		if _, err := f.Write(lines); err != nil {
			return fmt.Errorf("write assertions: %w", err)
		}
	}
	return nil
}

// Close closes the files.
func (l *Log) Close() error {
	var errs []error
	for _, f := range l.files {
		errs = append(errs, f.Close())
	}
	return errors.Join(errs...)
}
