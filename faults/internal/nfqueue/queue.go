//go:build linux

package nfqueue

import (
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

const (
	maxHeld       = 65535    // maximum number of packets in the kernel's queue
	maxMessage    = 1 << 17  // read buffer size in bytes; fits one packet with its attributes
	receiveBuffer = 16 << 20 // requested size of the socket's receive buffer, in bytes
	sendBuffer    = 4 << 20
	configTimeout = 2 // seconds to wait for the response to a config message
)

// Queue is a netfilter queue in the current network namespace. It stays bound until Close
// is called or the process exits. It is not safe for concurrent use.
type Queue struct {
	fd     int
	number uint16
	in     []byte
	out    []byte
}

// Open binds the queue with the given number. From then on, packets sent to it wait for a
// verdict. Open fails with EPERM if CAP_NET_ADMIN is missing or another process has bound
// the queue, and with EPROTONOSUPPORT if the kernel lacks support.
func Open(number uint16) (*Queue, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_NETFILTER)
	if err != nil {
		return nil, fmt.Errorf("open a netfilter netlink socket: %w", err)
	}
	q := &Queue{fd: fd, number: number, in: make([]byte, maxMessage)}
	if err := q.bind(); err != nil {
		return nil, errors.Join(fmt.Errorf("bind netfilter queue %d: %w", number, err), unix.Close(fd))
	}
	return q, nil
}

func (q *Queue) bind() error {
	if err := unix.Bind(q.fd, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return err
	}
	// Best effort: enlarging the buffers requires CAP_NET_ADMIN in the initial namespace.
	_ = unix.SetsockoptInt(q.fd, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, receiveBuffer)
	_ = unix.SetsockoptInt(q.fd, unix.SOL_SOCKET, unix.SO_SNDBUFFORCE, sendBuffer)
	// Treat a full buffer as ordinary packet loss, not as an error.
	if err := unix.SetsockoptInt(q.fd, unix.SOL_NETLINK, unix.NETLINK_NO_ENOBUFS, 1); err != nil {
		return err
	}
	if err := q.configure(attributeCommand, []byte{commandBind, 0, 0, 0}); err != nil {
		return err
	}
	if err := q.configure(attributeParameters, []byte{0, 0, 0xff, 0xff, copyPacket}); err != nil {
		return err
	}
	return q.configure(attributeMaxLength, []byte{0, 0, maxHeld >> 8, maxHeld & 0xff})
}

// FD returns the socket's file descriptor, so that the caller can poll it for input.
func (q *Queue) FD() int { return q.fd }

// Receive passes every packet waiting in the socket to the callback, and does not block. A
// payload is valid only during the callback.
func (q *Queue) Receive(each func(Packet)) error {
	for {
		n, _, err := unix.Recvfrom(q.fd, q.in, unix.MSG_DONTWAIT)
		switch {
		case errors.Is(err, unix.EAGAIN):
			return nil
		case errors.Is(err, unix.EINTR), errors.Is(err, unix.ENOBUFS):
			continue
		case err != nil:
			return fmt.Errorf("receive from netfilter queue %d: %w", q.number, err)
		}
		err = parsePackets(q.in[:n], each)
		// ENOENT is the response to a verdict on a packet that the kernel has already
		// dropped because its device was removed.
		if err != nil && !errors.Is(err, unix.ENOENT) {
			return err
		}
	}
}

// Accept lets a packet through. A non-nil payload replaces the packet and must have correct
// checksums.
func (q *Queue) Accept(id uint32, payload []byte) error { return q.verdict(accept, id, payload) }

// Drop discards the queued packet with the given ID.
func (q *Queue) Drop(id uint32) error { return q.verdict(drop, id, nil) }

func (q *Queue) verdict(verdict, id uint32, payload []byte) error {
	message, ok := appendVerdict(q.out[:0], q.number, verdict, id, payload)
	if !ok { // the replacement is too long, so keep the original packet
		message, _ = appendVerdict(q.out[:0], q.number, verdict, id, nil)
	}
	q.out = message
	err := q.send(message)
	if errors.Is(err, unix.ENOENT) {
		return nil // the kernel has dropped the packet meanwhile
	}
	return err
}

// Close unbinds the queue. Queued packets are dropped, and later packets bypass the queue.
func (q *Queue) Close() error {
	b := appendHeader(nil, typeConfig, 0, q.number)
	err := q.send(finish(appendAttribute(b, attributeCommand, []byte{commandUnbind, 0, 0, 0})))
	return errors.Join(err, unix.Close(q.fd))
}

func (q *Queue) send(message []byte) error {
	err := unix.Sendto(q.fd, message, 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK})
	if err != nil {
		return fmt.Errorf("send to netfilter queue %d: %w", q.number, err)
	}
	return nil
}

// configure sends one setting and waits for the kernel's response. It assumes that no
// queued packet arrives before the response.
func (q *Queue) configure(kind uint16, value []byte) error {
	b := appendHeader(nil, typeConfig, flagAck, q.number)
	if err := q.send(finish(appendAttribute(b, kind, value))); err != nil {
		return err
	}
	ready := []unix.PollFd{{Fd: int32(q.fd), Events: unix.POLLIN}}
	for {
		n, err := unix.Poll(ready, configTimeout*1000)
		if errors.Is(err, unix.EINTR) {
			continue
		}
		if err == nil && n == 0 {
			err = errors.New("the kernel did not respond")
		}
		if err != nil {
			return err
		}
		if n, _, err = unix.Recvfrom(q.fd, q.in, 0); err != nil {
			return err
		}
		return parsePackets(q.in[:n], func(Packet) {})
	}
}
