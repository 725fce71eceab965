package step

// MaxDuration is the longest delay or timeout that the broker keeps track of: 100 years, in
// ns. Twice this can be added to a monotonic time, and once to a timestamp before the year
// 2162, without overflow.
const MaxDuration = 100 * 365 * 24 * 3_600_000 * Millisecond

// Nanos converts a duration from milliseconds to nanoseconds. A longer duration than
// MaxDuration becomes MaxDuration. Every duration that a client or a flag sets must pass
// through it.
func Nanos(ms int64) int64 { return min(ms, MaxDuration/Millisecond) * Millisecond }
