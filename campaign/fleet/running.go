package fleet

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"pestle/campaign/stored"
	"pestle/reports/page"
)

// This file shows other processes that a campaign is running; see stored.Status.

// statusEvery is the shortest time between two updates of that file.
const statusEvery = 2 * time.Second

// publishStatus updates the campaign's status. No result depends on it, so errors are ignored.
func (f *fleet) publishStatus() {
	p := f.progress
	recent := time.Since(f.published.At) < statusEvery && p.Doing == f.published.Doing
	if recent || f.results == nil { // without the lock, the directory is not this campaign's
		return
	}
	f.published = stored.Status{At: time.Now(), Total: p.Total, Left: p.Left, Doing: p.Doing, Command: f.Command}
	if text, err := json.Marshal(f.published); err == nil {
		_ = page.Replace(filepath.Join(f.Dir, stored.StatusName), text)
	}
}

func (f *fleet) withdrawStatus() { _ = os.Remove(filepath.Join(f.Dir, stored.StatusName)) }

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
