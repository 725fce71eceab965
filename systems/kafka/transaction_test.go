package kafka

import (
	"testing"

	"pestle/systems/target"
	"pestle/workload"
)

// Consumers see committed transactions and never aborted ones, even if requests of an
// aborted transaction arrive late. The fake broker bumps the epoch for every transaction.
func TestTransactions(t *testing.T) {
	for _, setting := range []string{"yes", late, lateMessages, lateEnds} {
		t.Run(setting, func(t *testing.T) {
			_, nodes := fake(t)
			s := New(target.Target{Kind: "kafka", Settings: map[string]string{"transactions": setting}}.Complete())
			p := connect(t, s, nodes, "producer-1", "")
			committed := map[string]string{}
			for counter := uint64(1); counter <= 2*abortEvery+1; counter++ {
				p.send(counter)
				id := workload.ID{Producer: 1, Counter: counter}.String()
				switch e := p.next(0); {
				case counter%abortEvery == 0 && e.Kind != workload.EvFail:
					t.Errorf("transaction %d ended in %+v, want it aborted", counter, e)
				case counter%abortEvery == 0:
				case e.Kind != workload.EvAck:
					t.Errorf("transaction %d ended in %+v, want it committed", counter, e)
				default:
					committed[id] = e.Position
				}
			}
			if err := s.Kept(t.Context(), nodes, "orders", func(id, position string) {
				if at, ok := committed[id]; !ok || at != position {
					t.Errorf("%s was read at %s, want it at %q", id, position, at)
				}
				delete(committed, id)
			}); err != nil {
				t.Error(err)
			}
			if len(committed) > 0 {
				t.Errorf("committed and not read: %v", committed)
			}
		})
	}
}
