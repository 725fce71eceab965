package fileops

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"pestle/faults/tracer"
	"pestle/internal/durability"
	"pestle/internal/rundir"
	"pestle/systems"
)

// The test binary is also the launcher, and a broker that makes the calls of a script.
func TestMain(m *testing.M) {
	durability.PerformIfChild()
	switch args := append(os.Args[1:], ""); args[0] {
	case "workload":
		command := os.Args[slices.Index(os.Args, "--")+1:]
		fmt.Println(tracer.Run(context.Background(), tracer.Options{Dir: args[3], Instance: args[5], Files: args[7], OnlySyncs: args[8] == "--only-syncs", Args: command}))
		os.Exit(127)
	case "broker":
		runScript(args[1])
	default:
		m.Run()
	}
}

// runScript makes the calls of a script, and prints the number of bytes of each write and each error.
func runScript(script string) {
	var f scriptFile
	for line := range strings.SplitSeq(script, "; ") {
		words := append(strings.Fields(line), "", "")
		written, err := f.call(words[0], words[1], words[2])
		var errno unix.Errno
		if errors.As(err, &errno) {
			fmt.Println(unix.ErrnoName(errno))
		} else if written > 0 {
			fmt.Println(written)
		}
	}
}

// scriptFile is the file that a script has opened last.
type scriptFile struct {
	fd     int
	vector []unix.Iovec // of the latest writev
}

var openFlags = map[string]int{
	"open": unix.O_RDONLY, "create": unix.O_RDWR | unix.O_CREAT, "replace": unix.O_RDWR | unix.O_CREAT | unix.O_TRUNC,
	"append": unix.O_WRONLY | unix.O_APPEND, "dsync": unix.O_WRONLY | unix.O_DSYNC,
}

func (f *scriptFile) call(name, first, second string) (written int, err error) {
	switch name {
	case "write":
		return unix.Write(f.fd, []byte(first))
	case "pwrite":
		return unix.Pwrite(f.fd, []byte(first), int64(must(strconv.Atoi(second))))
	case "writev":
		return f.writeVector(first)
	case "durably":
		return unix.Pwritev2(f.fd, [][]byte{[]byte(first)}, -1, unix.RWF_DSYNC)
	case "copy":
		return unix.CopyFileRange(must(unix.Open(first, unix.O_RDONLY, 0)), nil, f.fd, nil, 1<<20, 0)
	case "sendfile":
		return unix.Sendfile(f.fd, must(unix.Open(first, unix.O_RDONLY, 0)), nil, 1<<20)
	case "msync":
		err = unix.Msync(must(unix.Mmap(f.fd, 0, 1, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)), unix.MS_SYNC)
	case "writeback":
		err = unix.SyncFileRange(f.fd, 0, 0, unix.SYNC_FILE_RANGE_WRITE_AND_WAIT)
	case "hint":
		err = unix.SyncFileRange(f.fd, 0, 0, unix.SYNC_FILE_RANGE_WRITE)
	case "grow":
		err = unix.Ftruncate(f.fd, 16)
	case "syncfs":
		err = unix.Syncfs(f.fd)
	case "symlink":
		err = unix.Symlink(first, second)
	case "openat2":
		f.fd, err = unix.Openat2(unix.AT_FDCWD, first, &unix.OpenHow{Flags: unix.O_RDWR | unix.O_CREAT, Mode: 0o644})
	case "tmpfile":
		f.fd = must(unix.Open(".", unix.O_RDWR|unix.O_TMPFILE, 0o644))
		err = unix.Linkat(unix.AT_FDCWD, fmt.Sprint("/proc/self/fd/", f.fd), unix.AT_FDCWD, first, unix.AT_SYMLINK_FOLLOW)
	case "read":
		_, err = unix.Read(f.fd, make([]byte, 1))
	case "list":
		_, err = unix.Getdents(f.fd, make([]byte, 1024))
	case "map":
		_, err = unix.Mmap(f.fd, 0, 1, unix.PROT_READ, map[string]int{"shared": unix.MAP_SHARED, "private": unix.MAP_PRIVATE}[first])
	case "fsync":
		err = unix.Fsync(f.fd)
	case "fdatasync":
		err = unix.Fdatasync(f.fd)
	case "fallocate":
		err = unix.Fallocate(f.fd, 0, 0, 16)
	case "ftruncate":
		err = unix.Ftruncate(f.fd, 1)
	case "truncate":
		err = unix.Truncate(first, 1)
	case "mkdir":
		err = unix.Mkdir(first, 0o755)
	case "mkdirat":
		err = unix.Mkdirat(f.fd, first, 0o755)
	case "link":
		err = unix.Link(first, second)
	case "rename":
		err = unix.Rename(first, second)
	case "unlink":
		err = unix.Unlink(first)
	case "rmdir":
		err = unix.Rmdir(first)
	default:
		f.fd, err = unix.Open(first, openFlags[name], 0o644)
	}
	return 0, err
}

