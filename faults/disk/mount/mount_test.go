//go:build linux

package mount

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"pestle/faults"
	"pestle/faults/disk"
)

// over mounts the fault-injecting file system on a directory with one durable file, in a
// private mount namespace.
func over(t *testing.T) (*Mount, *disk.Loose, string) {
	t.Helper()
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "a"), bytes.Repeat([]byte("durable "), 1024), 0o600))
	runtime.LockOSThread() // never unlocked: the mount namespace ends with the thread
	err := syscall.Unshare(syscall.CLONE_NEWNS)
	if err == nil {
		err = syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, "")
	}
	d := disk.NewLoose()
	var m *Mount
	if err == nil {
		m, err = Over(dir, d)
	}
	if errors.Is(err, syscall.EPERM) || errors.Is(err, syscall.ENOENT) {
		t.Skipf("mounting a file system requires root and %s: %v", device, err)
	}
	must(t, err)
	t.Cleanup(func() {
		if _, err := m.below.Stat(); err == nil { // the test has not closed it
			must(t, m.Close())
		}
	})
	// Poll once so that the kernel learns that this file system does not support polling.
	// Otherwise Go's poller could deadlock waiting for the FUSE server in this process.
	fd, err := unix.Open(filepath.Join(dir, "a"), unix.O_RDONLY, 0)
	must(t, err)
	_, err = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0)
	must(t, errors.Join(err, unix.Close(fd)))
	return m, d, dir
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// storeInMapping copies text to mapped memory of the file system under test. The kernel does
// the copy, in a system call. A page fault in Go code would deadlock with a garbage
// collection, which waits for that code while it stops the FUSE server in this process.
func storeInMapping(t *testing.T, mapped []byte, text string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "text")
	must(t, os.WriteFile(path, []byte(text), 0o600))
	f, err := os.Open(path)
	must(t, err)
	_, err = f.ReadAt(mapped[:len(text)], 0)
	must(t, errors.Join(err, f.Close()))
}

// A container engine gives a new volume the owner and the mode of the image's directory.
func TestTheRootDirectoryTakesAnOwnerAndAMode(t *testing.T) {
	m, _, dir := over(t)
	must(t, os.Chmod(dir, 0o750))
	must(t, os.Chown(dir, 999, 998))
	for _, path := range []string{dir, m.Real()} {
		var got unix.Stat_t
		must(t, unix.Stat(path, &got))
		if got.Uid != 999 || got.Gid != 998 {
			t.Errorf("%s belongs to %d:%d, want 999:998", path, got.Uid, got.Gid)
		}
		if mode := got.Mode & 0o777; mode != 0o750 {
			t.Errorf("%s has the mode %o, want 750", path, mode)
		}
	}
}

// Without faults, file operations work normally and reach the real files.
func TestFileOperationsWorkWithoutFaults(t *testing.T) {
	_, _, dir := over(t)
	in := func(name string) string { return filepath.Join(dir, name) }
	must(t, os.MkdirAll(in("x/y"), 0o755))
	must(t, os.WriteFile(in("x/y/b"), []byte("hello"), 0o600))
	must(t, os.Link(in("x/y/b"), in("c")))
	must(t, os.Rename(in("x/y/b"), in("x/b")))
	f, err := os.OpenFile(in("x/b"), os.O_RDWR|os.O_APPEND, 0)
	must(t, err)
	must(t, unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB))
	_, err = f.WriteString(" world")
	must(t, err)
	must(t, unix.Fallocate(int(f.Fd()), 0, 0, 8192))
	seen, err := unix.Mmap(int(f.Fd()), 0, 8192, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	must(t, err)
	storeInMapping(t, seen[5:], " there")
	must(t, unix.Msync(seen, unix.MS_SYNC))
	must(t, unix.Munmap(seen))
	must(t, os.Remove(in("x/b"))) // the file is still open and has another hard link
	must(t, f.Truncate(11))
	must(t, errors.Join(f.Sync(), f.Close()))
	if got, err := os.ReadFile(in("c")); string(got) != "hello there" {
		t.Errorf("the file holds %q (%v)", got, err)
	}
	if _, err := os.Stat(in("x/b")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a removed file: %v", err)
	}
	must(t, os.RemoveAll(in("x")))
}

