package subnet_test

import (
	"net/netip"
	"testing"

	"pestle/internal/subnet"
)

func TestLayout(t *testing.T) {
	pod := netip.MustParseAddr("10.213.200.77")
	if got := subnet.Gateway(pod); got.String() != "10.213.200.1" || subnet.Of(pod).String() != "10.213.200.0/24" {
		t.Errorf("gateway %s in the network %s", got, subnet.Of(pod))
	}
}
