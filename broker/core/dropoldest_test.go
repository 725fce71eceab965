package core

import (
	"slices"
	"testing"

	"pestle/broker/internal/tally"
	"pestle/broker/step"
)

func TestDropOldestFillsReadyConsumersFirst(t *testing.T) {
	for _, relayed := range []bool{false, true} {
		c := retaining(t, 3, step.Config{}, `{"max_length": 10, "when_full": "drop_oldest"}`)
		at := c.topicLeader()
		if relayed {
			at = c.other(at)
		}
		cl, bodies := c.consumer(at, 30), numbered(0, 100)
		c.must(1, publishing(0, bodies...))
		c.wantRemovals(tally.Removals{tally.MaxLength: 60})
		if got := c.finishAll(cl); !slices.Equal(got, slices.Concat(bodies[:30], bodies[90:])) {
			t.Errorf("relayed %t: the consumer receives %.3q", relayed, got)
		}
	}
}

func TestDropOldestSparesWhatABusyConnectionHasAskedFor(t *testing.T) {
	c := retaining(t, 1, step.Config{FileSize: 4 << 20}, `{"max_length": 10, "when_full": "drop_oldest"}`)
	c.consumer(1, 1500).stuck = true
	c.must(1, publishing(0, numbered(0, 2000)...))
	c.wantRemovals(tally.Removals{tally.MaxLength: 490})
}

func TestDropOldestSparesUnusedRDYOnce(t *testing.T) {
	const partitions, limit = 6, 10
	for _, test := range []struct {
		name         string
		ready        int64
		filled, each int // partitions, and messages in each
		stuck        bool
	}{
		{"all is used", 50, partitions, 100, false},
		{"RDY 1", 1, partitions, 100, false},
		{"one partition needs all", 90, 1, 200, false},
		{"a stuck connection", 1500, partitions, 2000, true},
	} {
		c := newRelayRigs(t, step.Config{FileSize: 4 << 20}, partitions)
		c.do(1, setRetention(`{"max_length": 10, "when_full": "drop_oldest"}`))
		c.client(1, "worker", test.ready).stuck = test.stuck
		for i := range test.filled {
			q := publishing(0, numbered(0, test.each)...)
			q.Partition = &i
			c.must(1, q)
		}
		c.pass(2 * second)
		kept := int64(0)
		for _, g := range c.nodes[1].core.Groups {
			for _, p := range g.Partitions {
				kept += int64(p.End()-p.Channels[0].Start) - p.Channels[0].Finished.Count()
			}
		}
		if want := test.ready + int64(test.filled*limit); kept > want || kept <= want-partitions { // shares are rounded down
			t.Errorf("%s: %d messages are kept, want %d", test.name, kept, want)
		}
	}
}
