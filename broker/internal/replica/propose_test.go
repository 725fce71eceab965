package replica

import (
	"bytes"
	"testing"
)

// The caller of Propose reuses its buffer. That is safe only while Raft copies proposed entries, which
// it does not promise. If a release of Raft fails this test, Propose must make the copy.
func TestProposeKeepsNoReferenceToTheEntry(t *testing.T) {
	g, err := New(Config{Node: 1, Log: &Log{Conf: Conf{Voters: []uint64{1}}}, Private: func(uint8) bool { return false }})
	if err != nil {
		t.Fatal(err)
	}
	g.Campaign()
	process(t, g)
	for _, size := range []int{1, 1 << 20} {
		payload := bytes.Repeat([]byte{'m'}, size)
		buffer := EncodeEntry(1, Origin{}, payload)
		if !g.Propose(buffer) {
			t.Fatal("the proposal is refused")
		}
		clear(buffer[len(buffer)-size:])
		process(t, g)
		stored, err := g.cfg.Log.Entry(g.cfg.Log.Last())
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(stored.Payload, payload) {
			t.Errorf("an entry of %d bytes has changed with the proposer's buffer", size)
		}
	}
}
