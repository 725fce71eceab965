package shaper

import (
	"encoding/binary"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"pestle/faults/agent"
)

// drawsPerPacket is the fixed number of random values drawn for each packet.
const drawsPerPacket = 6

// part is one active traffic-shaping fault.
type part struct {
	ref     int
	peers   []netip.Addr // the affected senders; empty means all
	shaping agent.Shaping
	hits    agent.Hits
}

func (p *part) covers(peer netip.Addr) bool {
	return len(p.peers) == 0 || slices.Contains(p.peers, peer)
}

// treatment is the action that one fault, or several combined, applies to a packet.
type treatment struct {
	lost, twice, damaged, late bool

	delay     time.Duration // delay including jitter
	reorderBy time.Duration // extra delay if the packet is reordered
	bit       uint64        // random value that selects the bit to flip
}

// newStream returns the PRNG for one fault's decisions about one peer's packets.
func newStream(seed uint64, peer netip.Addr) *rand.PCG {
	address := peer.As4()
	return rand.NewPCG(seed, uint64(binary.BigEndian.Uint32(address[:])))
}

// decide randomly chooses what happens to a peer's next packet, using that peer's PRNG.
func (p *part) decide(stream *rand.PCG) treatment {
	var draws [drawsPerPacket]uint64
	for i := range draws {
		draws[i] = stream.Uint64()
	}
	s := &p.shaping
	if hit(draws[0], s.Loss) {
		return treatment{lost: true}
	}
	f := treatment{
		twice:   hit(draws[1], s.Duplicate),
		damaged: hit(draws[2], s.Corrupt),
		late:    hit(draws[3], s.Reorder),
		delay:   s.Delay + time.Duration(draws[4]%uint64(s.Jitter+1)),
		bit:     draws[5],
	}
	if f.late {
		f.reorderBy = s.ReorderBy
	}
	return f
}

// hit maps a random draw to true with probability permille/1000.
func hit(draw uint64, permille int) bool { return draw%1000 < uint64(permille) }

// combine merges the actions that two faults chose for the same packet.
func (f treatment) combine(g treatment) treatment {
	f.lost = f.lost || g.lost
	f.twice = f.twice || g.twice
	f.late = f.late || g.late
	f.delay += g.delay
	f.reorderBy += g.reorderBy
	if g.damaged && !f.damaged {
		f.damaged, f.bit = true, g.bit
	}
	return f
}

// count adds one packet to the fault's traffic counters, including whether it was dropped
// or altered.
func (p *part) count(f treatment, bytes int) {
	p.hits.Packets++
	p.hits.Bytes += int64(bytes)
	for _, c := range []struct {
		is    bool
		count *int64
	}{{f.lost, &p.hits.Lost}, {f.twice, &p.hits.Duplicated}, {f.damaged, &p.hits.Corrupted}, {f.late, &p.hits.Reordered}} {
		if c.is {
			*c.count++
		}
	}
}
