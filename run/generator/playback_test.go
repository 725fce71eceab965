package generator

import (
	"encoding/binary"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"pestle/broker/nsq"
	"pestle/history"
)

// playback is a World with one broker that stores nothing. It accepts every request, and sends
// each subscriber the first message once a second.
type playback struct {
	generator *Generator
	now       int64
	timers    []timer // sorted by time
	conns     Conn

	requests []Request
	commands map[string]bool // the verbs that were sent over TCP
}

type timer struct {
	at int64
	do func()
}

func newPlayback(c Config) *playback {
	w := &playback{commands: map[string]bool{}}
	w.generator = New(c, w)
	w.generator.Start()
	return w
}

// run runs the generator for the given time, and then until it has stopped.
func (w *playback) run(duration int64) {
	w.After(duration, func() { w.generator.Stop(w.now + second) })
	for !w.generator.Done() {
		next := w.timers[0]
		w.timers, w.now = w.timers[1:], next.at
		next.do()
	}
}

func (w *playback) Now() int64       { return w.now }
func (w *playback) WallClock() int64 { return 1_750_000_000*second + w.now }

func (w *playback) After(delay int64, do func()) {
	at := w.now + delay
	i, _ := slices.BinarySearchFunc(w.timers, at, func(t timer, at int64) int { return int(max(-1, min(1, 2*(t.at-at)-1))) })
	w.timers = slices.Insert(w.timers, i, timer{at, do})
}

func (w *playback) Note(history.Event)    {}
func (w *playback) Brokers() []string     { return []string{"broker-1"} }
func (w *playback) SetReading(Conn, bool) {}
func (w *playback) Close(Conn)            {}

func (w *playback) Dial(string) Conn {
	w.conns++
	conn := w.conns
	w.After(millisecond, func() { w.generator.Connected(conn) })
	return conn
}

var command = regexp.MustCompile(`(IDENTIFY|[MD]?PUB(?:_EXT)?|SUB|RDY|FIN|REQ|TOUCH|CLS|NOP|REJECT|POSTPONE|PULL|PING)[ \n]`)

func (w *playback) Send(c Conn, data []byte) {
	var out []byte
	for _, match := range command.FindAllSubmatch(data, -1) {
		verb := string(match[1])
		switch w.commands[verb] = true; {
		case verb == "IDENTIFY":
			out = appendFrame(out, nsq.FrameResponse, `{"max_rdy_count":2500}`)
		case verb == "PING":
			out = appendFrame(out, nsq.FrameResponse, "PONG")
		case verb == "CLS":
			out = appendFrame(out, nsq.FrameResponse, "CLOSE_WAIT")
		case verb == "SUB":
			w.After(second, func() { w.deliver(c) })
			fallthrough
		case strings.Contains(verb, "PUB"):
			out = appendFrame(out, nsq.FrameResponse, "OK")
		}
	}
	w.After(millisecond, func() { w.generator.Received(c, out) })
}

func (w *playback) deliver(c Conn) {
	if w.generator.sockets[c] == nil {
		return
	}
	out := appendFrame(nil, nsq.FrameResponse, "_heartbeat_")
	if w.generator.messages > 0 {
		out = appendFrame(out, nsq.FrameMessage, "12345678\x00\x010000100000000007"+string(message{number: 1, failures: 3}.body()))
	}
	w.generator.Received(c, out)
	w.After(second, func() { w.deliver(c) })
}

func appendFrame(out []byte, kind nsq.FrameType, data string) []byte {
	out = binary.BigEndian.AppendUint32(out, uint32(4+len(data)))
	return append(binary.BigEndian.AppendUint32(out, uint32(kind)), data...)
}

func (w *playback) Ask(_ string, r Request, answered func(Response)) {
	w.requests = append(w.requests, r)
	body := fmt.Sprintf(`{"level":%d,"id":"0000100000000007"`, w.generator.MaxLevel)
	switch path, _, _ := strings.Cut(r.Target, "?"); {
	case path == "/channel/pull":
		body += `,"messages":[{"id":"0000100000000007","receipt":"r"}]`
	case path == "/stats":
		body += `,"topics":[{"channels":[{"channel_name":"c1"}]}]`
	case path == "/channel/peek" && !strings.Contains(r.Target, "from="):
		body += `,"next":"0:8","messages":[{"id":"0000100000000007"}]`
	}
	w.After(millisecond, func() { answered(Response{Status: statusOK, Body: []byte(body + "}")}) })
}
