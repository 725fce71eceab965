package consensus

import (
	"testing"

	"pestle/broker/replica"
	"pestle/broker/state"
)

func TestRequestsFollowTheLoad(t *testing.T) {
	const messagesPerChunk = 8
	var pace transferPace
	applied := uint64(100)
	pace.noteState(applied, []*state.Partition{{ID: 1, Next: 100}})
	for _, phase := range []struct {
		name             string
		published        uint64 // during each round trip
		ticks, doublings int
	}{
		{"a light load", 2, 0, 0},
		{"a heavy load", 200, 0, maxDoublings},
		{"slow responses", 10, fetchTicks, 0},
		{"no more load", 0, 0, 0},
	} {
		for range 50 {
			applied += phase.published
			for range 1 << pace.doublings {
				pace.noteResponse(applied, messagesPerChunk, uint64(phase.ticks))
			}
		}
		if pace.doublings != phase.doublings {
			t.Errorf("after %s, the window is doubled %d times, want %d", phase.name, pace.doublings, phase.doublings)
		}
	}
}

func TestPromotionOfALearner(t *testing.T) {
	for _, x := range []struct {
		name    string
		sample  uint64
		learner replica.Peer
		want    bool
	}{
		{"a few entries behind", 0, replica.Peer{Match: 9990}, true},
		{"many entries in transit", 5000, replica.Peer{Match: 9000}, true},
		{"behind the sample", 5000, replica.Peer{Match: 4000}, false},
		{"a new leader without a sample", 0, replica.Peer{Match: 9000}, false},
		{"in need of a snapshot", 5000, replica.Peer{Match: 9990, Behind: true}, false},
	} {
		s := Replica{Applied: 10_000, recent: x.sample}
		if got := s.mayPromote(x.learner); got != x.want {
			t.Errorf("%s: may be promoted: %t, want %t", x.name, got, x.want)
		}
	}
}
