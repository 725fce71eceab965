package nsqclient

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"pestle/workload"
)

const ms = millisecond

func brokers(n int) []workload.Broker {
	var list []workload.Broker
	for i := range n {
		list = append(list, workload.Broker{Name: fmt.Sprintf("broker-%d", i+1)})
	}
	return list
}

func producer(n int) workload.ClientConfig {
	return workload.ClientConfig{Name: "producer-1", Brokers: brokers(n)}
}

func consumer(n int) workload.ClientConfig {
	return workload.ClientConfig{Name: "consumer-1", Brokers: brokers(n), Topic: "orders", Channel: "shared", InFlight: 3, MsgTimeout: 5 * second}
}

// transcript runs a script against a client and checks the client's effects. Each line is a
// step, "<ms> <step> [arguments]", and the indented lines after it are the expected
// effects. Links are numbered by broker, from 1. The steps are:
//
//	up 1                the connection is established
//	down 1 <why>        the connection failed or closed
//	took 1 <n>          the network accepted n bytes
//	read 1 <frame> …    identified, ok, close_wait, heartbeat, error:<frame>, message:<n>; + is a space
//	send <id>,… by <ms> [after <ms>]
//	finish <token>, requeue <token>, touch <token>, forget <token>, ready <n>, pause <until>,
//	leave <until>, mistake <way>, hangup <token>
func transcript(t *testing.T, cfg workload.ClientConfig, script string) {
	t.Helper()
	c := New(cfg)
	var out strings.Builder
	for _, line := range strings.Split(strings.TrimPrefix(script, "\n"), "\n") {
		if line == "" || line[0] == ' ' {
			continue
		}
		var fx Effects
		words := strings.Fields(line)
		play(t, c, int64(number(t, words[0]))*ms, words[1:], &fx)
		fmt.Fprintln(&out, line)
		for _, e := range fx.List {
			if e.Kind == FxWrite { // writes complete immediately, unless the script has "took" steps
				if !strings.Contains(script, "took") {
					c.Sent(int64(number(t, words[0]))*ms, e.Link, len(e.Data))
				}
			}
			fmt.Fprintln(&out, "  "+effectText(e))
		}
	}
	got, want := strings.Split(out.String(), "\n"), strings.Split(strings.TrimPrefix(script, "\n"), "\n")
	for i := range max(len(got), len(want)) {
		if i >= len(got) || i >= len(want) || got[i] != want[i] {
			t.Fatalf("line %d differs; the client did\n%s", i+1, out.String())
		}
	}
}

func play(t *testing.T, c *Client, now int64, words []string, fx *Effects) {
	t.Helper()
	e := Event{Kind: map[string]EventKind{"start": EvStart, "timer": EvTimer, "up": EvConnected, "read": EvData, "down": EvClosed, "stop": EvStop, "listed": EvListed}[words[0]]}
	switch {
	case e.Kind == 0 && words[0] == "took":
		c.Sent(now, number(t, words[1])-1, number(t, words[2]))
		return
	case e.Kind == 0:
		carried := effect(t, words)
		c.Carry(now, &carried, fx)
		return
	case len(words) > 1:
		e.Link = number(t, words[1]) - 1
		e.Text = strings.Join(words[2:], " ")
	}
	if e.Kind == EvData {
		for _, frame := range words[2:] {
			e.Data = append(e.Data, frameOf(frame)...)
		}
	}
	c.Step(now, e, fx)
}