// The kernel does not release every handle of a killed process, so Close must. An open real
// directory would prevent a simulated power loss of the underlying disk.
func TestCloseReleasesDirectories(t *testing.T) {
	var name string
	fd := -1
	t.Cleanup(func() { // runs after the mount's Close
		defer func() { _ = unix.Close(fd) }() // an error is expected: the file system is unmounted
		open, _ := filepath.Glob("/proc/self/fd/*")
		for _, link := range open {
			if to, _ := os.Readlink(link); name != "" && strings.HasPrefix(to, name) {
				t.Errorf("%s is still open", to)
			}
		}
	})
	_, _, dir := over(t)
	name = filepath.Join(dir, "x")
	must(t, os.Mkdir(name, 0o700))
	fd, err := unix.Open(name, unix.O_RDONLY|unix.O_DIRECTORY, 0)
	must(t, err)
}

// TestEachFault checks that a program sees the symptoms of each disk fault, and that
// healing ends them.
func TestEachFault(t *testing.T) {
	m, d, dir := over(t)
	name := filepath.Join(dir, "a")
	f, err := os.OpenFile(name, os.O_RDWR, 0)
	must(t, err)
	defer f.Close()
	before, err := os.ReadFile(name)
	must(t, err)
	write := func(off int64) error { _, err := f.WriteAt(bytes.Repeat([]byte("x"), 4096), off); return err }
	read := func() error { _, err := f.ReadAt(make([]byte, 4096), 0); return err }
	open := func() error {
		again, err := os.Open(name)
		if err != nil {
			return err
		}
		return again.Close()
	}
	parent, err := os.Open(dir)
	must(t, err)
	defer parent.Close()
	anew := func() []byte { // reopen and read the file, as a restarted program would
		got, err := os.ReadFile(name)
		must(t, err)
		return got
	}
	for _, c := range []struct {
		fault faults.Fault
		do    func() error
		fails error
	}{
		{faults.Fault{Kind: faults.DiskFull}, func() error { return write(8192) }, syscall.ENOSPC},
		{faults.Fault{Kind: faults.DiskFull}, func() error { return os.Mkdir(name+"b", 0o700) }, syscall.ENOSPC},
		{faults.Fault{Kind: faults.DiskFull}, func() error { return write(0) }, nil},
		{faults.Fault{Kind: faults.DiskReadError, Rate: 1000}, read, syscall.EIO},
		{faults.Fault{Kind: faults.DiskReadError, Rate: 1000}, func() (err error) {
			for try := 0; err == nil && try < 100; try++ { // a quarter of them fails
				err = open()
			}
			return err
		}, syscall.EIO},
		{faults.Fault{Kind: faults.FsyncError, Count: 1}, parent.Sync, syscall.EIO},
		{faults.Fault{Kind: faults.DiskWriteShort, Count: 1}, func() error { return write(0) }, syscall.EIO},
		{faults.Fault{Kind: faults.DiskWriteShort, Count: 1}, func() error { // a program that ignores the count
			n, err := syscall.Pwrite(int(f.Fd()), bytes.Repeat([]byte("x"), 4096), 0)
			if err != nil || n == 4096 {
				t.Errorf("the short write gave %d, %v", n, err)
			}
			_, err = f.WriteAt([]byte("next record"), int64(n))
			return err
		}, nil},
		{faults.Fault{Kind: faults.FsyncError, Count: 1}, func() error { return errors.Join(write(0), f.Sync()) }, syscall.EIO},
		{faults.Fault{Kind: faults.LostWrite, Rate: 1000}, func() error {
			err := errors.Join(write(0), f.Sync())
			if !bytes.Equal(anew(), before) {
				t.Error("the write has landed")
			}
			return err
		}, nil},
		{faults.Fault{Kind: faults.MisdirectedWrite, Rate: 1000}, func() error {
			err := errors.Join(write(0), f.Sync())
			if got := anew(); bytes.Equal(got, before) || got[0] == 'x' && got[4095] == 'x' {
				t.Error("the write has landed in its place, or nowhere")
			}
			return err
		}, nil},
		{faults.Fault{Kind: faults.BitRot, Count: 1}, func() error {
			if bytes.Equal(anew(), before) {
				t.Error("no bit was flipped")
			}
			return nil
		}, nil},
		{faults.Fault{Kind: faults.DiskSlow, Factor: 200}, func() error {
			began := time.Now()
			err := errors.Join(write(0), f.Sync())
			if took := time.Since(began); took < 100*time.Millisecond {
				t.Errorf("a sync took %v", took)
			}
			return err
		}, nil},
		{faults.Fault{Kind: faults.DiskStuck}, func() error {
			go func() {
				for d.Faults()[0].Bites == 0 {
					time.Sleep(time.Millisecond)
				}
				d.Idle(true) // as when the program is killed
			}()
			return write(0)
		}, nil},
	} {
		t.Logf("%s", c.fault.Kind)
		c.fault.Ref = 1
		must(t, m.Impose(c.fault, 42))
		if err := c.do(); !errors.Is(err, c.fails) {
			t.Errorf("%s: error %v, want %v", c.fault.Kind, err, c.fails)
		}
		bites, err := d.Lift(1)
		must(t, err)
		if hurts := c.fails != nil || c.fault.Kind != faults.DiskFull; hurts != (bites > 0) {
			t.Errorf("%s: the fault took effect %d times", c.fault.Kind, bites)
		}
		d.Idle(false)
		must(t, errors.Join(write(0), f.Sync(), read()))
		if got := anew(); got[0] != 'x' || !bytes.Equal(got[4096:], before[4096:]) {
			t.Errorf("%s: lifted, the file is not as it was written", c.fault.Kind)
		}
		_, err = f.WriteAt(before, 0)
		must(t, errors.Join(err, f.Sync(), f.Truncate(int64(len(before)))))
	}
}

