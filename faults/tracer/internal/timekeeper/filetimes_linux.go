//go:build amd64 || arm64

package timekeeper

import (
	"encoding/binary"
	"errors"
	"slices"
	"sort"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// This file makes the times of files follow the clock. The kernel stamps a file with the machine's
// time, so a lock or a heartbeat that was just written would look as old as all the skipped time.

// jump is one change of the clock's offset.
type jump struct {
	At     int64 // the machine's wall time
	Offset int64
}

// stampLag is how far the kernel's clock for files can be behind, at the lowest rate of ticks.
const stampLag = 10 * millisecond

// fileTimes converts the machine's time of a file to the run's.
type fileTimes struct {
	jumps []jump
	// shown has the result for each time that was converted, so that a file's time never changes by
	// itself. A time that a program has set is shown as it is.
	shown map[int64]int64
}

// shift returns the run's time for a time of a file. In doubt, the file is the younger one.
func (f *fileTimes) shift(t, now int64) int64 {
	if shown, known := f.shown[t]; known {
		return shown
	}
	jumpsBefore := sort.Search(len(f.jumps), func(i int) bool { return f.jumps[i].At > t+stampLag })
	shown := t
	if jumpsBefore > 0 && t <= now {
		shown += f.jumps[jumpsBefore-1].Offset
	}
	if jumpsBefore > 0 || t+stampLag >= now {
		f.remember(t, shown)
	}
	return shown
}

func (f *fileTimes) remember(t, shown int64) {
	if f.shown == nil {
		f.shown = map[int64]int64{}
	}
	f.shown[t] = shown
}

// timeFields says where a struct has its times. Each is 8 bytes of seconds and at least 4 of ns.
type timeFields struct{ at, count int }

var statTimes, statxTimes = timeFields{at: 72, count: 3}, timeFields{at: 64, count: 4}

// statCall says which arguments of a call name a file, and which one gets the file's status.
type statCall struct {
	directory, path, result int
	times                   timeFields
}

const noArgument = -1

func (c statCall) enter(k *Keeper, th *thread, args Arguments) {
	if len(k.files.jumps) == 0 || c.isOlder(th, args, k.files.jumps[0].At-stampLag) {
		return
	}
	address := args[c.result] + uint64(c.times.at)
	th.atExit = func(result int64) {
		raw := make([]byte, c.times.count*timeSize)
		if result == 0 && th.process.read(address, raw) && k.files.shiftAll(raw, machineTime(unix.CLOCK_REALTIME)) {
			th.process.write(address, raw)
		}
	}
}

// isOlder reports whether the file of a call is missing, or has not changed since a time of the
// machine. That is true of most, and saves the thread a second stop.
func (c statCall) isOlder(th *thread, args Arguments, than int64) bool {
	const longestPath = 256 // a longer one takes the slow way
	var raw [longestPath]byte
	if c.path != noArgument {
		_, _ = unix.Pread(th.process.memory, raw[:], int64(args[c.path])) // it may end at a page's end
	}
	if !slices.Contains(raw[:], 0) {
		return false
	}
	path := cString(raw[:])
	base := "/proc/" + strconv.Itoa(th.tid)
	switch {
	case strings.HasPrefix(path, "/proc/"), strings.HasPrefix(path, "/dev/"): // it may mean the process itself
		return false
	case strings.HasPrefix(path, "/"):
	case c.directory == noArgument || int32(args[c.directory]) == unix.AT_FDCWD:
		path = base + "/cwd/" + path
	default:
		path = strings.TrimSuffix(base+"/fd/"+strconv.Itoa(int(int32(args[c.directory])))+"/"+path, "/")
	}
	var status unix.Statx_t
	flags := unix.AT_STATX_DONT_SYNC
	if raw[0] != 0 { // the call may mean a symbolic link itself
		flags |= unix.AT_SYMLINK_NOFOLLOW
	}
	if err := unix.Statx(unix.AT_FDCWD, path, flags, unix.STATX_TYPE|unix.STATX_CTIME, &status); err != nil {
		return errors.Is(err, unix.ENOENT)
	}
	return status.Mode&unix.S_IFMT != unix.S_IFLNK && status.Ctime.Sec*second+int64(status.Ctime.Nsec) < than
}

// shiftAll converts the times in a part of a struct, and reports whether any has changed.
func (f *fileTimes) shiftAll(raw []byte, now int64) (changed bool) {
	for ; len(raw) > 0; raw = raw[timeSize:] {
		seconds := int64(binary.LittleEndian.Uint64(raw))
		if seconds <= 0 || seconds > 2*longestWait/second {
			continue
		}
		t := seconds*second + int64(binary.LittleEndian.Uint32(raw[8:]))
		if shown := f.shift(t, now); shown != t {
			copy(raw, encodeTime(shown, timespec))
			changed = true
		}
	}
	return changed
}

// setsTimes handles a call that sets the two times to which the given argument points.
func setsTimes(argument int, unit int64) func(*Keeper, *thread, Arguments) {
	return func(k *Keeper, th *thread, args Arguments) {
		for _, address := range []uint64{args[argument], args[argument] + timeSize} {
			if t, given := th.process.readTime(address, unit); given { // UTIME_NOW is no valid time
				k.files.remember(t, t)
			}
		}
	}
}
