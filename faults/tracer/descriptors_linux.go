package tracer

import (
	"encoding/binary"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// sweepEvery is the number of new connections after which the closed ones are forgotten.
const sweepEvery = 4096

// socket is a connection. Its zero value is one that is not reported.
type socket struct {
	medium Medium
	peer   string
}

// descriptors tells what the service's file descriptors refer to. It learns about sockets from
// connect and accept, because containers do not allow a process to query another's sockets.
type descriptors struct {
	logs    [2]string         // what standard output and standard error refer to
	sockets map[uint64]socket // by inode, which stays the same when a descriptor is copied or passed on
	added   int
}

func newDescriptors(root int) descriptors {
	stdout, _ := os.Readlink(descriptorPath(root, 1)) // without /proc, the service is not traced
	stderr, _ := os.Readlink(descriptorPath(root, 2))
	return descriptors{logs: [2]string{stdout, stderr}, sockets: map[uint64]socket{}}
}

func descriptorPath(tid int, fd uint64) string { return fmt.Sprintf("/proc/%d/fd/%d", tid, int32(fd)) }

// resolve returns the target of a descriptor's link, or "", and its inode if it is a socket.
func resolve(path string) (target string, inode uint64) {
	target, _ = os.Readlink(path)
	if number, ok := strings.CutPrefix(target, "socket:["); ok {
		inode, _ = strconv.ParseUint(strings.TrimSuffix(number, "]"), 10, 64) // the kernel wrote it
	}
	return target, inode
}

// describe returns an event for a descriptor. Its Medium is 0 if the descriptor is not reported.
func (d *descriptors) describe(tid int, fd uint64) Event {
	target, inode := resolve(descriptorPath(tid, fd))
	switch s, known := d.sockets[inode]; {
	case known:
		return Event{Medium: s.medium, Target: s.peer, Conn: inode}
	case inode != 0 || strings.HasPrefix(target, "pipe:"):
		return Event{Medium: Pipe}
	case d.isStored(target):
		return Event{Medium: File, Target: target}
	}
	return Event{}
}

// isStored reports whether a path names a file that outlives the service and is not its output.
func (d *descriptors) isStored(path string) bool {
	under := func(dir string) bool { return strings.HasPrefix(path, dir) }
	special := under("/proc/") || under("/sys/") || under("/dev/") && !under("/dev/shm/")
	return under("/") && !special && !slices.Contains(d.logs[:], path) &&
		!strings.HasSuffix(path, " (deleted)") && !strings.Contains(path, "/__pycache__/")
}

func (d *descriptors) addSocket(tid int, fd uint64, s socket, living map[int]*process) {
	if d.added++; d.added%sweepEvery == 0 {
		open := map[uint64]connection{}
		for pid := range living {
			addOpenSockets(open, pid)
		}
		maps.DeleteFunc(d.sockets, func(inode uint64, _ socket) bool { return open[inode].inode == 0 })
	}
	if _, inode := resolve(descriptorPath(tid, fd)); inode != 0 {
		d.sockets[inode] = s
	}
}

// isPeer reports whether an address is more than the system's log or name service.
func isPeer(address string) bool {
	return address != "" && address != "/dev/log" && !strings.HasPrefix(address, "/run/systemd/") && !strings.HasSuffix(address, "/nscd/socket")
}

func isUDP(tid int, fd uint64) bool {
	var name [32]byte
	_, err := unix.Getxattr(descriptorPath(tid, fd), "system.sockprotoname", name[:])
	return err == nil && string(name[:3]) == "UDP"
}

// parseAddress returns a struct sockaddr as host:port or a path, or "" for another family.
func parseAddress(raw []byte) string {
	if len(raw) < 3 {
		return ""
	}
	var host netip.Addr
	switch family := binary.NativeEndian.Uint16(raw); {
	case family == unix.AF_UNIX && raw[2] == 0:
		return "@" + unix.ByteSliceToString(raw[3:])
	case family == unix.AF_UNIX:
		return unix.ByteSliceToString(raw[2:])
	case family == unix.AF_INET && len(raw) >= 8:
		host = netip.AddrFrom4([4]byte(raw[4:]))
	case family == unix.AF_INET6 && len(raw) >= 24:
		host = netip.AddrFrom16([16]byte(raw[8:])).Unmap()
	default:
		return ""
	}
	return netip.AddrPortFrom(host, binary.BigEndian.Uint16(raw[2:])).String()
}
