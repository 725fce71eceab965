package step

import (
	"errors"
	"testing"
)

func TestLogLineKeepsMessageAndValuesApart(t *testing.T) {
	var fx Effects
	fx.Warn("read failed", Int("offset", int64(-1)), Int("node", uint64(1<<63)), IDs("voters", []uint64{1, 2, 4}),
		IDs("learners", nil), Err(errors.New("no such file")))
	e := fx.List[0]
	if e.Kind != FxLog || e.Level != Warn || e.Text != "read failed" {
		t.Errorf("got %+v", e)
	}
	want := `read failed offset=-1 node=9223372036854775808 voters=1,2,4 learners="" error="no such file"`
	if got := e.Line(); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
