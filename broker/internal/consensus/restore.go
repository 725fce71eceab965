package consensus

import (
	"pestle/broker/internal/replica"
	"pestle/broker/journal"
	"pestle/broker/state"
)

// InitialRecords returns the checkpoint and hard state with which a group of a new cluster
// starts from the given encoded state instead of an empty one. Every initial member must
// use the same arguments.
func InitialRecords(group uint32, voters []uint64, chain uint64, encoded []byte) []journal.Record {
	g := groupState{conf: replica.Conf{Voters: voters}, chain: chain, State: encoded}
	var c Consensus
	return []journal.Record{
		g.record(state.RecordCheckpoint, group, replica.FirstIndex, replica.FirstTerm),
		c.hardRecord(&Replica{ID: group}, replica.Hard{Term: replica.FirstTerm}, replica.FirstIndex),
	}
}
