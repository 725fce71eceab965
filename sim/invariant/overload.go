package invariant

// Names of the invariants of an overload; see package sim/internal/overload.
const (
	OverloadStable     = "overload-stable"
	OverloadThroughput = "overload-throughput"
	OverloadFair       = "overload-fair"
	OverloadRecovery   = "overload-recovery"
)

// Names of the invariants of a cluster whose disks all fill up.
const (
	// FreesSpace requires that consuming, emptying and deleting keep working. When no channel, retention or
	// dead-letter topic keeps a message any more, the cluster must take publishes again without larger disks.
	FreesSpace = "frees-space"
	// FileSize requires that no journal file exceeds its configured size by more than half meanwhile. Once a
	// broker has been down, a file may be larger by the configured size once more.
	FileSize = "file-size"
)
