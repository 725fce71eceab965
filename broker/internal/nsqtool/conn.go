package nsqtool

import (
	"cmp"
	"compress/flate"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"time"

	"github.com/golang/snappy"
	gonsq "github.com/nsqio/go-nsq"

	"pestle/broker/nsq"
	"pestle/broker/nsq/nsqconn"
	"pestle/internal/brokerapi"
)

// IsRefusal reports whether an error is a server's refusal, not a failure to reach it.
func IsRefusal(err error) bool {
	var refusal *nsqconn.Refusal
	return errors.As(err, &refusal) || brokerapi.StatusOf(err) != 0
}

// Client holds what all connections of a command share.
type Client struct {
	Config *gonsq.Config // only the options for one connection apply
	Log    *slog.Logger
	// Watch makes a Consumer receive copies, and take nothing from any channel. Its Channel is then only
	// the name for which it needs permission.
	Watch bool
}

// Open returns a connection for a caller that encodes its own commands; see nsqconn.Conn.Stream.
func (cl Client) Open(ctx context.Context, address string) (io.ReadWriteCloser, error) {
	conn, err := cl.dial(ctx, address, cl.Config.HeartbeatInterval)
	if err != nil {
		return nil, err
	}
	return conn.Stream(), nil
}

// dial connects to a server. A negative heartbeat interval turns heartbeats off.
func (cl Client) dial(ctx context.Context, address string, heartbeat time.Duration) (*nsqconn.Conn, error) {
	o := cl.Config
	cfg := nsqconn.Config{
		Identify: nsq.ClientConfig{
			ClientID: o.ClientID, Hostname: o.Hostname, UserAgent: o.UserAgent, Extended: true, SampleRate: int64(o.SampleRate),
			Snappy: o.Snappy, Deflate: o.Deflate, DeflateLevel: int64(o.DeflateLevel),
			HeartbeatMS: milliseconds(heartbeat), MsgTimeoutMS: milliseconds(o.MsgTimeout),
			OutputBufferSize: o.OutputBufferSize, OutputBufferTimeoutMS: milliseconds(o.OutputBufferTimeout),
		},
		Token: o.AuthSecret, Compress: cl.compress,
		Dial: (&net.Dialer{Timeout: o.DialTimeout, LocalAddr: o.LocalAddr}).DialContext,
	}
	if cl.Watch {
		cfg.Identify.Watch, cfg.Identify.SampleRate = true, 0 // consumption.show takes the sample
	}
	if o.TlsV1 {
		cfg.TLS = cmp.Or(o.TlsConfig, &tls.Config{MinVersion: tls.VersionTLS12})
	}
	conn, err := nsqconn.Dial(ctx, address, cfg)
	return conn, suggestFlag(err)
}

// milliseconds converts a duration for IDENTIFY, where -1 turns a feature off.
func milliseconds(d time.Duration) int64 {
	if d < 0 {
		return -1
	}
	return d.Milliseconds()
}

func (cl Client) compress(in io.Reader, out io.Writer) (io.Reader, io.Writer) {
	if cl.Config.Snappy {
		return snappy.NewReader(in), flushingWriter{snappy.NewBufferedWriter(out)}
	}
	deflater, _ := flate.NewWriter(out, cl.Config.DeflateLevel) // go-nsq has validated the level
	return flate.NewReader(in), flushingWriter{deflater}
}

type flushingWriter struct {
	buffered interface {
		io.Writer
		Flush() error
	}
}

func (w flushingWriter) Write(p []byte) (int, error) {
	n, err := w.buffered.Write(p)
	return n, cmp.Or(err, w.buffered.Flush())
}

// call sends a command and waits for its response. If that fails, it closes the connection.
func call(ctx context.Context, conn *nsqconn.Conn, want nsq.NoticeKind, command func(*nsq.Client)) error {
	notice, err := conn.Call(ctx, command)
	if err == nil && notice.Kind == want {
		return nil
	} else if err == nil {
		err = &nsqconn.Refusal{Code: notice.Code, Text: notice.Text}
	}
	conn.Close()
	return fmt.Errorf("%s: %w", conn.Address, suggestFlag(err))
}

// suggestFlag adds the flag that avoids a refusal, if there is one.
func suggestFlag(err error) error {
	switch refusal, ok := errors.AsType[*nsqconn.Refusal](err); {
	case ok && refusal.Code == nsq.CodeAuthFirst:
		return fmt.Errorf("%w; give a token with --token-file or PESTLE_TOKEN", err)
	case ok && strings.Contains(refusal.Text, "TLS required"):
		return fmt.Errorf("%w; add --tls", err)
	}
	return err
}
