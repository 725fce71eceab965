package proxy

import (
	"context"
	"errors"
	"io"
	"net"
	"time"
)

const (
	chunkSize = 16 << 10 // maximum bytes per read

	// window is the maximum number of chunks in flight in each direction of a connection.
	// Beyond that, TCP backpressure slows the sender.
	window = 16

	// dialTimeout is how long a broker may take to accept a connection.
	dialTimeout = 5 * time.Second
)

// conn is a client's connection to the proxy, paired with the proxy's connection to the
// broker.
type conn struct {
	link  *link
	ends  [2]*net.TCPConn // indexed by toBroker (nil until connected) and toClient
	ctx   context.Context // cancelled when the connection is reset
	reset context.CancelFunc
}

// accept registers a new client connection and starts serving it.
func (p *Proxy) accept(l *link, client *net.TCPConn) {
	c := &conn{link: l}
	c.ends[toClient] = client
	c.ctx, c.reset = context.WithCancel(context.Background())
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		_ = client.Close() // the connection is being discarded, so the error is irrelevant
		return
	}
	l.conns[c] = true
	p.open.Go(func() {
		p.serve(c)
		c.reset()
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(l.conns, c)
	})
}

// serve connects to the broker and forwards data in both directions until both ends have
// closed. The connection attempt passes through the shaper too, so faults can delay it.
func (p *Proxy) serve(c *conn) {
	defer c.closeOnReset(c.ends[toClient])()
	wanted := make(chan struct{})
	p.pass(c, toBroker, 0, func() { close(wanted) })
	select {
	case <-wanted:
	case <-c.ctx.Done():
		return
	}
	broker, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(c.ctx, "tcp", c.link.to)
	if err != nil {
		c.reset()
		return
	}
	c.ends[toBroker] = broker.(*net.TCPConn)
	defer c.closeOnReset(c.ends[toBroker])()
	done := make(chan struct{})
	for way := range c.ends {
		go func() {
			p.forward(c, way)
			done <- struct{}{}
		}()
	}
	<-done
	<-done
}

// closeOnReset arranges for the socket to be closed with an RST if the proxied connection
// is reset. The returned function closes it gracefully otherwise.
func (c *conn) closeOnReset(end *net.TCPConn) func() {
	closeEnd := func() {
		if c.ctx.Err() != nil {
			_ = end.SetLinger(0) // close with an RST; fails only if already closed
		}
		_ = end.Close() // all data has been written, or is to be discarded
	}
	stop := context.AfterFunc(c.ctx, closeEnd)
	return func() {
		if stop() { // it can succeed even after the context is done
			closeEnd()
		}
	}
}

// forward copies one direction of the connection through the shaper.
func (p *Proxy) forward(c *conn, way int) {
	from, to := c.ends[1-way], c.ends[way]
	pieces := make(chan []byte, window+1) // one extra slot for the end of the stream
	room := make(chan struct{}, window)
	go func() {
		for {
			select {
			case room <- struct{}{}:
			case <-c.ctx.Done():
				return
			}
			buffer := make([]byte, chunkSize)
			n, err := from.Read(buffer)
			if n > 0 {
				p.pass(c, way, n, func() { pieces <- buffer[:n] })
			}
			if err != nil {
				p.pass(c, way, 0, func() {
					if !errors.Is(err, io.EOF) {
						c.reset()
					}
					close(pieces)
				})
				return
			}
		}
	}()
	for {
		select {
		case piece, more := <-pieces:
			if c.ctx.Err() != nil {
				return // a FIN before the RST would look like an orderly close
			}
			if !more {
				_ = to.CloseWrite() // fails only if the connection is already gone
				return
			}
			if _, err := to.Write(piece); err != nil {
				c.reset()
				return
			}
			<-room
		case <-c.ctx.Done():
			return
		}
	}
}
