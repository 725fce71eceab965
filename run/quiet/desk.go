package quiet

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// Desk is the harness's end of the directory through which workloads request fault-free
// periods. It is not safe for concurrent use.
type Desk struct {
	dir  string
	lock *os.File
	open []Request // requests that were read but not yet answered
}

// Open creates the request directory, or reuses an unlocked one, and holds its lock until
// Close. The directory is world-writable because a run's processes may run as other users
// than the harness.
func Open(dir string) (*Desk, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, fmt.Errorf("create the directory for stop-faults requests: %w", err)
	}
	if err := os.Chmod(dir, 0o777); err != nil { // override the umask
		return nil, fmt.Errorf("create the directory for stop-faults requests: %w", err)
	}
	lock, err := os.OpenFile(filepath.Join(dir, lockName), os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, fmt.Errorf("create the directory for stop-faults requests: %w", err)
	}
	if err := unix.Flock(int(lock.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		return nil, errors.Join(fmt.Errorf("lock %s: %w; another run is using this directory", lock.Name(), err), lock.Close())
	}
	return &Desk{dir: dir, lock: lock}, nil
}

// Requests returns the requests that arrived since the previous call. The caller must
// answer each of them. Malformed requests are refused with a reason and are not returned.
func (d *Desk) Requests() ([]Request, error) {
	entries, err := os.ReadDir(d.dir)
	if err != nil {
		return nil, fmt.Errorf("list the stop-faults requests: %w", err)
	}
	var list []Request
	for _, entry := range entries {
		if !requestName.MatchString(entry.Name()) {
			continue
		}
		r, damage := d.readRequest(entry.Name())
		path := filepath.Join(d.dir, entry.Name())
		if err := os.RemoveAll(path); err != nil { // the entry may be a directory
			return nil, fmt.Errorf("remove a stop-faults request: %w", err)
		}
		if damage != nil {
			if err := d.refuse(r, fmt.Sprintf("the request %s cannot be read: %v", entry.Name(), damage)); err != nil {
				return nil, err
			}
			continue
		}
		list = append(list, r)
	}
	d.open = append(d.open, list...)
	return list, nil
}

// readRequest reads and validates one request file.
func (d *Desk) readRequest(name string) (Request, error) {
	r := Request{name: name}
	data, err := readSmall(filepath.Join(d.dir, name))
	if err != nil {
		return r, err
	}
	var file requestFile
	if err := decode(data, &file); err != nil {
		return r, err
	}
	if file.Schema != schema {
		return r, fmt.Errorf("the request's schema version is %d, but this harness supports only %d", file.Schema, schema)
	}
	r.Seconds = file.Seconds
	return r, checkSeconds(file.Seconds)
}

// Answer writes the response to a request.
func (d *Desk) Answer(r Request, a Answer) error {
	for i := range d.open {
		if d.open[i] == r {
			d.open = append(d.open[:i], d.open[i+1:]...)
			break
		}
	}
	err := write(d.dir, strings.TrimSuffix(r.name, requestEnd)+answerEnd,
		answerFile{Schema: schema, Quiet: a.Quiet, Until: a.Until, Reason: a.Reason})
	if err != nil {
		return fmt.Errorf("respond to a stop-faults request: %w", err)
	}
	return nil
}

func (d *Desk) refuse(r Request, reason string) error { return d.Answer(r, Answer{Reason: reason}) }

// Close refuses all unanswered requests and releases the lock.
func (d *Desk) Close() error {
	_, err := d.Requests()
	errs := []error{err}
	for len(d.open) > 0 {
		errs = append(errs, d.refuse(d.open[0], "the run has ended"))
	}
	return errors.Join(append(errs, d.lock.Close())...)
}
