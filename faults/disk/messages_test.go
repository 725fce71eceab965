package disk

import (
	"errors"
	"reflect"
	"testing"

	"pestle/faults"
)

const message = "PSTL\x01\x0cproducer-1-7"

// filesOfABroker returns a directory with an unsynced log, a segment with a message, and a segment that
// is only allocated.
func filesOfABroker(t *testing.T) (*Dir, map[string]*File) {
	d, files := open(t, t.TempDir()), map[string]*File{}
	for name, data := range map[string]string{"server.log": "stored producer-1-7\n", "segment-1": message, "segment-2": "\x00\x00\x00\x00", "index": ""} {
		f, err := d.Create(name)
		must(t, err)
		_, err = f.WriteAt([]byte(data), 0)
		must(t, err)
		files[name] = f
	}
	return d, files
}

func TestWhichCallsConcernMessages(t *testing.T) {
	write := func(name, data string) func(*Dir, map[string]*File) error {
		return func(_ *Dir, files map[string]*File) error {
			_, err := files[name].WriteAt([]byte(data), 100)
			return err
		}
	}
	sync := func(name string) func(*Dir, map[string]*File) error {
		return func(_ *Dir, files map[string]*File) error { return files[name].Sync() }
	}
	create := func(name string) func(*Dir, map[string]*File) error {
		return func(d *Dir, _ map[string]*File) error {
			_, err := d.Create(name)
			return err
		}
	}
	for _, c := range []struct {
		name string
		kind faults.Kind
		call func(*Dir, map[string]*File) error
		want bool
	}{
		{"a line of the log", faults.DiskWriteShort, write("server.log", "stored producer-1-8\n"), false},
		{"a finish in a segment", faults.DiskWriteShort, write("segment-1", "finished 7"), true},
		{"the first message of a file", faults.DiskWriteShort, write("index", message), true},
		{"the first entry of another file", faults.DiskWriteShort, write("index", "7 0"), false},
		{"the header of a fresh segment", faults.DiskWriteShort, write("segment-2", "header"), false},
		{"the first message of a fresh segment", faults.DiskWriteShort, write("segment-2", message), true},
		{"room for a fresh segment", faults.DiskFull, write("segment-2", "\x00"), true},
		{"a sync of a fresh segment", faults.FsyncError, sync("segment-2"), false},
		{"a growing log", faults.DiskFull, write("server.log", "stored producer-1-8\n"), false},
		{"a growing segment", faults.DiskFull, write("segment-1", message), true},
		{"the creation of a segment", faults.DiskFull, create("segment-3"), true},
		{"the creation of a lock", faults.DiskFull, create("segment-1.lock"), false},
		{"a sync of the log", faults.FsyncError, sync("server.log"), false},
		{"a sync of a segment", faults.FsyncError, sync("segment-1"), true},
	} {
		d, files := filesOfABroker(t)
		must(t, d.Impose(faults.Fault{Ref: 1, Kind: c.kind, Count: 1, Files: faults.MessageFiles}, 1))
		if err := c.call(d, files); (err != nil) != c.want {
			t.Errorf("%s under an aimed fault: got the error %v", c.name, err)
		}

		d, files = filesOfABroker(t)
		must(t, d.Impose(faults.Fault{Ref: 1, Kind: c.kind, Count: 1}, 1))
		if c.call(d, files) == nil {
			t.Errorf("%s succeeds under a fault on all files", c.name)
		}
		if got := d.Faults()[0].MetMessages; got != c.want {
			t.Errorf("%s under a fault on all files: MetMessages is %t", c.name, got)
		}
	}
}

func TestOtherFilesDoNotUseUpAnAimedFault(t *testing.T) {
	d, files := filesOfABroker(t)
	must(t, d.Impose(faults.Fault{Ref: 1, Kind: faults.FsyncError, Count: 1, Files: faults.MessageFiles}, 1))
	must(t, errors.Join(files["server.log"].Sync(), d.Sync()))
	if files["segment-1"].Sync() == nil {
		t.Error("the sync of the segment succeeds")
	}
	if got, want := d.Faults(), []Imposed{{Ref: 1, Kind: faults.FsyncError, Bites: 1, MetMessages: true}}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
