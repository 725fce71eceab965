package replica

import (
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"pestle/broker/journal"
)

// process stores and applies all that a group has pending. It drops the messages to other nodes.
func process(t *testing.T, g *Group) {
	t.Helper()
	for w, ok := g.Next(); ok; w, ok = g.Next() {
		g.Applied(w)
		if w.Append == nil {
			continue
		}
		for _, e := range w.Append.Entries {
			if err := g.cfg.Log.Put(e, journal.Position{}); err != nil {
				t.Fatal(err)
			}
		}
		for _, m := range w.Append.Responses {
			if m.GetTo() == g.cfg.Node {
				g.Respond(m)
			}
		}
	}
}

func TestOneEntryMayCrossTheUncommittedLimit(t *testing.T) {
	g, err := New(Config{Node: 1, Log: &Log{Conf: Conf{Voters: []uint64{1, 2}}}, MaxUncommitted: 1000, Private: func(uint8) bool { return false }})
	if err != nil {
		t.Fatal(err)
	}
	fromPeer := func(kind pb.MessageType, term uint64) {
		process(t, g)
		g.Step(&pb.Message{Type: kind.Enum(), From: new(uint64(2)), To: new(uint64(1)), Term: new(term), Index: new(g.cfg.Log.Last())})
		process(t, g)
	}
	elect := func(term uint64) {
		g.Campaign()
		fromPeer(pb.MsgPreVoteResp, term)
		fromPeer(pb.MsgVoteResp, term)
	}
	fill := func(when string) {
		t.Helper()
		propose := func(size int) bool { return g.Propose(EncodeEntry(1, Origin{}, make([]byte, size))) }
		if got := [3]bool{propose(10), propose(2000), propose(10)}; got != [3]bool{true, true, false} {
			t.Fatalf("%s: accepted %v of a small, a large and a small entry, want the first two", when, got)
		}
	}
	elect(1)
	fill("at first")
	fromPeer(pb.MsgAppResp, 1)
	fill("after a commit")
	fromPeer(pb.MsgHeartbeat, 2)
	elect(3)
	fill("in a new term")
}
