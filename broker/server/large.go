package server

import "pestle/broker/step"

// MaxBody is the highest supported value of nsq.Limits.MaxMessageSize and MaxBodySize, in
// bytes.
const MaxBody = 64 << 20

// tickFor returns the interval of Raft ticks, in ns, for a node that accepts publishes of the
// given size. Heartbeats wait while such an entry is copied, so the election timeout of 16 ticks
// must outlast that. The default suffices up to 8 MiB. Each doubling adds as much again, which
// gives 1.6 s for 64 MiB.
func tickFor(largest int64) int64 {
	usual := step.Config{}.WithDefaults().Tick
	tick := usual
	for size := int64(8 << 20); size < largest; size *= 2 {
		tick += usual
	}
	return tick
}
