package cluster

import (
	"testing"

	"pestle/broker/step"
)

// Any input either decodes to an advertisement that survives a round trip, or is ignored.
func FuzzAdvertisement(f *testing.F) {
	want := advertisement{step.Advertised{Host: "::1", Hostname: "n1", TCPPort: 4150, HTTPPort: 65535}, true}
	if got := decodeAdvertisement(append(want.appendTo(nil), "a later field"...)); got != want {
		f.Fatalf("got %+v, want %+v", got, want)
	}
	f.Add(want.appendTo(nil))
	f.Add([]byte{1, 1, 0x1b, 0, 0xff, 0xff, 0x7f, 1, 1})
	f.Fuzz(func(t *testing.T, in []byte) {
		a := decodeAdvertisement(in)
		if again := decodeAdvertisement(a.appendTo(nil)); again != a {
			t.Errorf("%+v becomes %+v", a, again)
		}
	})
}
