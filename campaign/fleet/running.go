package fleet

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"pestle/reports/page"
)

// This file lets another process, such as pestle serve, follow a running campaign.

// statusName is the file in which a running campaign publishes its Status.
const statusName = "status.json"

// statusEvery is the shortest time between two updates of that file.
const statusEvery = 2 * time.Second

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
	text, err := os.ReadFile(filepath.Join(dir, statusName))
	if err != nil || json.Unmarshal(text, &s) != nil {
		return Status{}
	}
	return s
}

// publishStatus updates the campaign's status. No result depends on it, so errors are ignored.
func (f *fleet) publishStatus() {
	p := f.progress
	recent := time.Since(f.published.At) < statusEvery && p.Doing == f.published.Doing
	if recent || f.results == nil { // without the lock, the directory is not this campaign's
		return
	}
	f.published = Status{At: time.Now(), Total: p.Total, Left: p.Left, Doing: p.Doing, Command: f.Command}
	if text, err := json.Marshal(f.published); err == nil {
		_ = page.Replace(filepath.Join(f.Dir, statusName), text)
	}
}

func (f *fleet) withdrawStatus() { _ = os.Remove(filepath.Join(f.Dir, statusName)) }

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

// lockResults takes the lock of a campaign. It tries several times, because IsRunning holds the
// lock for a moment.
func lockResults(file *os.File) (err error) {
	const tries, pause = 10, 20 * time.Millisecond
	for range tries {
		err = syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if !errors.Is(err, syscall.EWOULDBLOCK) {
			break
		}
		time.Sleep(pause)
	}
	return err
}
