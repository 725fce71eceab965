package secure

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"io"
	"net"

	"pestle/broker/nsq"
	"pestle/broker/nsq/nsqconn"
)

// NSQConfig returns the endpoint's settings for the NSQ protocol, which negotiates TLS itself.
func (e Endpoint) NSQConfig() (cfg nsqconn.Config, err error) {
	if cfg.TLS, err = e.Config(); err == nil {
		cfg.Token, err = e.Token()
	}
	return cfg, err
}

// UpgradeNSQ negotiates TLS and logs in on a new NSQ connection. The caller uses the result as if
// it were new: it starts with the protocol's magic bytes, and may send its own IDENTIFY. The
// caller closes socket, also after an error.
func (e Endpoint) UpgradeNSQ(ctx context.Context, socket net.Conn) (net.Conn, error) {
	conn, err := e.handshakeNSQ(ctx, socket, nsq.ClientConfig{})
	if conn == nil {
		return socket, err
	}
	stream := conn.Stream()
	return &upgraded{Stream: stream, in: stream, skip: len(nsq.Magic)}, nil
}

// IdentifyNSQ is UpgradeNSQ for a caller that starts with the IDENTIFY of the given settings. That
// command is answered from the handshake, because after a second one nsqd writes past TLS.
func (e Endpoint) IdentifyNSQ(ctx context.Context, socket net.Conn, settings nsq.ClientConfig) (net.Conn, error) {
	conn, err := e.handshakeNSQ(ctx, socket, settings)
	if conn == nil {
		return socket, err
	}
	stream, agreed := conn.Stream(), conn.Server
	agreed.TLS, agreed.AuthRequired, agreed.Capabilities = false, false, 0
	body, err := json.Marshal(agreed)
	body = append([]byte{0, 0, 0, 0}, body...) // the frame type of a response
	frame := append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)
	return &upgraded{Stream: stream, in: io.MultiReader(bytes.NewReader(frame), stream), skip: len(nsq.NewClient(settings).TakeOutput())}, err
}

// handshakeNSQ returns nil if the endpoint has neither TLS nor a token.
func (e Endpoint) handshakeNSQ(ctx context.Context, socket net.Conn, settings nsq.ClientConfig) (*nsqconn.Conn, error) {
	cfg, err := e.NSQConfig()
	if err != nil || cfg.TLS == nil && cfg.Token == "" {
		return nil, err
	}
	cfg.Identify, cfg.Dial = settings, func(context.Context, string, string) (net.Conn, error) { return socket, nil }
	return nsqconn.Dial(ctx, e.Address, cfg)
}

// upgraded is an NSQ connection after its handshake. It drops the bytes that its user writes
// first, because the handshake has sent them.
type upgraded struct {
	*nsqconn.Stream
	in   io.Reader
	skip int
}

func (c *upgraded) Read(p []byte) (int, error) { return c.in.Read(p) }

func (c *upgraded) Write(p []byte) (int, error) {
	skipped := min(c.skip, len(p))
	c.skip -= skipped
	n, err := c.Stream.Write(p[skipped:])
	return skipped + n, err
}
