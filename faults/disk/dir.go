package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"pestle/faults"
	"pestle/faults/control"
)

// hiddenName is the subdirectory that holds the log of unsynced changes and a hard link to
// every file.
const hiddenName = ".chaos"

// Options configures a Dir when it is opened.
type Options struct {
	// Lying makes every sync succeed immediately without making anything durable. The
	// checks must catch a broker that acknowledges messages on such a disk.
	Lying bool

	// Slow makes each sync take at least 20 ms, as on a spinning disk, so that a power loss
	// finds more unsynced data.
	Slow bool

	// Felt, if not nil, is called with a fault's number when the fault first takes effect
	// in this process.
	Felt func(ref int)

	// MetMessages is like Felt, for the first failed call on a file that holds messages. If that is
	// the fault's first effect, it is called before Felt.
	MetMessages func(ref int)
}

// spinningSyncTime is the minimum duration of a sync with Options.Slow.
const spinningSyncTime = 20 * time.Millisecond

// Dir is a flat data directory with fault injection. It is safe for concurrent use. After
// PowerLoss, every method that accesses the disk blocks forever.
type Dir struct {
	Disk
	path   string
	ledger ledger
}

// Open opens an existing directory, which no other process may be using. Data that an
// earlier process left unsynced or damaged stays unsynced or damaged.
func Open(path string, o Options) (*Dir, error) {
	d := &Dir{path: path}
	d.Disk = Disk{options: o, store: d, unit: sectorSize, faults: map[faults.Kind]*fault{}, changed: make(chan struct{})}
	if err := os.MkdirAll(d.hidden(""), 0o755); err != nil {
		return nil, fmt.Errorf("create a directory for the fault-injecting file system: %w; the data directory must exist and be writable", err)
	}
	over, err := control.ToMend(path)
	if err != nil {
		return nil, err
	}
	var before bool
	if d.m, before, err = readLedger(d.hidden("ledger")); err != nil {
		return nil, err
	}
	if d.m.Losing {
		if err := d.rollBack(); err != nil {
			return nil, err
		}
	}
	d.ledger.path = d.hidden("ledger")
	if err := d.ledger.rewrite(d.m); err != nil {
		return nil, err
	}
	if err := d.reconcile(before); err != nil {
		return nil, err
	}
	if err := d.healEnded(over); err != nil {
		return nil, err
	}
	return d, nil
}

// healEnded repairs the damage of faults that ended while no process had the directory
// open.
func (d *Dir) healEnded(over []int) error {
	for _, ref := range over {
		if _, err := d.Lift(ref); err != nil {
			return err
		}
	}
	return control.Mended(d.path)
}

func (d *Dir) name(name string) string { return filepath.Join(d.path, name) }

func (d *Dir) hidden(name string) string { return filepath.Join(d.path, hiddenName, name) }

// link returns the path of the file's hard link in the hidden directory.
func (d *Dir) link(file uint64) string { return d.hidden(strconv.FormatUint(file, 10)) }

// note appends r to the log of unsynced changes and applies it to the in-memory model of
// the disk.
func (d *Dir) note(r record) error {
	if err := d.ledger.append(&r); err != nil {
		return err
	}
	before := slices.Collect(maps.Keys(d.m.Files))
	d.m.apply(&r)
	for _, file := range before {
		if d.m.Files[file] == nil {
			delete(d.contents, file)
			if err := os.Remove(d.link(file)); err != nil {
				return fmt.Errorf("delete the saved copy of a removed file: %w", err)
			}
		}
	}
	if d.ledger.size > d.ledger.compactAt {
		return d.ledger.rewrite(d.m)
	}
	return nil
}

// place gives the file with the given ID a name in the directory, as a hard link. It
// replaces any file that has that name.
func (d *Dir) place(file uint64, name string) error {
	// Link and then rename, so that a kill never leaves the name missing.
	next := d.hidden("next")
	if err := os.Remove(next); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.Link(d.link(file), next); err != nil {
		return err
	}
	return os.Rename(next, d.name(name))
}

// List returns the sorted names of the directory's entries.
func (d *Dir) List() ([]string, error) {
	d.begin()
	defer d.mu.Unlock()
	return d.list()
}

