package stream

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"net"
	"reflect"
	"testing"
)

// node starts a mock node that completes every handshake and passes all other commands to
// the callback. If the callback returns nil, the node closes the connection.
func node(t *testing.T, then func(command uint16, f fields) []frame) (address string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			sock, err := l.Accept()
			if err != nil {
				return
			}
			go serve(sock, then)
		}
	}()
	return l.Addr().String()
}

func serve(sock net.Conn, then func(command uint16, f fields) []frame) {
	defer sock.Close()
	for {
		f, err := readFrame(sock)
		if err != nil {
			return
		}
		command := f.u16()
		f.u16()
		var answers []frame
		switch command {
		case open:
			answers = []frame{newFrame(responseBit|command).u32(f.u32()).u16(uint16(ok)).properties("advertised_host", "d30ce78f224d", "advertised_port", "5552")}
		case peerProperties, saslHandshake, saslAuthenticate, declarePublisher, subscribe:
			answers = []frame{newFrame(responseBit | command).u32(f.u32()).u16(uint16(ok)).u32(0)}
			if command == subscribe {
				answers = append(answers, then(command, f)...)
			}
		case tune:
			continue
		default:
			if answers = then(command, f); answers == nil {
				return
			}
		}
		for _, a := range answers {
			if _, err := sock.Write(a.whole()); err != nil {
				return
			}
		}
	}
}

