// Package chance redirects crypto/rand to a deterministic source, for one simulated run at
// a time.
//
// The Raft library draws its election timeouts from the global crypto/rand.Reader and
// offers no alternative. A run therefore replaces that reader for its duration, and runs in
// one process never overlap. This is the only part of the simulator that touches global
// state.
//
//	done, err := chance.Lend(reader)
//	if err != nil {
//		return err // the Raft library no longer draws from crypto/rand as expected
//	}
//	defer done()
//
// While a broker is being stepped, the simulator's reader returns the stream of that broker's
// incarnation. A draw outside a step panics. Before a run starts, a probe verifies that the
// library uses the replaced reader, so a library release that does not causes an error instead
// of a silent divergence.
//
// During a run, every other use of crypto/rand in the process also reads from the run's
// reader. A binary that runs simulations must not do anything at the same time that needs
// real randomness.
package chance

import (
	"crypto/rand"
	"io"
	"sync"
)

// readerMu is held while a run has replaced crypto/rand.Reader.
var readerMu sync.Mutex

// Lend replaces crypto/rand.Reader with r until done is called, which must happen exactly
// once. It blocks while another run has replaced the reader. It returns an error, and
// leaves the reader unchanged, if r would not control the Raft library's election timeouts.
func Lend(r io.Reader) (done func(), err error) {
	readerMu.Lock()
	system := rand.Reader
	done = func() {
		rand.Reader = system
		readerMu.Unlock()
	}
	if err := checkLibrary(); err != nil {
		done()
		return nil, err
	}
	rand.Reader = r
	return done, nil
}
