package core

import (
	"testing"

	"pestle/broker/index"
	"pestle/broker/journal"
	"pestle/broker/state"
)

// withUnusedCopy returns a node whose only message of topic t is in journal file 1. File 2 has a
// copy that the node has not used, like one that an abandoned snapshot leaves.
func withUnusedCopy(t *testing.T) *rig {
	r := newRig(t, paged())
	body := []byte("message")
	r.dial().publish("t", string(body))
	passThrough(r, 1)
	unused := state.Copy{Message: index.Message{Size: uint32(len(body)), Sum: journal.Sum(body)}, Content: body}
	r.core.writer.Put(journal.Record{Group: 1, Kind: state.RecordMessages, Payload: state.AppendCopies(nil, 1, []state.Copy{unused})})
	passThrough(r, 1)
	return r
}

func TestRecoveryPrefersTheListedMessageToALaterCopy(t *testing.T) {
	r := withUnusedCopy(t)
	r.restart()
	if m, _ := r.core.Group(1).Partition(1).Messages.At(0); m.Where.File != 1 {
		t.Errorf("the message is taken from file %d, whose listing lacks it", m.Where.File)
	}
	passThrough(r, 2)
	r.restart() // fails if it has to read the whole journal
	wantBodies(t, drained(r.consumer("t", "ch", 1)), "message")
}

// Release 0.3.0 preferred the copy, and removed the file of the original.
func TestUnusedCopyReplacesARemovedOriginal(t *testing.T) {
	r := withUnusedCopy(t)
	r.kill()
	delete(r.disk, 1)
	r.start()
	wantBodies(t, drained(r.consumer("t", "ch", 1)), "message")
}