func dial(t *testing.T, address string) *Conn {
	t.Helper()
	c, err := Dial(t.Context(), "test", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

func TestANodeTellsTheAddressThatItAdvertises(t *testing.T) {
	if got := dial(t, node(t, func(uint16, fields) []frame { return nil })).Advertised; got != "d30ce78f224d:5552" {
		t.Errorf("it advertises %q", got)
	}
}

// Publish distinguishes three outcomes: stored, not stored and unknown.
func TestPublish(t *testing.T) {
	for name, c := range map[string]struct {
		answer func(number uint64) frame
		want   string
	}{
		"confirmed":       {func(n uint64) frame { return newFrame(publishConfirm).u8(0).u32(2).u64(n + 7).u64(n) }, "stored"},
		"refused":         {func(n uint64) frame { return newFrame(publishError).u8(0).u32(1).u64(n).u16(18) }, "not stored: the publisher does not exist"},
		"no leader":       {func(uint64) frame { return newFrame(metadataUpdate).u16(6).text("orders") }, "unknown: " + errMoved.Error()},
		"end by the node": {func(uint64) frame { return newFrame(closing).u32(1).u16(16).text("enough") }, "unknown: the node closed the connection: access refused: enough"},
		"not a frame":     {func(uint64) frame { return newFrame(publishConfirm).u8(0).u32(9) }, "unknown: the frame is truncated"},
	} {
		conn := dial(t, node(t, func(_ uint16, f fields) []frame {
			f.take(1 + 4)
			return []frame{c.answer(f.u64())}
		}))
		p, err := conn.Publisher(t.Context(), "orders")
		if err != nil {
			t.Fatal(err)
		}
		err = p.Publish(t.Context(), []byte("message"))
		got := fmt.Sprint("unknown: ", err)
		if _, told := errors.AsType[Code](err); told {
			got = fmt.Sprint("not stored: ", err)
		} else if err == nil {
			got = "stored"
		}
		if got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

// A call returns when its context is done, even if the node never responds.
func TestSilentNode(t *testing.T) {
	conn := dial(t, node(t, func(uint16, fields) []frame { return []frame{} }))
	ctx, cancel := context.WithCancel(t.Context())
	p, err := conn.Publisher(ctx, "orders")
	if err != nil {
		t.Fatal(err)
	}
	cancel()
	if err := p.Publish(ctx, nil); !errors.Is(err, context.Canceled) {
		t.Errorf("it says %v", err)
	}
	if conn.Err() != nil {
		t.Errorf("the connection has ended: %v", conn.Err())
	}
}

// chunk encodes a chunk as a node would send it.
func chunk(kind uint8, entries uint16, sum uint32, offset uint64, messages ...string) frame {
	data := frame{}
	for _, m := range messages {
		data = data.bytes([]byte(m))
	}
	if sum == 0 {
		sum = crc32.ChecksumIEEE(data)
	}
	f := frame{}.u8(0x50).u8(kind).u16(entries).u32(uint32(len(messages))).u64(0).u64(1).u64(offset).u32(sum).u32(uint32(len(data))).u64(0)
	return append(f, data...)
}

func TestChunk(t *testing.T) {
	for name, c := range map[string]struct {
		chunk frame
		want  string
	}{
		"two messages":    {chunk(0, 2, 0, 7, "a", "b"), "[{7 a } {8 b }] <nil>"},
		"another sum":     {chunk(0, 1, 5, 7, "a"), "[{7 a the message's chunk has the checksum e58c9792, but its header says 00000005}] <nil>"},
		"what was stored": {chunk(1, 1, 0, 7, "a"), "[] unexpected chunk type 1"},
		"compressed":      {chunk(0, 1, 0, 7, "a", "b"), "[] unexpected chunk with compressed messages; Pestle's producers do not send any"},
		"cut off":         {chunk(0, 2, 0, 7, "a", "b")[:55], "[] the frame is truncated"},
	} {
		got, err := readChunk(fields{rest: c.chunk})
		text := []string{}
		for _, m := range got {
			text = append(text, fmt.Sprintf("{%d %s %s}", m.Offset, m.Data, m.Damage))
		}
		if said := fmt.Sprint(text, " ", err); said != c.want {
			t.Errorf("%s: got %s, want %s", name, said, c.want)
		}
	}
}

// A group member receives messages only after the node activates it and it responds with a
// start position.
func TestGroup(t *testing.T) {
	conn := dial(t, node(t, func(command uint16, f fields) []frame {
		switch command {
		case subscribe:
			return []frame{newFrame(consumerUpdate).u32(3).u8(0).u8(1)}
		case consumerUpdate | responseBit:
			if want := (fields{rest: frame{}.u32(3).u16(1).u16(4).u64(5)}); !reflect.DeepEqual(f, want) {
				t.Errorf("it begins at %x, want %x", f.rest, want.rest)
			}
			return []frame{append(newFrame(deliver).u8(0), chunk(0, 1, 0, 5, "a")...)}
		}
		return []frame{}
	}))
	s, err := conn.Join(t.Context(), "orders", "shared")
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Turn(t.Context(), func() (From, error) { return At(5), nil }); err != nil {
		t.Fatal(err)
	}
	if got, err := s.Next(t.Context()); err != nil || len(got) != 1 || got[0].Offset != 5 {
		t.Errorf("it gets %v, %v", got, err)
	}
}

// A node that ends a subscription keeps the connection open. The subscriber must not go on waiting.
func TestSubscriptionEndedByTheNode(t *testing.T) {
	for want, notice := range map[error]frame{
		errMoved:    newFrame(metadataUpdate).u16(6).text("orders"),
		errReplaced: newFrame(consumerUpdate).u32(4).u8(0).u8(0),
	} {
		conn := dial(t, node(t, func(command uint16, _ fields) []frame {
			if command == subscribe {
				return []frame{notice}
			}
			return []frame{}
		}))
		s, err := conn.Join(t.Context(), "orders", "shared")
		if err == nil {
			_, err = s.Next(t.Context())
		}
		if !errors.Is(err, want) {
			t.Errorf("the error is %v, want %v", err, want)
		}
	}
}

func FuzzFrame(f *testing.F) {
	f.Add([]byte(newFrame(publishConfirm).u8(0).u32(1).u64(1))[4:])
	f.Add([]byte(newFrame(publishError).u8(0).u32(1).u64(1).u16(18))[4:])
	f.Add([]byte(append(newFrame(deliver).u8(0), chunk(0, 2, 0, 7, "a", "b")...))[4:])
	f.Add([]byte(newFrame(responseBit | queryOffset).u32(1).u16(1).u64(1))[4:])
	f.Fuzz(func(_ *testing.T, data []byte) {
		c := &Conn{waiting: map[call]chan fields{}}
		c.subscriptions = []*Subscription{{conn: c, chunks: make(chan []Message, 1), turns: make(chan uint32, 1)}}
		_ = c.handleFrame(fields{rest: data}) // an error is fine; a panic or a hang is not
	})
}
