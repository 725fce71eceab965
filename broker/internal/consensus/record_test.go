package consensus

import (
	"testing"

	"pestle/broker/internal/replica"
)

func TestAnAppendThatHasWaitedRecordsTheCurrentTerm(t *testing.T) {
	s := &Replica{}
	s.Log, s.Applied = &replica.Log{Hard: replica.Hard{Term: 4, Vote: 1}}, 7
	waited := &unplaced{Append: &replica.Append{Hard: &replica.Hard{Term: 3, Vote: 2}}, replica: s}
	record, _ := new(Consensus).nextRecord(waited)
	got, err := decodeHard(record.Payload)
	if want := (replica.Hard{Term: 4, Vote: 1, Commit: 7}); err != nil || got != want {
		t.Errorf("recorded %+v (error %v), want %+v", got, err, want)
	}
}
