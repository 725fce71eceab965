package proctree

import (
	"os"
	"time"
)

// ServerMeter measures this process as the server of another process's requests. The zero value is ready to use.
type ServerMeter struct{ threads Meter }

// Read returns how long this process ran and waited for a CPU for some requests, which it has served since
// the last call. Its descendants do not count.
func (m *ServerMeter) Read(requests int64) (ran, waited time.Duration) {
	return m.threads.usageOf([]int{os.Getpid()}).shareOf(requests)
}

// usage is the scheduler's account of some threads in an interval.
type usage struct {
	ran, waited time.Duration
	turns       int64 // how often they got a CPU
}

// shareOf returns the part of the times that some requests have caused. The threads also do other work, and the
// kernel does not say which. Each request needs a turn on a CPU, so it gets the times of an average turn.
func (u usage) shareOf(requests int64) (ran, waited time.Duration) {
	if u.turns <= 0 {
		return 0, 0
	}
	share := min(1, float64(requests)/float64(u.turns))
	return time.Duration(share * float64(u.ran)), time.Duration(share * float64(u.waited))
}