func effect(t *testing.T, words []string) workload.Effect {
	e := workload.Effect{Kind: map[string]workload.EffectKind{
		"send": workload.FxSend, "finish": workload.FxFinish, "requeue": workload.FxRequeue, "touch": workload.FxTouch,
		"forget": workload.FxForget, "ready": workload.FxReady, "pause": workload.FxPause, "leave": workload.FxLeave, "mistake": workload.FxMistake, "hangup": workload.FxHangUp,
	}[words[0]]}
	switch e.Kind {
	case 0:
		t.Fatalf("there is no step %q", words[0])
	case workload.FxSend:
		e.Topic, e.Deadline = "orders", int64(number(t, words[3]))*ms
		for _, id := range strings.Split(words[1], ",") {
			e.Sends = append(e.Sends, workload.Send{ID: workload.ID{Producer: 1, Counter: uint64(number(t, id))}, Try: 1, Body: []byte("m" + id)})
		}
		if len(words) > 4 {
			e.Delay = int64(number(t, words[5])) * ms
		}
	case workload.FxMistake:
		e.Topic, e.Count = "orders", number(t, words[1])
	case workload.FxPause, workload.FxLeave:
		e.Deadline = int64(number(t, words[1])) * ms
	default:
		e.Token, e.Count, e.Delay = uint64(number(t, words[1])), number(t, words[1]), 50*ms
	}
	return e
}

func number(t *testing.T, word string) int {
	t.Helper()
	n, err := strconv.Atoi(word)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// frameOf encodes a script's frame notation as the bytes that a broker would send.
func frameOf(words string) []byte {
	kind, text, _ := strings.Cut(strings.ReplaceAll(words, "+", " "), ":")
	frame := func(kind uint32, data string) []byte {
		out := binary.BigEndian.AppendUint32(nil, uint32(4+len(data)))
		return append(binary.BigEndian.AppendUint32(out, kind), data...)
	}
	switch kind {
	case "identified":
		return frame(0, `{"max_rdy_count":2500}`)
	case "ok":
		return frame(0, "OK")
	case "close_wait":
		return frame(0, "CLOSE_WAIT")
	case "heartbeat":
		return frame(0, "_heartbeat_")
	case "error":
		return frame(1, text)
	}
	return frame(2, "\x00\x00\x00\x00\x00\x00\x00\x01\x00\x01"+fmt.Sprintf("%016s", text)+"body")
}

func effectText(e Effect) string {
	link := e.Link + 1
	switch e.Kind {
	case FxDial:
		return fmt.Sprintf("dial %d", link)
	case FxWrite:
		return fmt.Sprintf("write %d %s", link, strings.Join(commands(e.Data), ", "))
	case FxClose:
		return fmt.Sprintf("close %d", link)
	case FxHold:
		return fmt.Sprintf("hold %d", link)
	case FxRead:
		return fmt.Sprintf("go on with %d", link)
	}
	r := e.Event
	switch r.Kind {
	case workload.EvAck:
		return fmt.Sprintf("ack %d", r.ID.Counter)
	case workload.EvFail:
		return fmt.Sprintf("fail %d %s", r.ID.Counter, r.Text)
	case workload.EvUnknown:
		return fmt.Sprintf("unknown %d %s", r.ID.Counter, r.Text)
	case workload.EvConnected:
		return "connected " + r.Target
	case workload.EvDisconnected:
		return fmt.Sprintf("disconnected %s %s", r.Target, r.Text)
	case workload.EvDelivery:
		d := r.Delivery
		return strings.TrimSuffix(fmt.Sprintf("delivery %d from %s held %d overrun", d.Token, d.Target, d.Held), map[bool]string{false: " overrun"}[d.Overrun])
	}
	return "stopped"
}

// commands parses a client's output into a list of commands, including the bodies of
// publishes.
func commands(data []byte) []string {
	var list []string
	data = []byte(strings.TrimPrefix(string(data), "  V2"))
	for len(data) > 0 {
		line, rest, _ := strings.Cut(string(data), "\n")
		data = []byte(rest)
		switch verb, _, _ := strings.Cut(line, " "); verb {
		case "IDENTIFY", "PUB", "DPUB", "MPUB":
			size := 4 + binary.BigEndian.Uint32(data)
			if verb != "IDENTIFY" {
				line += " " + strings.Map(func(r rune) rune {
					if r < ' ' {
						return -1
					}
					return r
				}, string(data[4:size]))
			}
			data = data[size:]
		}
		list = append(list, line)
	}
	return list
}
