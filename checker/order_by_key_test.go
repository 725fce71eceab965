package checker

import "testing"

// keyedLog has two keys in one partition, which moves to the second consumer. Odd messages share a key.
const keyedLog script = `
0   h  phase boot
10  s1 started 1
11  s2 started 1
12  p1 started 1
20  s1 assigned @0/0 try=1
100 p1 attempt 1
101 p1 ack 1 pos=0/0
110 p1 attempt 2
111 p1 ack 2 pos=0/1
120 p1 attempt 3
121 p1 ack 3 pos=0/2
200 s1 consume p1-1 @0/0
201 s1 lost p1-1 @0/0
210 h  fault kill consumer-shared-1 effective 1
220 h  fault kill consumer-shared-1 ended 1
300 s2 assigned @0/0 try=2
301 s2 consume p1-1 @0/0
302 s2 consume p1-2 @0/1
303 s2 consume p1-3 @0/2
`

func TestEachKeyKeepsItsOrderAmongConsumers(t *testing.T) {
	thirdIsFirst := []string{"+ 190 s2 consume p1-3 @0/2"}
	holderIsPaused := []string{"+ 150 h fault pause consumer-shared-1 effective 2", "+ 195 h fault pause consumer-shared-1 ended 2", thirdIsFirst[0]}
	split := []string{"- 121 p1 ack 3 pos=0/2", "+ 121 p1 ack 3 pos=1/0", "- 303 s2 consume p1-3 @0/2", "+ 303 s2 consume p1-3 @1/0"}
	atMostOnce := func(c *Config) { c.AtMostOnce = true }
	for _, c := range []struct {
		name   string
		edits  []string
		config func(*Config)
		want   Status
		code   string
	}{
		{"a redelivery after a rebalance", nil, nil, Pass, ""},
		{"a late redelivery", []string{"+ 310 s1 consume p1-1 @0/0"}, nil, Pass, ""},
		{"another key overtakes", []string{"+ 190 s2 consume p1-2 @0/1"}, nil, Pass, ""},
		{"another consumer overtakes", thirdIsFirst, nil, Fail, causeKeyOutOfOrder},
		{"the same consumer overtakes", []string{"+ 190 s1 consume p1-3 @0/2"}, nil, Fail, causeKeyOutOfOrder},
		{"both were being sent at once", append([]string{"- 101 p1 ack 1 pos=0/0", "+ 125 p1 ack 1 pos=0/0"}, thirdIsFirst...), nil, Pass, ""},
		{"a pause excuses nothing", holderIsPaused, nil, Fail, causeKeyOutOfOrder},
		{"a paused consumer had committed first", append([]string{"+ 130 p1 attempt 5", "+ 131 p1 ack 5 pos=0/3", "+ 304 s2 consume p1-5 @0/3"}, holderIsPaused...), atMostOnce, Pass, ""},
		{"but only one message of a partition", append([]string{"+ 130 p1 attempt 4", "+ 131 p1 ack 4 pos=0/3", "+ 191 s2 consume p1-4 @0/3", "+ 205 s1 consume p1-2 @0/1"}, holderIsPaused...), atMostOnce, Fail, causeKeyOutOfOrder},
		{"at most once without a fault", thirdIsFirst, func(c *Config) { c.AtMostOnce = true }, Fail, causeKeyOutOfOrder},
		{"a key in two partitions", split, nil, Fail, causeKeySplit},
		{"a program that ignores the keys", split, func(c *Config) { c.OptionalKeys = true }, Inconclusive, ""},
		{"even if some messages share a partition", append([]string{"+ 130 p1 attempt 4", "+ 131 p1 ack 4 pos=0/2", "+ 304 s2 consume p1-4 @0/2"}, split...), func(c *Config) { c.OptionalKeys = true }, Inconclusive, ""},
		{"no keys", thirdIsFirst, func(c *Config) { c.Keys = 0 }, NotApplicable, ""},
	} {
		cfg := logConfig()
		cfg.Keys = 2
		if c.config != nil {
			c.config(&cfg)
		}
		p := verdictOf(t, cfg, keyedLog.edit(t, c.edits...).events(t)).property(t, OrderByKey)
		if p.Status != c.want || c.code != "" && p.Violations[0].Code != c.code {
			t.Errorf("%s: %s (%s) %v, want %s %s", c.name, p.Status, p.Reason, p.Violations, c.want, c.code)
		}
	}
}
