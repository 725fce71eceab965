package nsqconn

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"pestle/broker/nsq"
)

// MaxMessage is the size in bytes of the largest message that a Conn receives.
const MaxMessage = 64 << 20

// Config says how to connect. The zero value is plain TCP with the server's defaults.
type Config struct {
	Identify nsq.ClientConfig // Dial sets its TLS, MaxMessageSize and Trusting
	TLS      *tls.Config      // if it is not nil, a server that declines TLS is an error
	Token    string           // the secret for AUTH, which is sent if the server takes one

	// Dial opens the socket. The default is that of net.Dialer.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Compress adds the compression that Identify asks for. Its writer must flush every write.
	Compress func(io.Reader, io.Writer) (io.Reader, io.Writer)
}

// Dial connects to a server. The context applies only until it returns.
func Dial(ctx context.Context, address string, cfg Config) (*Conn, error) {
	if cfg.Dial == nil {
		cfg.Dial = new(net.Dialer).DialContext
	}
	socket, err := cfg.Dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	cfg.Identify.TLS, cfg.Identify.MaxMessageSize, cfg.Identify.Trusting = cfg.TLS != nil, MaxMessage, true
	if cfg.Token != "" {
		cfg.Identify.Capabilities |= nsq.CapAuth
	}
	c := &Conn{
		Address: address, socket: socket, in: socket, out: socket, block: make([]byte, readSize),
		codec: nsq.NewClient(cfg.Identify), unsent: make(chan struct{}, 1), stopped: make(chan struct{}),
	}
	if err := c.handshake(ctx, cfg); err != nil {
		c.Close()
		return nil, fmt.Errorf("%s: %w", address, err)
	}
	go c.writeLoop(time.Duration(cfg.Identify.HeartbeatMS) * time.Millisecond)
	return c, nil
}

func (c *Conn) handshake(ctx context.Context, cfg Config) error {
	notice, err := c.Call(ctx, nil)
	if err == nil && notice.Kind != nsq.NoticeIdentified {
		err = errors.New("the server did not respond to IDENTIFY")
	}
	if notice.Kind == nsq.NoticeRefused {
		return err
	} else if err != nil {
		return fmt.Errorf("%w; check that this is a broker's TCP address", err)
	}
	c.Server = notice.Negotiated
	if cfg.TLS != nil {
		if err := c.startTLS(ctx, cfg.TLS.Clone()); err != nil {
			return fmt.Errorf("start TLS: %w", err)
		}
	}
	if c.Server.Snappy || c.Server.Deflate {
		c.in, c.out = cfg.Compress(c.unparsedInput(), c.out)
		if _, err := c.Call(ctx, nil); err != nil {
			return fmt.Errorf("start compression: %w", err)
		}
	}
	if c.Server.AuthRequired && cfg.Token != "" { // without a token, a certificate or an anonymous grant may be enough
		_, err = c.Call(ctx, func(codec *nsq.Client) { codec.Authenticate(cfg.Token) })
	}
	return err
}

func (c *Conn) startTLS(ctx context.Context, cfg *tls.Config) error {
	if !c.Server.TLS {
		return &Refusal{Text: "the server declined TLS; give it a certificate, or connect without TLS"}
	}
	if len(c.codec.TakeInput()) > 0 { // anyone on the network could have inserted these bytes
		return errors.New("received plain text after the response to IDENTIFY")
	}
	if cfg.ServerName == "" {
		cfg.ServerName, _, _ = net.SplitHostPort(c.Address) // the address has been dialed
	}
	secure := tls.Client(c.socket, cfg)
	c.in, c.out = secure, secure
	_, err := c.Call(ctx, nil)
	return err
}

// unparsedInput returns the rest of the input, including what the codec has buffered.
func (c *Conn) unparsedInput() io.Reader {
	c.mu.Lock()
	defer c.mu.Unlock()
	return io.MultiReader(bytes.NewReader(c.codec.TakeInput()), c.in)
}
