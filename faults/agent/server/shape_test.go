//go:build linux

package server

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"testing"
	"time"

	"pestle/faults/agent"
	"pestle/history/stream"
)

// roundTrip returns the round-trip time of one datagram between the two sockets.
func roundTrip(local, peer *net.UDPConn) time.Duration {
	buffer := make([]byte, 64)
	began := stream.Now()
	_, err := peer.Write([]byte("ping"))
	must(err)
	must(local.SetReadDeadline(time.Now().Add(patience)))
	n, from, err := local.ReadFromUDPAddrPort(buffer)
	must(err)
	_, err = local.WriteToUDPAddrPort(buffer[:n], from)
	must(err)
	must(peer.SetReadDeadline(time.Now().Add(patience)))
	_, err = peer.Read(buffer)
	must(err)
	return time.Duration(stream.Now() - began)
}

// takes checks that no round trip is faster than the expected delay, and that at least one
// is only slightly slower. Load on the machine can only make packets late.
func takes(t *testing.T, asked time.Duration, local, peer *net.UDPConn) {
	t.Helper()
	waitFor(t, fmt.Sprintf("a round trip takes %s, and less than a millisecond more", asked), func() bool {
		took := roundTrip(local, peer)
		if took < asked {
			t.Fatalf("a round trip takes %s, want %s", took, asked)
		}
		return took < asked+time.Millisecond
	})
}

func TestLatencyIsWithinAMillisecond(t *testing.T) {
	w := begin(t)
	local, peer := w.datagrams(peerA)
	for _, asked := range []time.Duration{5 * time.Millisecond, 25 * time.Millisecond, 100 * time.Millisecond} {
		w.shape(1, agent.Shaping{Seed: 1, Delay: asked}, peerA)
		takes(t, asked, local, peer)
	}
	w.lift(1)
	takes(t, 0, local, peer)
}

// send sends n numbered datagrams from the peer while the traffic-shaping fault with ID 1
// is active, and then heals that fault. It returns the datagrams that arrived and the
// shaper's counters.
func (w *world) send(local, peer *net.UDPConn, n int) ([][]byte, agent.Hits) {
	w.t.Helper()
	for i := range n {
		_, err := peer.Write(numbered(i))
		must(err)
		if (i+1)%100 == 0 { // pace the sender: the veth pair drops packets that come too fast
			w.taken(i + 1)
		}
	}
	hits := w.call(agent.Request{Op: agent.Counters}).Counters[0]
	got := make([][]byte, hits.Packets-hits.Lost+hits.Duplicated)
	for i := range got {
		got[i] = receive(local)
	}
	w.lift(1)
	_, err := peer.Write([]byte("the end"))
	must(err)
	if last := receive(local); string(last) != "the end" {
		w.t.Errorf("more arrives than the shaper has counted: %q", last)
	}
	return got, hits
}

// receive returns the next datagram.
func receive(local *net.UDPConn) []byte {
	buffer := make([]byte, 2048)
	must(local.SetReadDeadline(time.Now().Add(patience)))
	n, err := local.Read(buffer)
	must(err)
	return buffer[:n]
}

// taken waits until the active traffic-shaping fault has counted n packets.
func (w *world) taken(n int) {
	waitFor(w.t, "the shaper has met what was sent", func() bool {
		return w.call(agent.Request{Op: agent.Counters}).Counters[0].Packets >= int64(n)
	})
}

// numbered returns the payload of datagram i. Its length is odd, which is the harder case
// for checksums.
func numbered(i int) []byte {
	return binary.BigEndian.AppendUint32([]byte("mortar and pestle"), uint32(i))
}

func numbers(datagrams [][]byte) []uint32 {
	all := make([]uint32, len(datagrams))
	for i, d := range datagrams {
		all[i] = binary.BigEndian.Uint32(d[len(d)-4:])
	}
	return all
}

func TestLossRateIsAccurateAndRepeatable(t *testing.T) {
	w := begin(t)
	local, peer := w.datagrams(peerA)
	const n = 2000
	once := func() []uint32 {
		w.shape(1, agent.Shaping{Seed: 7, Loss: 200})
		got, hits := w.send(local, peer, n)
		if hits.Packets != n || hits.Lost < n*18/100 || hits.Lost > n*22/100 {
			t.Errorf("of %d the shaper counts %+v", n, hits)
		}
		return numbers(got)
	}
	if first, second := once(), once(); !slices.Equal(first, second) {
		t.Error("the same seed lost other packets the second time")
	}
}

func TestDuplicatesArrive(t *testing.T) {
	w := begin(t)
	local, peer := w.datagrams(peerA)
	w.shape(1, agent.Shaping{Seed: 1, Duplicate: 100})
	const n = 1000
	datagrams, hits := w.send(local, peer, n)
	got := numbers(datagrams)
	copies := len(got) - n
	slices.Sort(got)
	if distinct := len(slices.Compact(got)); copies < 70 || copies > 130 || hits.Packets != n || distinct != n {
		t.Errorf("%d distinct datagrams and %d copies of %d, the shaper counts %+v", distinct, copies, n, hits)
	}
}

func TestReorderedPacketsArriveLate(t *testing.T) {
	w := begin(t)
	local, peer := w.datagrams(peerA)
	w.shape(1, agent.Shaping{Seed: 1, Reorder: 100, ReorderBy: 20 * time.Millisecond})
	const n = 1000
	datagrams, hits := w.send(local, peer, n)
	got := numbers(datagrams)
	behind := 0
	for i := 1; i < len(got); i++ {
		if got[i] < got[i-1] {
			behind++
		}
	}
	if hits.Packets != n || hits.Reordered < 70 || hits.Reordered > 130 || behind == 0 {
		t.Errorf("%d of %d arrived after a later one; the shaper counts %+v", behind, n, hits)
	}
}

