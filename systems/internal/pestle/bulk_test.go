package pestle

import (
	"strings"
	"testing"

	wire "pestle/broker/nsq"
	"pestle/systems"
)

func TestBulkReportsMissingAndDamagedMessages(t *testing.T) {
	b := &bulk{size: 64, acked: []uint64{1, 2}, received: map[uint64]bool{}}
	deliver := func(body []byte, want string) {
		t.Helper()
		b.observe(systems.Node{Name: "broker-1"}, &wire.Notice{Kind: wire.NoticeDelivered, Body: body})
		if got := strings.Join(b.complaints(nil, true), ""); (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("the complaint is %q, want %q", got, want)
		}
	}
	deliver(b.body(1), "1 of the 2 acknowledged")
	deliver(b.body(2), "")
	deliver(append(b.body(1)[:32], b.body(2)[32:]...), "damaged")
}
