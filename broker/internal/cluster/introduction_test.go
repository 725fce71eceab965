package cluster

import (
	"reflect"
	"testing"

	"pestle/broker/step"
)

// Any input either decodes to an introduction that survives a round trip, or is ignored.
func FuzzIntroduction(f *testing.F) {
	want := introduction{isNew: true, groups: 4, pending: 1 << 40, members: []step.Member{{ID: 1, Address: "a:1"}, {ID: 7}}}
	if got := decodeIntroduction(append(want.item(), Hello, 0)); !reflect.DeepEqual(got, want) {
		f.Fatalf("got %+v, want %+v", got, want)
	}
	f.Add(want.item())
	f.Add([]byte{Welcome, 0})
	f.Add([]byte{Welcome, 4, 1, 1, 1, 200})
	f.Fuzz(func(t *testing.T, items []byte) {
		in := decodeIntroduction(items)
		if again := decodeIntroduction(in.item()); !reflect.DeepEqual(again, in) {
			t.Errorf("%+v becomes %+v", in, again)
		}
	})
}
