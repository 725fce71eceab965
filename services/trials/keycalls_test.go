package trials

import (
	"slices"
	"testing"

	"pestle/internal/appnote"
	"pestle/services/internal/inputs"
)

func TestEachEffectHasAKeyCall(t *testing.T) {
	b := &bench{inputs: inputs.New("row", "event")}
	b.tracer = newTracer(b)
	for i, s := range []struct {
		key    string
		lacked []string
	}{
		{"/db/id/1", []string{"row", "event"}},
		{"/db/write/1", []string{"row", "event"}}, // the COMMIT
		{"/Redis/id/1", []string{"event"}},
		{"/Redis/write/1", nil}, // the acknowledgement
	} {
		b.steps = append(b.steps, step{number: i + 1, key: s.key, medium: appnote.TCPConnection})
		b.tracer.lackedBefore[i+1] = s.lacked
	}
	var got []string
	for _, s := range b.steps {
		if b.isKeyCall(s) {
			got = append(got, s.key)
		}
	}
	if want := []string{"/db/id/1", "/Redis/id/1"}; !slices.Equal(got, want) {
		t.Errorf("the key calls are %q, want %q", got, want)
	}
}
