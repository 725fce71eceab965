package tracer

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"pestle/faults/tracer/internal/tracee"
	"pestle/faults/tracer/internal/wake"
)

// This file makes a service's calls fail.

// maxDelayed limits the bytes that are held back on one connection. More end the delay.
const maxDelayed = 16 << 20

// pendingWrite is the write before which a thread is stopped.
type pendingWrite struct {
	Event
	fd    int
	parts []unix.RemoteIovec // nil if the data is not in the thread's memory
}

// connection is a socket of the service.
type connection struct {
	inode   uint64
	pid, fd int // one of the descriptors that refer to it
}

// impairment is a fault that lasts on a connection.
type impairment struct {
	connection
	fault Fault

	copied  int    // for Delay, a copy of the descriptor
	delayed []byte // for Delay, what the service has written

	standIn *wake.Socket // the new peer, for Silence and the answers of HTTP
	silence silence
}

// impairments holds the faults of a service that are in force.
type impairments struct {
	impaired map[uint64]*impairment // by inode
	fullFile string                 // the path to which writes fail, or ""
	refusing []string               // the addresses to which connections fail
	tcpLimit time.Duration          // see Restored
}

// impair carries out the order Impair, and tells the harness how that went.
func (s *service) impair(o Order) {
	var count int
	var err error
	th := s.tracer.threads[o.TID]
	switch {
	case !tracee.SetsResults:
		err = errors.New("calls cannot be made to fail on " + runtime.GOARCH)
	case o.TID == 0:
		count, err = s.impairPeers(o)
	case th != nil && th.waiting && th.write != nil:
		count, err = 1, s.impairWrite(th, o)
	}
	if err != nil {
		s.send(Event{Op: Impaired, Data: []byte(err.Error())})
	} else {
		s.send(Event{Op: Impaired, Size: count})
	}
	s.reportRestored()
	s.obey(Order{Verb: Resume, TID: o.TID})
}

func (s *service) impairWrite(th *thread, o Order) (err error) {
	w := th.write
	if o.Fault == FullDisk {
		s.fullFile = w.Target
	} else {
		err = s.impairConnection(connection{inode: w.Conn, pid: th.process.pid, fd: w.fd}, o)
	}
	s.interceptWrite(th, w)
	return err
}

func (s *service) impairPeers(o Order) (count int, err error) {
	if o.Fault == Refuse {
		s.refusing = o.Peers
	}
	for _, c := range s.openConnections() {
		if peer := s.sockets[c.inode]; peer.medium != Outgoing || !slices.Contains(o.Peers, peer.peer) || c.isBroken() {
			continue
		}
		if err := s.impairConnection(c, o); err != nil {
			return count, err
		}
		count++
	}
	return count, nil
}

// openConnections returns the sockets that the service's processes hold.
func (s *service) openConnections() []connection {
	found := map[uint64]connection{}
	for pid, p := range s.tracer.processes {
		if p.service == s {
			addOpenSockets(found, pid)
		}
	}
	return slices.Collect(maps.Values(found))
}

func addOpenSockets(to map[uint64]connection, pid int) {
	paths, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid)) // the pattern is valid
	for _, path := range paths {
		if _, inode := resolve(path); inode != 0 {
			fd, _ := strconv.Atoi(filepath.Base(path)) // the kernel wrote it
			to[inode] = connection{inode: inode, pid: pid, fd: fd}
		}
	}
}

// isOpen reports whether the service still holds the connection's descriptor.
func (c connection) isOpen() bool {
	_, inode := resolve(descriptorPath(c.pid, uint64(c.fd)))
	return inode == c.inode
}

// isBroken reports whether the connection has been reset. A pool can keep such a socket for long, and a
// stand-in would connect it again.
func (c connection) isBroken() bool {
	copied, _ := c.borrow() // the fault itself reports an error
	if copied < 0 {
		return false
	}
	defer func() { _ = unix.Close(copied) }() // the service still has the socket
	_, err := unix.Getpeername(copied)
	return errors.Is(err, unix.ENOTCONN)
}

