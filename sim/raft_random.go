package sim

import "pestle/history/random"

// raftRandom is the source from which the Raft library draws election timeouts. It reads
// from the PRNG of the broker that is currently executing.
type raftRandom struct{ stream *random.Stream }

// Read fills p with random bytes and never returns an error. It panics if no broker is
// being stepped, because such a draw would make the run nondeterministic.
func (l *raftRandom) Read(p []byte) (int, error) {
	if l.stream == nil {
		panic("sim: crypto/rand was read outside a broker's step, which would make the run nondeterministic")
	}
	for i := range p {
		p[i] = byte(l.stream.Uint64() >> 56)
	}
	return len(p), nil
}
