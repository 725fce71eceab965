package core

import (
	"bytes"
	"flag"
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"pestle/broker/internal/cluster"
	"pestle/broker/step"
	"pestle/history/random"
	"pestle/internal/testsize"
)

// capturedFrame is a frame that one node sent to another, without its checksum.
type capturedFrame struct {
	to    uint64
	frame []byte
	items int // Byte offset at which the frame's header ends.
}

func captureFrame(e step.Effect) capturedFrame {
	frame := bytes.Clone(e.Data[:len(e.Data)-4])
	f, err := cluster.DecodeFrame(e.Data)
	if err != nil {
		panic(err)
	}
	return capturedFrame{e.Node, frame, len(frame) - len(f.Items)}
}

// runAllItemKinds runs a cluster through a script that uses every type of peer message:
// forwarding, a snapshot with bodies, leader changes and a node replacement. Every frame
// goes through the given callback.
func runAllItemKinds(t testing.TB, pass func(step.Effect) step.Effect) *rigs {
	c := newCluster(t, 3, step.Config{LogBytes: 1 << 10, FileSize: 16 << 10, CacheBytes: 1})
	c.carry = func(_ uint64, told []step.Effect) []step.Effect {
		for i := range told {
			told[i] = pass(told[i])
		}
		return told
	}
	p := c.nodes[2].dial()
	for i := range 20 {
		if i == 5 {
			c.kill(3)
		}
		p.Publish("t", fmt.Append(nil, i, strings.Repeat("x", 100)))
		c.pass(50 * step.Millisecond)
		if i == 1 {
			c.consumer(1, 0)
		}
	}
	c.start(3)
	c.pass(2 * second)
	c.nodes[1].request(step.Request{Kind: step.ReqTransfer, Group: step.AllGroups, Node: 3})
	c.pass(second)
	c.kill(2)
	cfg := c.cfg
	cfg.Join, cfg.Cluster = true, append(slices.Clone(cfg.Cluster), step.Member{ID: 4, Address: "node-4"})
	c.boot(4, cfg)
	c.pass(second)
	c.nodes[1].request(step.Request{Kind: step.ReqReplace, Node: 2, NewNode: 4, Address: "node-4"})
	c.pass(3 * second)
	c.carry = nil
	return c
}

// sampleFrames runs a cluster and returns up to three of its frames for each combination of
// receiver and message types.
func sampleFrames(t testing.TB) (*rigs, []capturedFrame) {
	var heard []capturedFrame
	seen := map[string]int{}
	c := runAllItemKinds(t, func(e step.Effect) step.Effect {
		if kinds := fmt.Sprint(e.Node, string(itemKinds(e.Data))); seen[kinds] < 3 {
			seen[kinds]++
			heard = append(heard, captureFrame(e))
		}
		return e
	})
	return c, heard
}

// injectFrame passes a frame to a node and lets the cluster process it. It fails the test
// on a panic.
func (c *rigs) injectFrame(to uint64, frame []byte) {
	defer func() {
		if p := recover(); p != nil {
			c.t.Fatalf("frame %x to node %d: panic: %v\n%s", frame, to, p, debug.Stack())
		}
	}()
	c.nodes[to].step(step.Event{Kind: step.EvTold, Data: sealFrame(bytes.Clone(frame))})
	c.pass(100 * step.Millisecond)
}

// A frame that was corrupted or truncated in transit is logged and has no other effect.
func TestDamagedFrames(t *testing.T) {
	c, heard := sampleFrames(t)
	for _, h := range heard {
		r := c.nodes[h.to]
		if r == nil {
			continue // The receiver was replaced.
		}
		lines, told, changes := len(r.logs), len(r.outbox), len(r.changes)
		frame := sealFrame(bytes.Clone(h.frame))
		for i := range frame {
			bad := bytes.Clone(frame)
			bad[i] ^= 1 << (i % 8)
			r.step(step.Event{Kind: step.EvTold, Data: bad})
			r.step(step.Event{Kind: step.EvTold, Data: frame[:i]})
		}
		if len(r.logs)-lines != 2*len(frame) || len(r.outbox) != told || len(r.changes) != changes {
			t.Fatalf("damaged frames: %d of %d are told of; %d answers, %d writes", len(r.logs)-lines, 2*len(frame), len(r.outbox)-told, len(r.changes)-changes)
		}
	}
	c.publish(1, "OK", "last")
	c.same()
}

// Delayed, duplicated and reordered frames are harmless.
func TestFramesComeAgain(t *testing.T) {
	c, heard := sampleFrames(t)
	for _, h := range slices.Backward(heard) {
		if c.nodes[h.to] == nil {
			continue // The receiver was replaced.
		}
		c.injectFrame(h.to, h.frame)
		if why := c.nodes[h.to].core.Quarantined(); why != "" {
			t.Fatalf("items %v of long ago: %s", itemKinds(sealFrame(bytes.Clone(h.frame))), why)
		}
	}
	c.pass(3 * second)
	for _, id := range slices.Sorted(maps.Keys(c.nodes)) {
		c.publish(id, "OK", fmt.Sprint("last-", id))
	}
	c.pass(second)
	c.same()
}

// lenient is a testing.TB that ignores test failures, for a cluster that is allowed to
// break.
type lenient struct{ testing.TB }

type gaveUp struct{}

func (lenient) Helper()               {}
func (lenient) Fatal(...any)          { panic(gaveUp{}) }
func (lenient) Fatalf(string, ...any) { panic(gaveUp{}) }
func (lenient) Errorf(string, ...any) {}

// tampered runs a cluster through a fixed script, and alters the payload of the frame with
// the given number. It returns the total number of frames. The cluster may break, but no
// node may panic.
func tampered(t testing.TB, at int, change func(items []byte) []byte) (frames int) {
	var bad []byte
	defer func() {
		if p := recover(); p != nil && p != (gaveUp{}) {
			t.Errorf("items %x: panic: %v\n%s", bad, p, debug.Stack())
		}
	}()
	runAllItemKinds(lenient{t}, func(e step.Effect) step.Effect {
		if frames++; frames > 20_000 {
			panic(gaveUp{}) // Give up: the altered frame has made two nodes exchange messages forever.
		}
		if frames-1 == at {
			h := captureFrame(e)
			bad = change(h.frame[h.items:])
			e.Data = sealFrame(append(h.frame[:h.items:h.items], bad...))
		}
		return e
	})
	return frames
}

// A frame with one changed byte and a valid checksum makes no node panic.
func TestMalformedItemsCauseNoPanic(t *testing.T) {
	testsize.Large(t)
	draw := random.New(1)
	frames := tampered(t, -1, nil)
	for range testsize.Choose(30, 100) {
		tampered(t, int(draw.Below(int64(frames))), func(items []byte) []byte {
			if len(items) > 0 {
				items[draw.Below(int64(len(items)))] = byte(draw.Uint64())
			}
			return items
		})
		if t.Failed() {
			return
		}
	}
}

// No frame makes a node panic, even if it carries a real peer's identity.
func FuzzFrame(f *testing.F) {
	_, heard := sampleFrames(f)
	isFuzzing := flag.Lookup("test.fuzz").Value.String() != ""
	for n, h := range heard {
		if n%testsize.Pick(8, 1) == 0 || isFuzzing {
			f.Add(uint16(n), h.frame[h.items:])
		}
	}
	f.Fuzz(func(t *testing.T, n uint16, items []byte) {
		tampered(t, int(n), func([]byte) []byte { return items })
		c := newCluster(t, 3, step.Config{})
		c.injectFrame(1, items)
	})
}
