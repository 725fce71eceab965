//go:build amd64 || arm64

package timekeeper

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// This file lists the connections of one tracer's processes.

// end is one end of a TCP connection.
type end struct {
	Local, Peer    netip.AddrPort
	Sent, Received uint64 // bytes
	Established    bool
	Handshaking    bool   // it has answered a SYN, and the connection is not complete
	QueueFull      bool   // the listener at Local drops new connections, because its program accepts none
	Sending        bool   // one of TCP's own timers, which run in real time, holds back a SYN or data
	OwnClient      bool   // one of Pestle's own processes opened the connection
	Dialer         string // the name of the process that opened the connection, or "" at the other end
}

// network knows which sockets of the network namespace are those of the traced processes.
type network struct {
	diagnostics
	owned    map[uint32]*process // by inode, the process that connected, or nil
	local    []localConnection   // the connections to Unix sockets whose listener is not known yet
	ends     []socket            // those of the latest listing, and the listeners that were full then
	listedAt int64               // the machine's time of that listing; 0 if a socket has been accepted or opened for listening since
	dialed   []dialed            // the sockets that have begun to connect since
}

type dialed struct {
	pid   int
	fd    uint64
	inode uint32
}

type localConnection struct {
	process *process
	fd      int
	path    string
}

func openNetwork() (network, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return network{}, fmt.Errorf("the kernel does not list its sockets: %w", err)
	}
	return network{diagnostics: diagnostics{fd, make([]byte, 64<<10)}, owned: map[uint32]*process{}}, nil
}

func (k *Keeper) enterConnect(th *thread, args Arguments) {
	k.noteAttempt(th.process)
	address := make([]byte, min(uint32(args[2]), unix.SizeofSockaddrAny))
	if len(address) < 3 || !th.process.read(args[1], address) {
		return
	}
	if binary.LittleEndian.Uint16(address) != unix.AF_UNIX {
		k.network.addDialed(th, args[0])
		return
	}
	if path := cString(address[2:]); !isSystemService(path) && k.stopped == "" {
		k.network.local = append(k.network.local, localConnection{th.process, int(int32(args[0])), path})
	}
}

func (n *network) addDialed(th *thread, fd uint64) {
	const mostDialed = 64 // more are cheaper to find in a listing
	inode := socketInode(th.tid, fd)
	n.owned[inode] = th.process
	if len(n.dialed) < mostDialed {
		n.dialed = append(n.dialed, dialed{th.process.pid, fd, inode})
	} else {
		n.listedAt = 0
	}
}

// isSystemService reports whether a Unix socket is that of the machine's log or name service.
func isSystemService(path string) bool {
	return path == "/dev/log" || strings.HasPrefix(path, "/run/systemd/") || strings.HasSuffix(path, "/nscd/socket")
}

func (k *Keeper) enterListen(th *thread, args Arguments) {
	k.network.owned[socketInode(th.tid, args[0])] = nil
	k.network.listedAt = 0
}

func (k *Keeper) enterAccept(th *thread, _ Arguments) {
	th.atExit = func(fd int64) {
		if fd >= 0 {
			k.network.owned[socketInode(th.tid, uint64(fd))] = nil
			k.network.listedAt = 0
		}
	}
}

// AddStandIn records that a socket of the tracer is the peer of one of its processes.
func (k *Keeper) AddStandIn(fd int) {
	k.network.owned[socketInode(unix.Getpid(), uint64(fd))] = nil
	k.network.listedAt = 0
}

// checkLocalPeers stops the skipping if a process is connected to a Unix socket of an untraced one.
// A listener in another container has the process id 0 here, and is taken to have its own tracer.
func (k *Keeper) checkLocalPeers() {
	for _, c := range k.network.local {
		if k.processes[c.process.pid] != c.process {
			continue
		}
		k.borrow(c.process, c.fd, func(socket int) {
			peer, err := unix.GetsockoptUcred(socket, unix.SOL_SOCKET, unix.SO_PEERCRED)
			outside := err == nil && peer.Pid > 0 && k.processes[int(peer.Pid)] == nil && int(peer.Pid) != unix.Getpid()
			if outside && unix.Kill(int(peer.Pid), 0) != unix.ESRCH {
				k.stop(outsidePeer(c.process.name, c.path))
			}
		})
	}
	k.network.local = k.network.local[:0]
}

func outsidePeer(process, address string) string {
	return process + " is connected to " + address + ", which is outside the run"
}

// listEnds returns the ends of the TCP connections that the traced processes hold or will accept.
func (k *Keeper) listEnds() (ends []end) {
	k.checkLocalPeers()
	n := &k.network
	var err error
	if n.needsListing() {
		err = n.findEnds()
	} else {
		n.ends, err = n.refresh(n.ends)
	}
	n.dialed = n.dialed[:0]
	if err != nil {
		k.stop(fmt.Sprintf("the kernel does not list its TCP sockets (%v)", err))
	}
	full := slices.DeleteFunc(slices.Clone(n.ends), func(s socket) bool { return !s.isFull })
	for _, s := range n.ends {
		if s.listens {
			continue
		}
		s.QueueFull = slices.ContainsFunc(full, func(listener socket) bool { return s.arrivedAt(listener.Local) })
		if dialer := n.owned[s.inode]; dialer != nil {
			s.Dialer = dialer.name
			s.OwnClient = dialer.patient
		}
		ends = append(ends, s.end)
	}
	return ends
}

// needsListing reports whether there may be a new connection. A listing of all sockets takes as long
// as the rest of a jump, whereas a few known ones are quick to look up.
func (n *network) needsListing() bool {
	const mostLookups, listEvery = 48, second
	isOpen := func(d dialed) bool { return socketInode(d.pid, d.fd) == d.inode }
	return realNow()-n.listedAt > listEvery || len(n.ends) > mostLookups || slices.ContainsFunc(n.dialed, isOpen)
}

// findEnds sets ends from a listing, and forgets the sockets that have been closed.
func (n *network) findEnds() error {
	sockets, err := n.list()
	n.listedAt = realNow()
	open := make(map[uint32]*process, len(n.owned))
	var listeners []netip.AddrPort
	for _, s := range sockets {
		dialer, owned := n.owned[s.inode]
		if owned && s.inode != 0 {
			open[s.inode] = dialer
			if s.listens {
				listeners = append(listeners, s.Local)
			}
		}
	}
	n.owned = open
	n.ends = slices.DeleteFunc(sockets, func(s socket) bool {
		_, owned := open[s.inode]
		waitsForAccept := s.inode == 0 && slices.ContainsFunc(listeners, s.arrivedAt)
		if s.listens {
			return !owned || !s.isFull
		}
		return !owned && !waitsForAccept && !s.isClosing()
	})
	return err
}
