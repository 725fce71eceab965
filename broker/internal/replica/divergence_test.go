package replica

import (
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"
)

func newMember(t *testing.T) *Group {
	t.Helper()
	g, err := New(Config{Node: 1, Log: &Log{Conf: Conf{Voters: []uint64{1, 2}}}, Private: func(uint8) bool { return false }})
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func fromNode2(kind pb.MessageType, term, index uint64) *pb.Message {
	return &pb.Message{Type: kind.Enum(), From: new(uint64(2)), To: new(uint64(1)), Term: new(term), Index: new(index)}
}

func TestAFollowerStopsIfItsLeaderHasAnotherCommittedEntry(t *testing.T) {
	for name, c := range map[string]struct {
		term, index, logTerm uint64
		stops                bool
	}{
		"the same entry":                  {term: 4, index: 1, logTerm: 3},
		"another entry":                   {term: 4, index: 1, logTerm: 4, stops: true},
		"another entry of an old leader":  {term: 2, index: 1, logTerm: 2},
		"another entry after the commits": {term: 4, index: 2, logTerm: 4},
	} {
		g := newMember(t)
		first := fromNode2(pb.MsgApp, 3, 0)
		first.Commit = new(uint64(1))
		first.Entries = []*pb.Entry{{Index: new(uint64(1)), Term: new(uint64(3))}, {Index: new(uint64(2)), Term: new(uint64(3))}}
		g.Step(first)
		process(t, g)
		if got := g.Status().Applied; got != 1 {
			t.Fatalf("applied %d entries, want 1", got)
		}
		next := fromNode2(pb.MsgApp, c.term, c.index)
		next.LogTerm = new(c.logTerm)
		g.Step(next)
		if stopped := g.Broken() != ""; stopped != c.stops {
			t.Errorf("%s: the group is broken with %q, want broken: %t", name, g.Broken(), c.stops)
		}
	}
}

func TestALeaderProbesAForgetfulFollowerOnlyAfterAHeartbeat(t *testing.T) {
	g := newMember(t)
	g.Campaign()
	for _, kind := range []pb.MessageType{pb.MsgPreVoteResp, pb.MsgVoteResp, pb.MsgAppResp} {
		process(t, g)
		g.Step(fromNode2(kind, 1, 1))
	}
	g.Propose(EncodeEntry(1, Origin{}, nil))
	process(t, g)
	answersWithAppend := func(m *pb.Message) bool {
		g.Step(m)
		w, _ := g.Next()
		return len(w.Messages) == 1 && w.Messages[0].GetType() == pb.MsgApp
	}
	rejection := func(index uint64) *pb.Message {
		m := fromNode2(pb.MsgAppResp, 1, index)
		m.Reject = new(true)
		return m
	}
	if !answersWithAppend(rejection(2)) {
		t.Error("the rejection of an unacknowledged entry starts no probe")
	}
	if answersWithAppend(rejection(1)) {
		t.Error("the rejection of an acknowledged entry is answered at once")
	}
	if !answersWithAppend(fromNode2(pb.MsgHeartbeatResp, 1, 0)) {
		t.Error("the probe is not repeated after a heartbeat")
	}
}
