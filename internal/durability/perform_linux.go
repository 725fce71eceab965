package durability

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"
)

// This file carries out a case with plain system calls.

// childWord is the first argument of a test program that only carries out a case.
const childWord = "perform-durability-case"

// Commands returns the command lines that carry out the case in a directory, to be run one after the
// other. There is one for each life of the process. The test's TestMain must call PerformIfChild.
func (c Case) Commands(dir string) (commands [][]string) {
	for life := range c.lives() {
		commands = append(commands, []string{os.Args[0], childWord, dir, c.Name, strconv.Itoa(life)})
	}
	return commands
}

// Run runs the Commands. They start in the mount namespace of the calling thread.
func (c Case) Run(t *testing.T, dir string) {
	t.Helper()
	for _, command := range c.Commands(dir) {
		if out, err := exec.Command(command[0], command[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
}

// PerformIfChild returns at once, unless this process was started by one of the Commands. It then
// carries out its steps and exits.
func PerformIfChild() {
	if len(os.Args) != 5 || os.Args[1] != childWord {
		return
	}
	cases := Cases()
	c := cases[slices.IndexFunc(cases, func(c Case) bool { return c.Name == os.Args[3] })]
	life, err := strconv.Atoi(os.Args[4])
	if err == nil {
		err = Perform(os.Args[2], c.lives()[life])
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// lives splits the steps at each Kill.
func (c Case) lives() [][]Step {
	lives := [][]Step{nil}
	for _, s := range c.Steps {
		if s.Call == Kill {
			lives = append(lives, nil)
		} else {
			lives[len(lives)-1] = append(lives[len(lives)-1], s)
		}
	}
	return lives
}

// Perform carries out steps other than Kill in a directory. It leaves its files open and mapped, as a
// killed process does, so call it in a child process.
func Perform(dir string, steps []Step) error {
	p := performer{dir: dir, open: map[string]int{}}
	for i, s := range steps {
		if err := p.perform(s); err != nil {
			return fmt.Errorf("step %d: %w", i+1, err)
		}
	}
	return nil
}

type performer struct {
	dir     string
	open    map[string]int // descriptors, by the name that they were opened with; "" is the directory
	mapping []byte
}

func (p *performer) perform(s Step) error {
	switch s.Call {
	case Rename:
		return unix.Rename(filepath.Join(p.dir, s.File), filepath.Join(p.dir, s.To))
	case Unlink:
		return unix.Unlink(filepath.Join(p.dir, s.File))
	case Msync:
		return unix.Msync(p.mapping, unix.MS_SYNC)
	}
	fd, err := p.descriptorFor(s)
	if err != nil {
		return err
	}
	return p.performOn(fd, s)
}

// descriptorFor opens a file at its first use, with the flags that this use needs.
func (p *performer) descriptorFor(s Step) (fd int, err error) {
	if fd, isOpen := p.open[s.File]; isOpen {
		return fd, nil
	}
	flags := unix.O_RDWR | map[Call]int{Create: unix.O_CREAT | unix.O_EXCL, WriteDSync: unix.O_DSYNC, WriteDirect: unix.O_DIRECT}[s.Call]
	if s.File == "" {
		flags = unix.O_RDONLY | unix.O_DIRECTORY
	}
	p.open[s.File], err = unix.Open(filepath.Join(p.dir, s.File), flags, 0o644)
	return p.open[s.File], err
}

func (p *performer) performOn(fd int, s Step) (err error) {
	const readWrite = unix.PROT_READ | unix.PROT_WRITE
	switch s.Call {
	case Write, WriteDSync, WriteDirect:
		aligned, err := unix.Mmap(-1, 0, len(s.Data), readWrite, unix.MAP_PRIVATE|unix.MAP_ANON)
		if err != nil {
			return err
		}
		copy(aligned, s.Data)
		_, err = unix.Pwrite(fd, aligned, s.Offset)
		return err
	case WriteRWFDSync:
		_, err = unix.Pwritev2(fd, [][]byte{s.Data}, s.Offset, unix.RWF_DSYNC)
	case Store:
		p.mapping, err = unix.Mmap(fd, s.Offset, len(s.Data), readWrite, unix.MAP_SHARED)
		copy(p.mapping, s.Data)
	case Fsync, SyncDirectory:
		return unix.Fsync(fd)
	case Fdatasync:
		return unix.Fdatasync(fd)
	case FailedFsync:
		if unix.Fsync(fd) == nil {
			return errors.New("the fsync should have failed")
		}
	case SyncRange:
		return unix.SyncFileRange(fd, 0, 0, unix.SYNC_FILE_RANGE_WAIT_BEFORE|unix.SYNC_FILE_RANGE_WRITE|unix.SYNC_FILE_RANGE_WAIT_AFTER)
	case SyncFileSystem:
		return unix.Syncfs(fd)
	case Truncate:
		return unix.Ftruncate(fd, s.Offset)
	case Close:
		delete(p.open, s.File)
		return unix.Close(fd)
	}
	return err
}
