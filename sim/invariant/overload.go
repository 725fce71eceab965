package invariant

// Names of the invariants of an overload; see package sim/internal/overload.
const (
	OverloadStable     = "overload-stable"
	OverloadThroughput = "overload-throughput"
	OverloadFair       = "overload-fair"
	OverloadRecovery   = "overload-recovery"
)