func TestJitterKeepsTheOrder(t *testing.T) {
	w := begin(t)
	local, peer := w.datagrams(peerA)
	w.shape(1, agent.Shaping{Seed: 1, Delay: 5 * time.Millisecond, Jitter: 10 * time.Millisecond})
	datagrams, _ := w.send(local, peer, 500)
	if got := numbers(datagrams); len(got) != 500 || !slices.IsSorted(got) {
		t.Errorf("%d of 500 arrived, in order: %v", len(got), slices.IsSorted(got))
	}
}

// The kernel verifies checksums before delivery, so a corrupted payload arrives only if the
// shaper fixed its checksum.
func TestCorruptPayloadsReachTheApplication(t *testing.T) {
	w := begin(t)
	local, peer := w.datagrams(peerA)
	w.shape(1, agent.Shaping{Seed: 1, Corrupt: 100})
	const n = 1000
	got, hits := w.send(local, peer, n)
	other := 0
	for i, d := range got {
		if !bytes.Equal(d, numbered(i)) {
			other++
		}
	}
	if len(got) != n || other < 70 || other > 130 || hits.Corrupted != int64(other) {
		t.Errorf("%d of %d arrived, %d damaged; the shaper counts %+v", len(got), n, other, hits)
	}

	c := w.connect(peerA)
	w.shape(1, agent.Shaping{Seed: 1, Corrupt: 1000})
	must(c.local.SetReadDeadline(time.Now().Add(patience)))
	_, err := c.peer.Write([]byte("mortar"))
	must(err)
	buffer := make([]byte, 64)
	length, err := c.local.Read(buffer)
	if err != nil || length != len("mortar") || string(buffer[:length]) == "mortar" {
		t.Errorf("over TCP arrived %q, %v", buffer[:length], err)
	}
}

// Only the upper bound on throughput is checked here, because a busy machine may not fill
// the link. The shaper's own tests check the lower bound.
func TestClogCarriesNoMoreThanAsked(t *testing.T) {
	w := begin(t)
	for _, rate := range []int64{50_000, 1_000_000, 10_000_000} {
		c := w.connect(peerA)
		w.shape(1, agent.Shaping{Seed: 1, BytesPerSecond: rate}, peerA)
		began := stream.Now()
		sent := make([]byte, rate/2)
		go func() { _, _ = c.peer.Write(sent) }() // a failed write shows up as a failed read below
		must(c.local.SetReadDeadline(time.Now().Add(patience)))
		_, err := io.ReadFull(c.local, make([]byte, len(sent)))
		must(err)
		took := time.Duration(stream.Now() - began)
		w.lift(1)
		t.Logf("%d bytes/s asked: %d bytes took %s", rate, len(sent), took)
		const ahead = 5 * time.Millisecond // the burst that an idle link is allowed
		if took < time.Second/2-ahead {
			t.Errorf("%d bytes/s asked: %d bytes took only %s", rate, len(sent), took)
		}
	}
}

func TestJamHoldsAllAndKeepsTheOrder(t *testing.T) {
	w := begin(t)
	local, peer := w.datagrams(peerA)
	w.shape(1, agent.Shaping{Jam: true}, peerA)
	const n = 300
	for i := range n {
		_, err := peer.Write(binary.BigEndian.AppendUint32(nil, uint32(i)))
		must(err)
	}
	w.taken(n)
	must(local.SetReadDeadline(time.Now().Add(never)))
	if k, err := local.Read(make([]byte, 64)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("during the jam %d bytes arrive, %v", k, err)
	}
	w.lift(1)
	for i := range n {
		if got := binary.BigEndian.Uint32(receive(local)); got != uint32(i) {
			t.Fatalf("datagram %d arrives in the place of %d", got, i)
		}
	}
}

func waitFor(t *testing.T, what string, is func() bool) {
	t.Helper()
	for deadline := time.Now().Add(patience); !is(); {
		if time.Now().After(deadline) {
			t.Fatalf("%s: not within %s", what, patience)
		}
		time.Sleep(time.Millisecond)
	}
}

// A jam fault holds packets until it is healed. Injecting and healing other faults must not
// drop them, as the kernel would if their nftables chain were deleted.
func TestJammedPacketsOutliveOtherFaults(t *testing.T) {
	w := begin(t)
	local, peer := w.datagrams(peerA)
	w.shape(1, agent.Shaping{Jam: true})
	_, err := peer.Write([]byte("mortar"))
	must(err)
	w.taken(1)
	w.call(agent.Request{Op: agent.Block, Ref: 2})
	w.shape(3, agent.Shaping{Seed: 1, Delay: time.Millisecond})
	w.lift(2)
	w.lift(3)
	w.lift(1)
	if got := receive(local); string(got) != "mortar" {
		t.Errorf("after the jam %q arrives", got)
	}
}

func TestShapingIsPerPeerAndCumulative(t *testing.T) {
	w := begin(t)
	ofA, fromA := w.datagrams(peerA)
	ofB, fromB := w.datagrams(peerB)
	w.shape(1, agent.Shaping{Seed: 1, Delay: 20 * time.Millisecond})
	w.shape(2, agent.Shaping{Seed: 2, Delay: 60 * time.Millisecond}, peerA)
	takes(t, 80*time.Millisecond, ofA, fromA)
	takes(t, 20*time.Millisecond, ofB, fromB)
	w.lift(1)
	takes(t, 60*time.Millisecond, ofA, fromA)
}
