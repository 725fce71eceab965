package checker

import "testing"

// A history written by another program may have checksums in upper-case hex, or no payload
// sizes. Neither is corruption.
func TestEquivalentContentIsNotCorruption(t *testing.T) {
	for _, test := range []struct {
		name, sent, consumed string
		want                 Status
	}{
		{"the consumer writes upper case", "size=5 sum=ab", "size=5 sum=AB", Pass},
		{"the producer writes upper case", "size=5 sum=AB", "size=5 sum=ab", Pass},
		{"the producer records no size", "size=0 sum=ab", "size=5 sum=ab", Pass},
		{"the consumer records no size", "size=5 sum=ab", "size=0 sum=ab", Pass},
		{"the sizes differ", "size=5 sum=ab", "size=4 sum=ab", Fail},
		{"the body arrives empty", "size=5 sum=ab", "size=0 sum=e3", Fail},
	} {
		t.Run(test.name, func(t *testing.T) {
			cfg := testConfig()
			cfg.MinSize, cfg.MaxSize = 0, 0
			// The last delivery comes after the checker has reduced the message to its
			// compact summary.
			v := verdictOf(t, cfg, script(`
				100   p1 attempt 1 `+test.sent+`
				101   p1 ack 1
				102   o1 consume p1-1 @1 `+test.consumed+`
				103   s1 consume p1-1 @1 `+test.consumed+`
				60000 h  tick
				60001 s1 consume p1-1 @1 attempts=2 `+test.consumed).events(t))
			if p := v.property(t, NoDataCorruption); p.Status != test.want {
				t.Errorf("want %s\n%s", test.want, explain(v))
			}
		})
	}
}
