//go:build amd64 || arm64

package timekeeper

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// stallInOpen returns a thread of this process that has been blocked in an open for a minute, as far as
// its record says. At the end of the test, unblock must let the open return.
func stallInOpen(t *testing.T, path string, unblock func()) *thread {
	tids := make(chan int)
	go func() {
		defer close(tids)
		runtime.LockOSThread()
		tids <- unix.Gettid()
		if file, err := os.Open(path); err == nil {
			file.Close()
		}
	}()
	th := &thread{tid: <-tids, process: &process{pid: os.Getpid()}}
	th.call = openProc("/proc/%d/syscall", unix.O_RDONLY, th.tid)
	t.Cleanup(func() {
		unblock()
		<-tids
		closeProc(th.call)
	})
	for th.inspect().number != unix.SYS_OPENAT || !th.readStatus().isInterruptible() {
		time.Sleep(time.Millisecond)
	}
	th.stall = stall{blocks: th.readStatus().blocks(), since: realNow() - 60*second}
	return th
}

func TestAThreadThatStaysInTheOpenOfAFIFOSleeps(t *testing.T) {
	path := filepath.Join(t.TempDir(), "fifo")
	if err := unix.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	th := stallInOpen(t, path, func() { _ = os.WriteFile(path, nil, 0) })
	if !new(Keeper).sleeps(th) {
		t.Error("it does not sleep after a minute")
	}
	th.stall.blocks--
	if new(Keeper).sleeps(th) {
		t.Error("it sleeps although it has just run")
	}
}

// slowDisk is a file system that finds no file, once its channel has been closed.
type slowDisk struct {
	fuse.RawFileSystem
	answer chan struct{}
}

func (d slowDisk) Lookup(<-chan struct{}, *fuse.InHeader, string, *fuse.EntryOut) fuse.Status {
	<-d.answer
	return fuse.ENOENT
}

func TestAThreadThatWaitsForAFileServerNeverSleeps(t *testing.T) {
	dir := t.TempDir()
	disk := slowDisk{fuse.NewDefaultRawFileSystem(), make(chan struct{})}
	server, err := fuse.NewServer(disk, dir, &fuse.MountOptions{DirectMountStrict: true})
	if err != nil {
		t.Skipf("this user cannot mount a FUSE file system: %v", err)
	}
	go server.Serve()
	t.Cleanup(func() { _ = server.Unmount() })
	th := stallInOpen(t, filepath.Join(dir, "file"), func() { close(disk.answer) })
	function := th.readProcFile("wchan")
	if function == "" || function == "0" {
		t.Skip("this kernel does not say where a thread waits")
	}
	if new(Keeper).sleeps(th) {
		t.Errorf("it sleeps in %s", function)
	}
}

func TestAnUnexplainedStallMustLastLonger(t *testing.T) {
	if isSleep("0", shortestStall) {
		t.Error("a short stall counts as sleep")
	}
	if !isSleep("0", shortestUnexplainedStall) {
		t.Error("a long stall does not count as sleep")
	}
}
