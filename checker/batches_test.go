package checker

import "testing"

// lateChannel creates the channel "shared" while a batch of two is in progress.
const lateChannel script = `
	0    h  phase boot
	10   h  created ordered
	100  p1 attempt 1 batch=7
	100  p1 attempt 2 batch=7
	105  h  created shared
	110  p1 ack 1
	110  p1 ack 2
	120  o1 consume p1-1 @1
	121  o1 consume p1-2 @2
	122  s1 consume p1-1 @1
	123  s1 consume p1-2 @2
	9000 h  phase drain
	9001 p1 attempt 3
	9002 p1 ack 3
	9003 p1 sentinel 3
	9004 o1 consume p1-3 @3
	9005 s1 consume p1-3 @3
	9100 h  drained ordered
	9100 h  drained shared`

func TestAChannelGetsAllOfABatchOrNone(t *testing.T) {
	const noFirst, noSecond = "- 122 s1 consume p1-1 @1", "- 123 s1 consume p1-2 @2"
	unacked := []string{noSecond, "- 110 p1 ack 1", "- 110 p1 ack 2", "+ 110 p1 unknown 1", "+ 110 p1 unknown 2"}
	unnumbered := []string{noFirst, "- 100 p1 attempt 1 batch=7", "- 100 p1 attempt 2 batch=7", "+ 100 p1 attempt 1", "+ 100 p1 attempt 2"}
	and := func(edits []string, more ...string) []string { return append(more[:len(more):len(more)], edits...) }
	byTime := func(c *Config) { c.BatchesByTime = true }
	for _, test := range []struct {
		name    string
		edits   []string
		config  func(*Config)
		missing string // ID of the message reported missing; empty if none
	}{
		{"all", nil, nil, ""},
		{"none", []string{noFirst, noSecond}, nil, ""},
		{"only the second", []string{noFirst}, nil, "producer-1-1"},
		{"only the first", []string{noSecond}, nil, "producer-1-2"},
		{"only the second, after the batch was folded", []string{noFirst, noSecond, "+ 7000 h tick", "+ 8000 s1 consume p1-2 @2"}, nil, "producer-1-1"},
		{"all, after the batch was folded", []string{noFirst, noSecond, "+ 7000 h tick", "+ 8000 s1 consume p1-1 @1", "+ 8001 s1 consume p1-2 @2"}, nil, ""},
		{"half of a batch that was never acked", unacked, nil, "producer-1-2"},
		{"half of it, after a disk was damaged", and(unacked, "+ 200 h fault bit-rot broker-1 effective 1", "+ 201 h fault bit-rot broker-1 ended 1"), nil, ""},
		{"half of it was sent again alone", and(unacked, "+ 111 p1 attempt 1", "+ 112 p1 ack 1"), nil, ""},
		{"the rest was thrown away", []string{noSecond, "+ 130 h emptied shared"}, nil, ""},
		{"the rest is still stored", []string{noSecond, "+ 9099 h stored shared p1-2"}, nil, ""},
		{"the rest is still stored, after the batch was folded", []string{noFirst, noSecond, "+ 7000 h tick", "+ 8000 s1 consume p1-1 @1", "+ 9099 h stored shared p1-2"}, nil, ""},
		{"the channel was not drained", []string{noSecond, "- 9100 h drained shared"}, nil, ""},
		{"the target does not promise it", []string{noSecond}, func(c *Config) { c.AtomicBatches = false }, ""},
		{"one number in two incarnations", []string{noFirst, "- 100 p1 attempt 2 batch=7", "+ 101 p1 started 2", "+ 102 p1 attempt 2 batch=7"}, nil, ""},
		{"two requests at one instant", unnumbered, nil, ""},
		{"a batch known by its times", unnumbered, byTime, "producer-1-1"},
		{"two requests with separate acks", and(unnumbered, "- 110 p1 ack 2", "+ 111 p1 ack 2"), byTime, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			cfg := testConfig()
			cfg.Producers, cfg.AtomicBatches = cfg.Producers[:1], true
			if test.config != nil {
				test.config(&cfg)
			}
			v := verdictOf(t, cfg, lateChannel.edit(t, test.edits...).events(t))
			got := ""
			for _, x := range v.property(t, NoDataLoss).Violations {
				got += x.ID
				if x.Code != CauseBatchTorn || x.Channel != "shared" {
					t.Errorf("unexpected violation %+v", x)
				}
			}
			if got != test.missing {
				t.Errorf("reported %q, want %q\n%s", got, test.missing, explain(v))
			}
		})
	}
}
