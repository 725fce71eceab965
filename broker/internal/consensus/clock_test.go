package consensus

import (
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"pestle/broker/internal/replica"
	"pestle/broker/step"
)

// A follower hears the time 5000 from the leader of term 7, and then applies that leader's timestamp 2000.
func TestOnlyAServingLeadersHeartbeatOutranksItsTimestamps(t *testing.T) {
	const term, commit, heard, stamp = 7, 10, 5000, 2000
	for committedTerm, want := range map[uint64]int64{term - 1: stamp, term: heard} {
		s, now := &Replica{Log: &replica.Log{}}, step.Time{Mono: 1}
		s.Log.Reset(commit, committedTerm)
		s.hearClock(now, &pb.Message{Term: new(uint64(term)), Commit: new(uint64(commit))}, heard)
		s.Clock.Follow(now, stamp, term)
		s.Clock.Lead(now, stamp, term+1)
		if got := s.Clock.At(now); got != want {
			t.Errorf("with the commit index in term %d, the node leads from the time %d, want %d", committedTerm, got, want)
		}
	}
}
