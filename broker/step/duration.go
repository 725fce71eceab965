package step

// MaxDuration is the longest delay or timeout that the broker keeps track of: 100 years, in
// ns. The limit prevents int64 overflow. It is safe to add it twice to a monotonic time, or
// once to a timestamp before the year 2162.
const MaxDuration = 100 * 365 * 24 * 3_600_000 * Millisecond

// Nanos converts a duration from milliseconds to nanoseconds. A longer duration than
// MaxDuration becomes MaxDuration. Every duration that a client or a flag sets must pass
// through it.
func Nanos(ms int64) int64 { return min(ms, MaxDuration/Millisecond) * Millisecond }