func (d *Dir) list() ([]string, error) {
	entries, err := os.ReadDir(d.path)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, e := range entries {
		if e.Name() != hiddenName {
			names = append(names, e.Name())
		}
	}
	return names, nil
}

// Create creates an empty file, replacing any file of that name. It fails on a full disk.
func (d *Dir) Create(name string) (*File, error) {
	began := d.begin()
	f, err := d.create(name)
	d.end(began, createTime)
	return f, err
}

func (d *Dir) create(name string) (*File, error) {
	if d.shouldFail(faults.DiskFull, d.newFile(d.name(name))) {
		return nil, &fs.PathError{Op: "create", Path: d.name(name), Err: syscall.ENOSPC}
	}
	if _, err := d.adopt(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	file := d.m.LastID + 1
	f, err := os.OpenFile(d.link(file), os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o644)
	if err != nil {
		return nil, err
	}
	if err = d.place(file, name); err == nil {
		err = d.note(record{Enter: []entry{{name, file}}})
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	d.follow(file, d.name(name))
	return &File{disk: &d.Disk, id: file, name: d.name(name), file: f}, nil
}

// Open opens a file that exists for reading and writing.
func (d *Dir) Open(name string) (*File, error) {
	d.begin()
	defer d.mu.Unlock()
	file, err := d.adopt(name)
	if err != nil {
		return nil, err
	}
	f, err := os.OpenFile(d.name(name), os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	d.follow(file, d.name(name))
	return &File{disk: &d.Disk, id: file, name: d.name(name), file: f}, nil
}

// Rename renames a file, replacing any file that has the new name.
func (d *Dir) Rename(from, to string) error {
	began := d.begin()
	defer d.end(began, removeTime)
	file, err := d.adopt(from)
	if err != nil {
		return err
	}
	if _, err := d.adopt(to); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.Rename(d.name(from), d.name(to)); err != nil || from == to {
		return err
	}
	return d.note(record{Enter: []entry{{from, 0}, {to, file}}})
}

// Remove deletes a file.
func (d *Dir) Remove(name string) error {
	began := d.begin()
	defer d.end(began, removeTime)
	if _, err := d.adopt(name); err != nil {
		return err
	}
	if err := os.Remove(d.name(name)); err != nil {
		return err
	}
	return d.note(record{Enter: []entry{{name, 0}}})
}

// Sync makes earlier creations, renames and removals durable. With Options.Lying it
// succeeds without doing so.
func (d *Dir) Sync() error {
	began := d.begin()
	upto := d.m.Seq
	if d.options.Lying {
		d.mu.Unlock()
		return nil
	}
	d.mu.Unlock()
	err := syncDir(d.path)
	d.delayIfSlow(began, removeTime)
	d.lock()
	defer d.mu.Unlock()
	if err != nil || upto == 0 {
		return err
	}
	return d.note(record{Entered: upto})
}

func syncDir(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// adopt returns the ID of the named file. If the file is not tracked yet, adopt starts
// tracking it and treats its content as durable.
func (d *Dir) adopt(name string) (uint64, error) {
	if file, known := d.m.Names[name]; known {
		return file, nil
	}
	info, err := os.Lstat(d.name(name))
	if err != nil {
		return 0, err
	}
	if !info.Mode().IsRegular() {
		return 0, fmt.Errorf("%s is not a file", d.name(name))
	}
	file := d.m.LastID + 1
	if err := os.Link(d.name(name), d.link(file)); err != nil {
		return 0, fmt.Errorf("create a hard link to a file: %w; the fault-injecting file system needs hard links", err)
	}
	return file, d.note(record{Adopt: &adopted{Name: name, File: file, Size: info.Size()}})
}

// Minimum durations of disk operations, equal to the averages in the simulation. A
// slow-disk fault multiplies them.
const (
	createTime = 6 * time.Millisecond
	writeTime  = 10 * time.Microsecond
	syncTime   = 500 * time.Microsecond
	removeTime = 600 * time.Microsecond
	readTime   = 100 * time.Microsecond
)