func TestAnAimedFullDiskFailsOnlyTheFilesOfMessages(t *testing.T) {
	m, _, dir := over(t)
	write := func(name, data string) error { return os.WriteFile(filepath.Join(dir, name), []byte(data), 0o600) }
	must(t, write("segment-1.new", "PSTL\x01"))
	must(t, os.Rename(filepath.Join(dir, "segment-1.new"), filepath.Join(dir, "segment-1")))
	must(t, m.Impose(faults.Fault{Ref: 1, Kind: faults.DiskFull, Files: faults.MessageFiles}, 1))
	segment, err := os.OpenFile(filepath.Join(dir, "segment-1"), os.O_RDWR, 0)
	must(t, err)
	defer segment.Close()
	for _, c := range []struct {
		name      string
		got, want error
	}{
		{"a new log", write("server.log", "stored producer-1-7"), nil},
		{"a directory", os.Mkdir(filepath.Join(dir, "d"), 0o755), nil},
		{"the next segment", write("segment-2.new", ""), syscall.ENOSPC},
		{"room in a segment", unix.Fallocate(int(segment.Fd()), 0, 0, 8192), syscall.ENOSPC},
		{"a message in another file", write("snapshot", "PSTL\x01"), syscall.ENOSPC},
	} {
		if !errors.Is(c.got, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, c.got, c.want)
		}
	}
}

func TestEachWriteAndSyncIsARequest(t *testing.T) {
	_, d, dir := over(t)
	f, err := os.Create(filepath.Join(dir, "journal"))
	must(t, err)
	defer f.Close()
	d.Requests.Store(0)
	for range 5 {
		_, err := f.WriteString("message")
		must(t, errors.Join(err, f.Sync()))
	}
	if got := d.Requests.Load(); got != 10 {
		t.Errorf("five writes and five syncs count as %d requests", got)
	}
}
