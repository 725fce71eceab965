package peer

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"time"

	"pestle/broker/internal/socket"
)

// lookupTimeout is the time limit for resolving a peer's host name. It allows for a first
// name server that does not answer.
const lookupTimeout = 15 * time.Second

// hostName holds what a link knows about one host name. Only the writer goroutine uses it.
type hostName struct {
	known   []string          // IP addresses from the last lookup that completed
	pending chan lookupResult // receives the result of the lookup in progress, or is nil
}

type lookupResult struct {
	addresses []string
	err       error
}

// connect opens a TCP connection to address. The dial timeout applies to each IP address,
// and does not include the name lookup.
func (l *link) connect(address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	ips, err := l.resolve(host)
	if err != nil {
		return nil, err
	}
	dialer := net.Dialer{Timeout: l.limits.open}
	failures := make([]error, 0, len(ips))
	for _, ip := range ips {
		sock, err := dialer.DialContext(l.ctx, "tcp", net.JoinHostPort(ip, port))
		if err != nil {
			failures = append(failures, err)
			continue
		}
		if err := socket.DetectDeadPeer(sock, l.limits.dead); err != nil {
			l.log.Warn("cannot set the timeout of a peer connection; recovery from a network partition may be slow", "error", err)
		}
		return sock, nil
	}
	return nil, errors.Join(failures...)
}

// resolve returns the IP addresses of host, of which there is at least one. If the lookup
// is slow, as it is when a partition also cuts off the name server, resolve returns the
// previous addresses and leaves the result to the next call.
func (l *link) resolve(host string) ([]string, error) {
	if _, err := netip.ParseAddr(host); err == nil || host == "" {
		return []string{host}, nil
	}
	name := l.names[host]
	if name == nil {
		name = &hostName{}
		l.names[host] = name
	}
	if name.pending == nil {
		result := make(chan lookupResult, 1)
		name.pending = result
		go func() {
			ctx, cancel := context.WithTimeout(l.ctx, lookupTimeout)
			defer cancel()
			addresses, err := l.lookup(ctx, host)
			result <- lookupResult{addresses, err}
		}()
	}
	var slow <-chan time.Time
	if len(name.known) > 0 {
		slow = time.After(l.limits.open)
	}
	select {
	case r := <-name.pending:
		name.pending = nil
		var dns *net.DNSError
		if len(name.known) > 0 && errors.As(r.err, &dns) && dns.Temporary() {
			return name.known, nil
		}
		name.known = r.addresses
		return r.addresses, r.err
	case <-slow:
		return name.known, nil
	case <-l.ctx.Done():
		return nil, l.ctx.Err()
	}
}

// peerConnected notifies the outgoing link to a peer that the peer has just connected to
// this node, and is therefore reachable.
func (t *Transport) peerConnected(node uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if l := t.links[node]; l != nil {
		select {
		case l.reachable <- struct{}{}:
		default:
		}
	}
}

// abandon reports whether sock should be replaced now that the peer is known to be
// reachable, because a new connection is faster than the kernel's next retransmission. A
// working connection is kept: otherwise two nodes would make each other reconnect forever.
func abandon(sock net.Conn) bool {
	if !socket.Retransmitting(sock) {
		return false
	}
	if tcp, ok := sock.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // discard the unsent frames; if this fails, they only arrive late
	}
	return true
}
