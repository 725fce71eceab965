package tracer

import (
	"bufio"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// This file finds out which file of a broker's data directory a call concerns. A descriptor follows
// its file, whatever has become of the name under which it was opened.

const (
	// deletedMark ends the kernel's path of a file that has lost the name under which it was opened.
	deletedMark = " (deleted)"
	// unlinkedMark ends the reported path of a file that has no name. A path in a trial has no spaces.
	unlinkedMark = "(unlinked)"
)

// dataDirectory names the files in a broker's data directory.
type dataDirectory struct {
	spellings []string          // as the broker was given it, and without symbolic links
	relinked  map[uint64]string // the paths that findLink has found, by inode
	messages  *messageFiles
}

func newDataDirectory(dir string) *dataDirectory {
	d := &dataDirectory{spellings: []string{filepath.Clean(dir)}, relinked: map[uint64]string{}, messages: newMessageFiles(dir)}
	if resolved, err := filepath.EvalSymlinks(dir); err == nil {
		d.spellings = append(d.spellings, resolved)
	}
	return d
}

// relative returns a path relative to the directory, or "" if it is outside.
func (d *dataDirectory) relative(path string) string {
	for _, dir := range d.spellings {
		if path == dir {
			return "."
		}
		if rest, inside := strings.CutPrefix(path, dir+"/"); inside {
			return rest
		}
	}
	return ""
}

// describe returns an event for the file of a descriptor. Its Target is "" if the file is outside.
func (d *dataDirectory) describe(tid int, fd uint64) Event {
	e := Event{Descriptor: int(int32(fd)), Handle: descriptorPath(tid, fd)}
	path, _ := resolve(e.Handle)
	var inode uint64
	var status syscall.Stat_t
	if strings.HasSuffix(path, deletedMark) && syscall.Stat(e.Handle, &status) == nil && status.Nlink > 0 {
		inode = status.Ino
	}
	e.Target = d.nameOf(path, inode)
	return e
}

// describeMapping is like describe for the file that is mapped at an address.
func (d *dataDirectory) describeMapping(tid int, address uint64) Event {
	maps, err := os.Open(fmt.Sprintf("/proc/%d/maps", tid))
	if err != nil { // the thread has been killed
		return Event{}
	}
	defer maps.Close()
	for lines := bufio.NewScanner(maps); lines.Scan(); {
		var from, to, inode uint64
		var unused string
		_, err := fmt.Sscanf(lines.Text(), "%x-%x %s %s %s %d", &from, &to, &unused, &unused, &unused, &inode)
		if _, path, isFile := strings.Cut(lines.Text(), " /"); err == nil && isFile && from <= address && address < to {
			return Event{Target: d.nameOf("/"+path, inode)}
		}
	}
	return Event{}
}

// nameOf returns the present name of a file, given the kernel's path for it. inode is 0 if the file is
// known to have no other name.
func (d *dataDirectory) nameOf(path string, inode uint64) string {
	former, deleted := strings.CutSuffix(path, deletedMark)
	if !deleted {
		return d.relative(path)
	}
	if inode != 0 {
		if link := d.findLink(inode); link != "" {
			return d.relative(link)
		}
	}
	if inside := d.relative(former); inside != "" {
		return inside + unlinkedMark
	}
	return ""
}

// findLink returns a path in the directory that has the inode, or "".
func (d *dataDirectory) findLink(inode uint64) string {
	hasInode := func(path string) bool {
		var status syscall.Stat_t
		return syscall.Lstat(path, &status) == nil && status.Ino == inode
	}
	if hasInode(d.relinked[inode]) {
		return d.relinked[inode]
	}
	delete(d.relinked, inode)
	root := d.spellings[len(d.spellings)-1]
	_ = filepath.WalkDir(root, func(path string, _ fs.DirEntry, _ error) error { // the callback never fails
		if hasInode(path) {
			d.relinked[inode] = path
			return fs.SkipAll
		}
		return nil
	})
	return d.relinked[inode]
}