// writeVector writes parts that commas separate. Without any, it uses the previous vector again.
func (f *scriptFile) writeVector(parts string) (int, error) {
	for part := range strings.FieldsFuncSeq(parts, func(c rune) bool { return c == ',' }) {
		entry := unix.Iovec{Base: unsafe.StringData(part)}
		entry.SetLen(len(part))
		f.vector = append(f.vector, entry)
	}
	written, _, errno := unix.Syscall(unix.SYS_WRITEV, uintptr(f.fd), uintptr(unsafe.Pointer(&f.vector[0])), uintptr(len(f.vector)))
	if errno != 0 {
		return 0, errno
	}
	return int(written), nil
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// broker is a script under a tracer. Its data directory begins with the file "old", which holds 0123.
type broker struct {
	runDir, data string
	onlySyncs    bool
	gate         *Gate // sets the calls that are reported; nil for all

	mu      sync.Mutex
	process *os.Process
}

func newBroker(t *testing.T) *broker {
	b := &broker{runDir: t.TempDir()}
	b.data = rundir.Data(b.runDir, "broker-1")
	must(0, os.MkdirAll(b.data, 0o755))
	must(0, os.MkdirAll(socketDir(b.runDir), 0o755))
	must(0, os.WriteFile(filepath.Join(b.data, "old"), []byte("0123"), 0o644))
	return b
}

// run returns what the script has printed.
func (b *broker) run(t *testing.T, script string, decide func(Call) Answer) string {
	return b.runCommand(t, []string{must(os.Executable()), "broker", script}, decide)
}

func (b *broker) runCommand(t *testing.T, command []string, decide func(Call) Answer) string {
	w := must(Listen(b.runDir, decide))
	if b.gate != nil {
		w.Follow(b.gate.Interest())
	}
	self := must(os.Executable())
	trace := Traced
	if b.onlySyncs {
		trace = TracedSyncs
	}
	args := trace(systems.Command{Args: command}, self, b.runDir, "broker-1").Args
	var output strings.Builder
	cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
	cmd.Dir = b.data
	cmd.Env = append(os.Environ(), "GORACE=atexit_sleep_ms=0")
	cmd.Stdout = &output
	b.mu.Lock()
	must(0, cmd.Start())
	b.process = cmd.Process
	b.mu.Unlock()
	if err := cmd.Wait(); err != nil {
		output.WriteString(err.Error())
	}
	must(0, w.Close())
	if err := w.Untraced(); err != nil {
		t.Skip(err)
	}
	return strings.Join(strings.Fields(output.String()), " ")
}

func (b *broker) kill() {
	b.mu.Lock()
	defer b.mu.Unlock()
	must(0, b.process.Kill())
}

// files returns NAME=CONTENT for each entry of the data directory.
func (b *broker) files() string {
	var list []string
	for _, entry := range must(os.ReadDir(b.data)) {
		content, _ := os.ReadFile(filepath.Join(b.data, entry.Name())) // a directory has none
		list = append(list, entry.Name()+"="+string(content))
	}
	return strings.Join(list, " ")
}
