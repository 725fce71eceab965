package finding

// NoticeLag is the longest time, in nanoseconds, by which a cause may be recorded after its
// effect. For example, a broker may redeliver a dead consumer's messages before the harness
// records the exit or the client notices the lost connection.
const NoticeLag = 1_000_000_000

// FailoverLag is the longest time, in nanoseconds, by which a cause may be recorded after
// its effect when leadership changes. The new leader can deliver before the isolated old
// leader steps down and closes its connections, or before the client times out.
const FailoverLag = 5_000_000_000

// SettleTime is the time after which a consumer's FIN counts as durable if no fault or
// disconnect is recorded, in nanoseconds. It exceeds the 2.5 seconds that a client may need
// to notice that it sent the FIN on a dead connection.
const SettleTime = 3_000_000_000

// DisturbanceLingers is how long the brokers may still feel a fault that has ended, in nanoseconds.
const DisturbanceLingers = 2_000_000_000

// DueGrain is the rounding allowed in a due time, in ns. NSQ counts delays in milliseconds.
const DueGrain = 1_000_000

// RestartAllowance returns how much longer than the recovery bound a restarted broker may take
// to become ready, given the duration of the brokers' first start. A restart is slower than a
// first start, hence the factor. Times are in nanoseconds.
func RestartAllowance(boot int64) int64 { return 2 * boot }
