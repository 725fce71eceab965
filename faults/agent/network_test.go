package agent

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"pestle/faults"
)

// fakeNetwork returns a network of four processes without agents: brokers 1 to 3 at
// addresses .1 to .3, and a producer at .4.
func fakeNetwork() (all Network) {
	for n, name := range []string{"broker-1", "broker-2", "broker-3", "producer-1"} {
		all = append(all, &Pod{Name: name, Address: netip.AddrFrom4([4]byte{10, 0, 0, byte(n + 1)})})
	}
	return all
}

// script formats each request as the process whose agent gets it, its operation and the
// last byte of the peer's address.
func script(orders []linkRequest) string {
	var words []string
	for _, o := range orders {
		peers := ""
		for _, p := range o.request.Peers {
			peers += fmt.Sprint(p.As4()[3])
		}
		words = append(words, strings.TrimSpace(fmt.Sprintf("%s:%s %s", o.pod.Name, o.request.Op, peers)))
	}
	return strings.Join(words, ", ")
}

func TestRequestsGoToTheReceivingEndOfEachLink(t *testing.T) {
	for _, c := range []struct {
		name  string
		fault faults.Fault
		want  string
	}{
		{"cut", faults.Fault{Kind: faults.Cut, Target: "broker-1", Peer: "broker-2"},
			"broker-1:block 2, broker-2:block 1"},
		{"silence", faults.Fault{Kind: faults.Silence, Target: "broker-1"},
			"broker-1:block 2, broker-1:block 3, broker-1:block 4, broker-2:block 1, broker-3:block 1, producer-1:block 1"},
		{"one-way: what the target sends arrives nowhere", faults.Fault{Kind: faults.Partition, Target: "broker-1", Shape: faults.OneWay},
			"broker-2:block 1, broker-3:block 1, producer-1:block 1"},
		{"minority of the brokers", faults.Fault{Kind: faults.Partition, Target: "broker-3", Shape: faults.Minority, Side: []string{"broker-3"}, Among: faults.Broker},
			"broker-1:block 3, broker-2:block 3, broker-3:block 1, broker-3:block 2"},
		{"bridge", faults.Fault{Kind: faults.Partition, Target: "broker-1", Shape: faults.Bridge, Side: []string{"broker-2"}, Among: faults.Broker},
			"broker-2:block 3, broker-3:block 2"},
		{"ring", faults.Fault{Kind: faults.Partition, Target: "broker-1", Shape: faults.Ring, Side: []string{"broker-1", "broker-2", "broker-3", "producer-1"}},
			"broker-1:block 3, broker-2:block 4, broker-3:block 1, producer-1:block 2"},
		{"latency", faults.Fault{Kind: faults.Latency, Target: "producer-1", Peer: "broker-1", Delay: 5e6},
			"broker-1:shape 4, producer-1:shape 1"},
		{"corrupt: among brokers only", faults.Fault{Kind: faults.Corrupt, Target: "broker-1", Rate: 10},
			"broker-1:shape 2, broker-1:shape 3, broker-2:shape 1, broker-3:shape 1"},
		{"refuse", faults.Fault{Kind: faults.Refuse, Target: "broker-1", Peer: "broker-3"}, "broker-1:refuse 3"},
		{"reset", faults.Fault{Kind: faults.Reset, Target: "broker-2"}, "broker-2:reset 1, broker-2:reset 3, broker-2:reset 4"},
		{"half-open: only the target is told", faults.Fault{Kind: faults.HalfOpen, Target: "broker-2"}, "broker-2:half-open 1, broker-2:half-open 3, broker-2:half-open 4"},
		{"power loss: the harness is not heard either", faults.Fault{Kind: faults.PowerLoss, Target: "broker-2"}, "broker-2:silence"},
	} {
		c.fault.Ref = 9
		orders := fakeNetwork().linkRequests(c.fault, 7)
		if got := script(orders); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.name, got, c.want)
		}
		for _, o := range orders {
			if err := o.request.Validate(); err != nil {
				t.Errorf("%s: %v", c.name, err)
			}
		}
	}
}

func TestShapingHasTheFaultsParameters(t *testing.T) {
	const seed = 7 ^ 9<<32
	for _, c := range []struct {
		fault faults.Fault
		want  Shaping
	}{
		{faults.Fault{Kind: faults.Clog, BytesPerSecond: 1000, Delay: 3}, Shaping{BytesPerSecond: 1000, Delay: 3}},
		{faults.Fault{Kind: faults.Jam}, Shaping{Jam: true}},
		{faults.Fault{Kind: faults.Latency, Delay: int64(time.Second), Jitter: 5}, Shaping{Delay: time.Second, Jitter: 5}},
		{faults.Fault{Kind: faults.Loss, Rate: 200}, Shaping{Loss: 200}},
		{faults.Fault{Kind: faults.Reorder, Rate: 100, Delay: 4}, Shaping{Reorder: 100, ReorderBy: 4}},
		{faults.Fault{Kind: faults.Duplicate, Rate: 50}, Shaping{Duplicate: 50}},
		{faults.Fault{Kind: faults.Corrupt, Rate: 1}, Shaping{Corrupt: 1}},
	} {
		c.fault.Ref, c.want.Seed = 9, seed
		if got, ok := ShapingOf(c.fault, seed); !ok || got != c.want {
			t.Errorf("%s: %+v, want %+v", c.fault.Kind, got, c.want)
		}
	}
	if _, ok := ShapingOf(faults.Fault{Kind: faults.Cut}, seed); ok {
		t.Error("a cut shapes nothing")
	}
}

func TestAddressesOfARun(t *testing.T) {
	subnet := SubnetOf(netip.MustParseAddr("10.213.200.77"))
	if got := fmt.Sprint(subnet, subnet.Gateway()); got != "10.213.200.0/24 10.213.200.1" {
		t.Errorf("subnet and gateway are %s", got)
	}
	for n, want := range map[int]string{0: "10.213.200.10", 240: "10.213.200.250", 241: "", -1: ""} {
		got, err := subnet.Pod(n)
		if want == "" && !errors.Is(err, ErrTooMany) || want != "" && got.String() != want {
			t.Errorf("process %d is at %v, %v; want %q", n, got, err, want)
		}
	}
	if !SubnetOf(netip.MustParseAddr("127.0.0.1")).takenHere() {
		t.Error("the loopback network is free")
	}
}
