package consensus

import (
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"pestle/broker/internal/replica"
	"pestle/broker/journal"
)

func TestWhoDefersToTheSurvivor(t *testing.T) {
	const candidate, applied = 1, 10
	for _, x := range []struct {
		name   string
		voters []uint64
		base   uint64
		next   pb.EntryType // of the entry after the base
		want   bool
	}{
		{"the candidate is the only voter", []uint64{candidate}, applied, pb.EntryNormal, true},
		{"another node is the only voter", []uint64{2}, applied, pb.EntryNormal, false},
		{"there are two voters", []uint64{candidate, 2}, applied, pb.EntryNormal, false},
		{"a membership change is not applied", []uint64{candidate}, applied, pb.EntryConfChangeV2, false},
		{"a snapshot is not installed", []uint64{candidate}, applied + 5, pb.EntryNormal, false},
	} {
		t.Run(x.name, func(t *testing.T) {
			s := Replica{Applied: applied, Log: &replica.Log{Conf: replica.Conf{Voters: x.voters}}}
			s.Log.Reset(x.base, 2)
			if err := s.Log.Put(&pb.Entry{Index: new(x.base + 1), Term: new(uint64(2)), Type: x.next.Enum()}, journal.Position{}); err != nil {
				t.Fatal(err)
			}
			request := &pb.Message{From: new(uint64(candidate)), Term: new(uint64(3)), LogTerm: new(uint64(2)), Index: new(uint64(applied))}
			s.deferToSurvivor(request)
			if got := request.GetLogTerm() > 2; got != x.want {
				t.Errorf("the candidate's log counts as newer: %t, want %t", got, x.want)
			}
		})
	}
}
