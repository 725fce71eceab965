package quiet

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"

	"golang.org/x/sys/unix"
)

const (
	schema = 1

	// maxFile is the size limit of a request or response file, in bytes. Real files are
	// under 100 bytes, plus at most a one-line reason.
	maxFile = 4096

	lockName   = "harness"
	requestEnd = ".request"
	answerEnd  = ".answer"
)

// requestName matches the name of a request file.
var requestName = regexp.MustCompile(`^[0-9a-f]{16}\.request$`)

// Request asks the harness for a period without faults.
type Request struct {
	Seconds int // length of the period, 1 to MaxSeconds, counted from when the faults have stopped

	name string // name of the request file
}

// Answer is the harness's response to a Request.
type Answer struct {
	Quiet  bool   // granted: all faults have ended, all processes are ready, and no fault starts before Until
	Until  int64  // end of the fault-free period, in CLOCK_MONOTONIC ns
	Reason string // why the request was refused
}

type requestFile struct {
	Schema  int `json:"schema"`
	Seconds int `json:"seconds"`
}

type answerFile struct {
	Schema int    `json:"schema"`
	Quiet  bool   `json:"quiet"`
	Until  int64  `json:"until,omitempty"`
	Reason string `json:"reason,omitempty"`
}

// checkSeconds returns an error unless n is between 1 and MaxSeconds.
func checkSeconds(n int) error {
	if n < 1 || n > MaxSeconds {
		return fmt.Errorf("cannot stop faults for %d seconds: the duration must be between 1 and %d", n, MaxSeconds)
	}
	return nil
}

// decode parses exactly one JSON value, rejecting unknown fields and trailing data.
func decode(data []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(data))
	d.DisallowUnknownFields()
	if err := d.Decode(into); err != nil {
		return err
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return errors.New("the file has more than one JSON value")
	}
	return nil
}

// readSmall reads a file written by another process. It rejects symlinks, other non-regular
// files and files larger than maxFile.
func readSmall(path string) ([]byte, error) {
	file, err := os.OpenFile(path, os.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, errors.New("the path is not a regular file")
	}
	data, err := io.ReadAll(io.LimitReader(file, maxFile+1))
	if err != nil {
		return nil, err
	}
	if len(data) > maxFile {
		return nil, fmt.Errorf("the file is longer than %d bytes", maxFile)
	}
	return data, nil
}

// write atomically creates the file dir/name with content encoded as JSON.
func write(dir, name string, content any) error {
	data, err := json.Marshal(content)
	if err != nil {
		panic("quiet: encode " + name + ": " + err.Error()) // encoding integers and strings cannot fail
	}
	temp := filepath.Join(dir, "."+name)
	if err := os.WriteFile(temp, append(data, '\n'), 0o644); err != nil {
		return err
	}
	return os.Rename(temp, filepath.Join(dir, name))
}
