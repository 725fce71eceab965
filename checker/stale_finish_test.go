package checker

import (
	"fmt"
	"testing"
)

// A client does nothing with the finish of a delivery from an earlier connection.
func TestAStaleFinishDoesNotEndTheLeaseOfAnIgnoredDelivery(t *testing.T) {
	const ignored = "+ 2100 o1 forgot p1-1 @1"
	cfg := testConfig()
	cfg.MsgTimeout = 5_000_000_000
	for _, c := range []struct {
		name    string
		edits   []string
		againAt int
		want    int64
	}{
		{"the lease expires", []string{ignored}, 7200, 0},
		{"the lease has not expired", []string{ignored}, 4000, 1},
		{"the finish may be for the newest delivery", nil, 7200, 1},
	} {
		edits := append([]string{
			"+ 10 o1 connected", "+ 100 p1 attempt 1", "+ 101 p1 ack 1", "+ 102 o1 consume p1-1 @1",
			"+ 200 o1 disconnected", "+ 300 o1 connected", "+ 2099 o1 consume p1-1 @1 attempts=2", "+ 2300 o1 finish p1-1 @1",
			fmt.Sprintf("+ %d o1 consume p1-1 @1 attempts=3", c.againAt), "+ 20000 p1 attempt 2",
		}, c.edits...)
		v := verdictOf(t, cfg, script("0 h phase boot").edit(t, edits...).events(t))
		if p := v.property(t, DeliveryGuarantee); p.Total != c.want {
			t.Errorf("%s: %d violations, want %d: %s", c.name, p.Total, c.want, explain(v))
		}
	}
}
