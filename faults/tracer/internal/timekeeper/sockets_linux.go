//go:build amd64 || arm64

package timekeeper

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"unsafe"

	"golang.org/x/sys/unix"
)

// This file asks the kernel about TCP sockets.

// socket is a TCP socket of the network namespace.
type socket struct {
	end
	inode   uint32 // 0 before it is accepted, and after it is closed
	listens bool
	isFull  bool // it listens, and has no room for another connection that waits to be accepted
	family  byte
	id      [idSize]byte // the kernel's struct inet_diag_sockid
}

// isClosing reports whether the socket has been closed, by whichever process, and still sends its last data.
func (s socket) isClosing() bool { return s.inode == 0 && !s.Established }

func (s socket) arrivedAt(listener netip.AddrPort) bool {
	return listener.Port() == s.Local.Port() && (listener.Addr().IsUnspecified() || listener.Addr() == s.Local.Addr())
}

// The layout of the kernel's struct inet_diag_req and struct inet_diag_msg. This old form of the
// request lists IPv4 and IPv6 in one pass over the kernel's table, which is most of its cost.
const (
	listTCPSockets                  = 18 // TCPDIAG_GETSOCK
	requestSize, extensionsAt       = 60, 3
	statesAt                        = 52
	answerSize, portsAt, addressAt  = 72, 4, 8
	idSize                          = 48
	queuedAt, backlogAt, inodeAt    = 56, 60, 68
	infoAttribute                   = 2 // INET_DIAG_INFO
	established, synSent, listening = 1, 2, 10
	synReceived, timeWait, closed   = 3, 6, 7
)

// diagnostics is a netlink socket that describes TCP sockets.
type diagnostics struct {
	fd     int
	buffer []byte
}

// appendRequest appends a request for the socket with an id or, with the flag NLM_F_DUMP, for all.
func appendRequest(to []byte, flags uint16, family byte, id []byte) []byte {
	const wantedStates = (1<<12 - 1) &^ (1<<timeWait | 1<<closed)
	var message [unix.NLMSG_HDRLEN + requestSize]byte
	binary.LittleEndian.PutUint32(message[:], uint32(len(message)))
	binary.LittleEndian.PutUint16(message[4:], listTCPSockets)
	binary.LittleEndian.PutUint16(message[6:], unix.NLM_F_REQUEST|flags)
	request := message[unix.NLMSG_HDRLEN:]
	request[0] = family
	request[extensionsAt] = 1 << (infoAttribute - 1)
	copy(request[portsAt:], id)
	binary.LittleEndian.PutUint32(request[statesAt:], wantedStates)
	return append(to, message[:]...)
}

// list returns all TCP sockets of the network namespace.
func (d diagnostics) list() (sockets []socket, err error) {
	_, err = unix.Write(d.fd, appendRequest(nil, unix.NLM_F_DUMP, 0, nil))
	for done := false; err == nil && !done; {
		sockets, done, err = d.receive(sockets)
	}
	return sockets, err
}

// refresh returns the present state of those of the sockets that still exist.
func (d diagnostics) refresh(known []socket) (sockets []socket, err error) {
	if len(known) == 0 {
		return nil, nil
	}
	var requests []byte
	for _, s := range known {
		requests = appendRequest(requests, 0, s.family, s.id[:])
	}
	_, err = unix.Write(d.fd, requests)
	for i := 0; i < len(known) && err == nil; i++ {
		sockets, _, err = d.receive(sockets)
		if errors.Is(err, unix.ENOENT) || errors.Is(err, unix.ESTALE) {
			err = nil
		}
	}
	return sockets, err
}

// receive appends the sockets of one datagram, and reports whether it ends a listing.
func (d diagnostics) receive(sockets []socket) (_ []socket, done bool, err error) {
	size, err := unix.Read(d.fd, d.buffer)
	for rest := d.buffer[:max(size, 0)]; len(rest) >= unix.NLMSG_HDRLEN; {
		length := int(binary.LittleEndian.Uint32(rest))
		body := rest[unix.NLMSG_HDRLEN:length]
		if kind := binary.LittleEndian.Uint16(rest[4:]); kind == unix.NLMSG_DONE || kind == unix.NLMSG_ERROR {
			return sockets, true, netlinkError(body)
		}
		sockets = append(sockets, decodeSocket(body))
		rest = rest[min(align(length), len(rest)):]
	}
	return sockets, false, err
}

func netlinkError(body []byte) error {
	if code := int32(binary.LittleEndian.Uint32(body)); code < 0 {
		return unix.Errno(-code)
	}
	return nil
}

func align(length int) int { return (length + unix.NLMSG_ALIGNTO - 1) &^ (unix.NLMSG_ALIGNTO - 1) }

func decodeSocket(answer []byte) socket {
	address := func(side int) netip.AddrPort {
		raw := answer[addressAt+16*side:]
		host := netip.AddrFrom16([16]byte(raw)).Unmap()
		if answer[0] == unix.AF_INET {
			host = netip.AddrFrom4([4]byte(raw))
		}
		return netip.AddrPortFrom(host, binary.BigEndian.Uint16(answer[portsAt+2*side:]))
	}
	var info unix.TCPInfo
	for rest := answer[answerSize:]; len(rest) >= unix.SizeofRtAttr; {
		length := int(binary.LittleEndian.Uint16(rest))
		if binary.LittleEndian.Uint16(rest[2:]) == infoAttribute {
			copy(unsafe.Slice((*byte)(unsafe.Pointer(&info)), unsafe.Sizeof(info)), rest[unix.SizeofRtAttr:length])
		}
		rest = rest[min(align(length), len(rest)):]
	}
	state := answer[1]
	// Data that waits for room at a receiver that does not read is not on its way.
	hasRoom := info.Snd_wnd >= min(info.Notsent_bytes, info.Snd_mss)
	s := socket{
		family: answer[0], id: [idSize]byte(answer[portsAt:]),
		inode: binary.LittleEndian.Uint32(answer[inodeAt:]), listens: state == listening,
		end: end{
			Local: address(0), Peer: address(1), Established: state == established, Handshaking: state == synReceived,
			Sent: info.Bytes_sent - info.Bytes_retrans, Received: info.Bytes_received,
			Sending: state == synSent || info.Notsent_bytes > 0 && (hasRoom || info.Unacked > 0),
		},
	}
	s.Sending = s.Sending && !s.isClosing()
	s.isFull = s.listens && binary.LittleEndian.Uint32(answer[queuedAt:]) > binary.LittleEndian.Uint32(answer[backlogAt:])
	return s
}
