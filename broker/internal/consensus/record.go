package consensus

import (
	"encoding/binary"

	"pestle/broker/internal/codec"
	"pestle/broker/internal/replica"
	"pestle/broker/journal"
	"pestle/broker/state"
)

// hardSize is the maximum size of a RecordHard payload, in bytes.
const hardSize = 1 + 3*binary.MaxVarintLen64

// hardRecord returns the journal record of a group's Raft hard state: the term, the vote
// and the commit index.
func (c *Consensus) hardRecord(s *Replica, h replica.Hard, commit uint64) journal.Record {
	payload := codec.AppendUint(codec.AppendUint(codec.AppendUint([]byte{state.Version}, h.Term), h.Vote), commit)
	return journal.Record{Group: s.ID, Kind: state.RecordHard, Term: h.Term, Payload: payload}
}

func decodeHard(in []byte) (replica.Hard, error) {
	d := state.NewDecoder(in)
	h := replica.Hard{Term: d.Uint(), Vote: d.Uint(), Commit: d.Uint()}
	return h, d.End()
}
