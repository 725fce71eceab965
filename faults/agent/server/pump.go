//go:build linux

package server

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"runtime"
	"sync"

	"golang.org/x/sys/unix"

	"pestle/faults/agent"
	"pestle/faults/internal/nfqueue"
	"pestle/faults/internal/rules"
	"pestle/faults/internal/shaper"
	"pestle/history/stream"
)

// pump moves packets between the kernel's queue and the shaper. It runs on its own thread
// and sleeps in ppoll, because Go's timers can be up to a millisecond late.
type pump struct {
	queue  *nfqueue.Queue
	raw    int // raw socket for sending duplicates; -1 if unavailable
	wakeFD int // eventfd that wakes the pump's thread

	mu      sync.Mutex // guards shaper and closing
	shaper  *shaper.Shaper
	closing bool

	done chan struct{} // closed when the thread has ended
	err  error         // why the thread exited, nil after a normal close; set before done is closed
}

// openPump binds the netfilter queue and starts the pump's thread. The argument is the raw
// socket for sending duplicates, or -1 if there is none.
func openPump(raw int) (*pump, error) {
	queue, err := nfqueue.Open(rules.QueueNumber)
	if err != nil {
		return nil, err
	}
	wakeFD, err := unix.Eventfd(0, unix.EFD_CLOEXEC|unix.EFD_NONBLOCK)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("create an eventfd: %w", err), queue.Close())
	}
	p := &pump{queue: queue, raw: raw, wakeFD: wakeFD, shaper: shaper.New(), done: make(chan struct{})}
	go p.run()
	return p, nil
}

// openRaw opens a raw socket whose packets are marked so that they are not shaped again. It
// fails with EPERM without CAP_NET_RAW, or without CAP_NET_ADMIN for the mark.
func openRaw() (int, error) {
	raw, err := unix.Socket(unix.AF_INET, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.IPPROTO_RAW)
	if err != nil {
		return -1, fmt.Errorf("open a raw socket: %w", err)
	}
	if err := unix.SetsockoptInt(raw, unix.SOL_SOCKET, unix.SO_MARK, rules.Mark); err != nil {
		return -1, errors.Join(fmt.Errorf("set the firewall mark of the raw socket: %w", err), unix.Close(raw))
	}
	return raw, nil
}

func (p *pump) inject(ref int, peers []netip.Addr, shaping agent.Shaping) {
	p.mu.Lock()
	p.shaper.Impose(stream.Now(), ref, peers, shaping)
	p.mu.Unlock()
	p.wake() // replacing an earlier fault with this ref may have released packets
}

func (p *pump) heal(ref int) agent.Hits {
	p.mu.Lock()
	hits, _ := p.shaper.Lift(stream.Now(), ref)
	p.mu.Unlock()
	p.wake()
	return hits
}

func (p *pump) hits() []agent.Hits {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.shaper.Hits()
}

// close stops the thread and unbinds the queue. Held packets are dropped.
func (p *pump) close() error {
	p.mu.Lock()
	p.closing = true
	p.mu.Unlock()
	p.wake()
	<-p.done
	err := errors.Join(p.queue.Close(), unix.Close(p.wakeFD))
	if p.raw >= 0 {
		err = errors.Join(err, unix.Close(p.raw))
	}
	return err
}

func (p *pump) wake() {
	// The write fails only if the eventfd counter overflows.
	_, _ = unix.Write(p.wakeFD, binary.NativeEndian.AppendUint64(nil, 1))
}

func (p *pump) run() {
	// The thread is never unlocked, so it exits with this goroutine, and the timer slack
	// set below affects no other goroutine.
	runtime.LockOSThread()
	// The default timer slack would extend each sleep by up to 50 µs.
	_ = unix.Prctl(unix.PR_SET_TIMERSLACK, 1, 0, 0, 0)
	p.err = p.move()
	close(p.done)
}

func (p *pump) move() error {
	var decisions []shaper.Decision
	for {
		p.mu.Lock()
		closing := p.closing
		decisions = p.shaper.Due(stream.Now(), decisions[:0])
		p.mu.Unlock()
		if err := p.apply(decisions); err != nil || closing {
			return err
		}
		if err := p.sleep(); err != nil {
			return err
		}
		var failed error
		err := p.queue.Receive(func(packet nfqueue.Packet) {
			p.mu.Lock()
			decisions = p.shaper.Take(stream.Now(), packet.ID, packet.Payload, decisions[:0])
			p.mu.Unlock()
			failed = errors.Join(failed, p.apply(decisions))
		})
		if err = errors.Join(err, failed); err != nil {
			return err
		}
	}
}

// sleep blocks until a packet arrives, a held packet is due, or wake is called.
func (p *pump) sleep() error {
	p.mu.Lock()
	next, ok := p.shaper.Next()
	p.mu.Unlock()
	var timeout *unix.Timespec
	if ok {
		t := unix.NsecToTimespec(max(0, next-stream.Now()))
		timeout = &t
	}
	ready := []unix.PollFd{{Fd: int32(p.queue.FD()), Events: unix.POLLIN}, {Fd: int32(p.wakeFD), Events: unix.POLLIN}}
	if _, err := unix.Ppoll(ready, timeout, nil); err != nil && !errors.Is(err, unix.EINTR) {
		return fmt.Errorf("wait for packets: %w", err)
	}
	var counter [8]byte
	_, _ = unix.Read(p.wakeFD, counter[:]) // clear the eventfd; EAGAIN means that it was not signalled
	return nil
}

func (p *pump) apply(decisions []shaper.Decision) error {
	for _, d := range decisions {
		var err error
		if d.Drop {
			err = p.queue.Drop(d.ID)
		} else {
			err = p.queue.Accept(d.ID, d.Packet)
		}
		if err != nil {
			return err
		}
		if d.Twice != nil && p.raw >= 0 {
			to := unix.SockaddrInet4{Addr: [4]byte(d.Twice[16:20])} // the shaper has already validated the IP header
			// If the buffer is full the duplicate is lost, which is acceptable.
			_ = unix.Sendto(p.raw, d.Twice, 0, &to)
		}
	}
	return nil
}
