package stored

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// This file lets another process, such as pestle serve, follow a running campaign.

// StatusName is the file in which a running campaign publishes its Status.
const StatusName = "status.json"

// Status is what a running campaign last said about itself.
type Status struct {
	At    time.Time     `json:"at"`
	Total int64         `json:"total"`           // number of runs that the campaign was asked for
	Left  time.Duration `json:"left"`            // see Progress.Left
	Doing string        `json:"doing,omitempty"` // see Progress.Doing

	Command string `json:"command,omitempty"` // see Options.Command
}

// ReadStatus returns the status of the campaign in dir. It returns the zero Status if the
// campaign has finished, or has published none.
func ReadStatus(dir string) (s Status) {
	text, err := os.ReadFile(filepath.Join(dir, StatusName))
	if err != nil || json.Unmarshal(text, &s) != nil {
		return Status{}
	}
	return s
}

// IsRunning reports whether a process holds the lock of the campaign in dir. A campaign holds it
// from its start to its end, however long a run takes.
func IsRunning(dir string) bool {
	file, err := os.Open(filepath.Join(dir, ResultsName))
	if err != nil {
		return false
	}
	defer file.Close()
	return errors.Is(syscall.Flock(int(file.Fd()), syscall.LOCK_SH|syscall.LOCK_NB), syscall.EWOULDBLOCK)
}
