package cluster

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"pestle/broker/internal/codec"
	"pestle/broker/internal/storage"
	"pestle/broker/state"
	"pestle/broker/step"
)

const (
	senderID, receiverID = 1, 2
	testTick             = 25 * step.Millisecond
)

var appends, forwards = Stream{Kind: Raft, Group: 1}, Stream{Kind: Forward, Group: 1}

type item struct {
	kind byte
	body []byte
}

// linkEnd is the Peers of one node, with the items that it has received.
type linkEnd struct {
	*Peers
	items []item       // Items for the layers above, in the order of their completion.
	seen  map[byte]int // Number of the items in frames, by kind.
}

// newLinkEnd returns a node that has met the other one. Each incarnation needs its own salt.
func newLinkEnd(node, salt uint64) *linkEnd {
	loop := &step.Loop{Now: step.Time{Mono: 1000 * step.Millisecond}}
	loop.Config = step.Config{
		Node: node, Salt: salt, Tick: testTick, FileSize: 1 << 20, InitialLevel: 1,
		Cluster: []step.Member{{ID: senderID, Address: "a:1"}, {ID: receiverID, Address: "b:1"}},
	}
	writer := &storage.Writer{Loop: loop, Files: []*storage.File{{Size: 1 << 20}}}
	p := New(loop, &state.Shared{Meta: &state.Metadata{}}, writer)
	p.Identity = Identity{
		Node: node, Instance: node, Cluster: 7, Born: true,
		Known: map[uint64]Acquaintance{senderID: {instance: senderID}, receiverID: {instance: receiverID}},
	}
	return &linkEnd{Peers: p, seen: map[byte]int{}}
}

// linkRig connects a sender and a receiver. Frames take no time.
type linkRig struct {
	t                *testing.T
	sender, receiver *linkEnd
	copies           func(f Frame) int // Returns how often a frame arrives; nil means once.
}

func newLinkRig(t *testing.T) *linkRig {
	r := &linkRig{t: t, sender: newLinkEnd(senderID, 100), receiver: newLinkEnd(receiverID, 200)}
	r.greet()
	return r
}

// greet lets each node hear from the other.
func (r *linkRig) greet() {
	r.receiver.Send(senderID, Welcome, nil)
	r.carry(r.receiver, r.sender)
	r.sender.Send(receiverID, Welcome, nil)
	r.carry(r.sender, r.receiver)
	r.sender.items, r.receiver.items = nil, nil
}

func (r *linkRig) send(s Stream, body []byte) {
	r.sender.SendData(receiverID, s, len(body), func(dst []byte) []byte { return append(dst, body...) })
}

// carry ends a step of one node, and delivers its frames to the other.
func (r *linkRig) carry(from, to *linkEnd) {
	r.t.Helper()
	var fx step.Effects
	from.Flush(true, &fx)
	if wrong := from.MiscountedLinks(); wrong != "" {
		r.t.Fatal(wrong)
	}
	for _, e := range fx.List {
		f, err := DecodeFrame(e.Data)
		if err != nil {
			r.t.Fatal(err)
		}
		copies := 1
		if r.copies != nil {
			copies = r.copies(f)
		}
		for range copies {
			r.deliver(to, f.Append(nil))
		}
	}
}

func (r *linkRig) deliver(to *linkEnd, frame []byte) {
	r.t.Helper()
	defer step.Poison(frame) // The driver reuses the buffer.
	var fx step.Effects
	from, items := to.Receive(frame, &fx)
	if from == 0 {
		r.t.Fatalf("the frame is rejected: %+v", fx.List)
	}
	for _, x := range splitItems(items) {
		to.seen[x.kind]++
		if x.kind != Piece && x.kind != Mark && x.kind != Receipt {
			to.items = append(to.items, item{x.kind, bytes.Clone(x.body)})
			continue
		}
		kind, whole, err := to.ReadLinkItem(from, x.kind, x.body)
		if err != nil {
			r.t.Fatal(err)
		}
		if kind != 0 {
			to.items = append(to.items, item{kind, whole})
		}
	}
}

func splitItems(items []byte) (list []item) {
	for d := (codec.Decoder{In: items}); len(d.In) > 0 && d.Err == nil; {
		list = append(list, item{d.Byte(), d.Bytes()})
	}
	return list
}

func hasKind(f Frame, kind byte) bool {
	return slices.ContainsFunc(splitItems(f.Items), func(x item) bool { return x.kind == kind })
}

// lose drops the frames with an item of a kind whose numbers, counted from 1, are in a range.
func (r *linkRig) lose(kind byte, first, last int) {
	n := 0
	r.copies = func(f Frame) int {
		if !hasKind(f, kind) {
			return 1
		}
		n++
		if n >= first && n <= last {
			return 0
		}
		return 1
	}
}

func (r *linkRig) cut() { r.copies = func(Frame) int { return 0 } }

// run lets some ticks pass, with one round trip in each.
func (r *linkRig) run(ticks int) {
	r.t.Helper()
	for range ticks {
		r.carry(r.sender, r.receiver)
		for _, e := range []*linkEnd{r.sender, r.receiver} {
			e.Now.Mono += testTick
			e.Ticks++
			e.TickLinks()
		}
		r.carry(r.receiver, r.sender)
	}
}

// finish runs until the sender has nothing left. That must not take so long that the link gives up.
func (r *linkRig) finish() {
	r.t.Helper()
	for n := 0; r.sender.Leftover() != ""; n++ {
		if n == giveUpTicks-1 {
			r.t.Fatalf("the link is stuck: %s", r.sender.Leftover())
		}
		r.run(1)
	}
}

// wantItems checks everything that the receiver has got.
func (r *linkRig) wantItems(want ...item) {
	r.t.Helper()
	same := func(a, b item) bool { return a.kind == b.kind && bytes.Equal(a.body, b.body) }
	if !slices.EqualFunc(r.receiver.items, want, same) {
		r.t.Errorf("the receiver has got %v, want %v", r.receiver.items, want)
	}
}

func (x item) String() string {
	return fmt.Sprintf("kind %d with %d bytes %.8q", x.kind, len(x.body), x.body)
}

// longBody returns a body that takes many pieces and round trips on a new link. No two of its parts are
// equal, and all bodies have the same length.
func longBody(label byte) (body []byte) {
	for i := 0; len(body) < 16*linkSpare; i++ {
		body = fmt.Appendf(body, "%c%07d", label, i)
	}
	return body
}