// borrow returns a copy of the connection's descriptor, or -1 if the service has closed it.
func (c connection) borrow() (copied int, err error) {
	copied, err = tracee.Borrow(c.pid, c.fd)
	if errors.Is(err, unix.EPERM) || errors.Is(err, unix.ENOSYS) {
		return -1, fmt.Errorf("the service's sockets cannot be reached (pidfd_getfd: %w), which needs Linux 5.6", err)
	}
	var status unix.Stat_t
	if err == nil && (unix.Fstat(copied, &status) != nil || status.Ino != c.inode) {
		_ = unix.Close(copied) // the descriptor has been used again for another file
		return -1, nil
	}
	return copied, nil
}

func (c connection) reset() {
	if copied, _ := c.borrow(); copied >= 0 { // an error was reported when the fault began
		reset(copied)
		_ = unix.Close(copied) // the service still has the socket
	}
}

func (s *service) impairConnection(c connection, o Order) (err error) {
	copied, err := c.borrow()
	if copied < 0 {
		return err
	}
	i := &impairment{connection: c, fault: o.Fault, copied: copied}
	if o.Fault == Delay {
		s.impaired[c.inode] = i
		return nil
	}
	defer func() { _ = unix.Close(copied) }() // the service still has the socket
	switch o.Fault {
	case Reset, Refuse:
		reset(copied)
		return nil
	case Silence, Unavailable, TooManyRequests:
		err = s.standInForPeer(i, copied, o)
	}
	if err == nil {
		s.impaired[c.inode] = i
	}
	return err
}

// interceptWrite completes a write that a fault keeps from happening, and reports whether it did.
func (s *service) interceptWrite(th *thread, w *pendingWrite) bool {
	if w.Medium == File && w.Target == s.fullFile {
		tracee.SetResult(th.tid, -int64(unix.ENOSPC))
		return true
	}
	if s.fullFile != "" && w.Medium != File { // a lasting failure would use up all retries at once
		s.fullFile = ""
		s.reportRestored()
	}
	i := s.impaired[w.Conn]
	if i == nil || i.fault != Delay {
		return false
	}
	var data []byte
	if len(i.delayed)+w.Size <= maxDelayed {
		data = gather(th.tid, w.parts, make([]byte, w.Size))
	}
	if len(data) == 0 {
		s.restore(i)
		return false
	}
	i.delayed = append(i.delayed, data...)
	tracee.SetResult(th.tid, int64(len(data)))
	return true
}

// interceptReply replaces what a thread has read with a reset if that is to be lost, and reports whether it did.
func (s *service) interceptReply(th *thread, inode uint64) bool {
	i := s.impaired[inode]
	if i == nil || i.fault != LoseReply {
		return false
	}
	s.restore(i)
	tracee.SetResult(th.tid, -int64(unix.ECONNRESET))
	return true
}

// interceptConnect refuses a connection if the harness has asked for that.
func (s *service) interceptConnect(th *thread, address string) {
	if slices.Contains(s.refusing, address) {
		tracee.SetResult(th.tid, -int64(unix.ECONNREFUSED))
	}
}

// endDueImpairments ends the faults whose connections have been closed, or that TCP would have ended.
func (s *service) endDueImpairments() {
	for _, i := range s.impaired {
		switch {
		case i.standIn == nil && !i.isOpen(), i.standIn != nil && i.standIn.Closed():
			s.restore(i)
		case i.silence.isOver(s.tracer.clock.Now()):
			s.tcpLimit = max(s.tcpLimit, i.silence.limit)
			s.restore(i)
		}
	}
}

// restore ends a fault on a connection. Delayed data is sent, and any other connection is reset.
func (s *service) restore(i *impairment) {
	delete(s.impaired, i.inode)
	switch {
	case i.fault == Delay:
		if sendAll(i.copied, i.delayed) != nil {
			reset(i.copied)
		}
		_ = unix.Close(i.copied) // the kernel sends the rest
	case i.standIn != nil:
		i.standIn.Close()
	default:
		i.reset()
	}
	s.reportRestored()
}

func (s *service) reportRestored() {
	if len(s.impaired) == 0 && s.fullFile == "" && s.refusing == nil {
		s.send(Event{Op: Restored, Size: int(s.tcpLimit / time.Second)})
		s.tcpLimit = 0
	}
}

// restoreAll ends all faults.
func (s *service) restoreAll() {
	s.fullFile = ""
	s.refusing = nil
	s.reportRestored()
	for _, i := range s.impaired {
		s.restore(i)
	}
}
