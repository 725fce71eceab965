package step

import "pestle/broker/nsq"

// Durability selects what must happen to a proposal before it is committed.
type Durability uint8

// The durability modes. Memory is unsafe on purpose, so that durability tests have a
// failure to detect: a crash loses the messages acknowledged since the last MiB was
// written.
const (
	Fsync Durability = iota // Commit after the proposal's batch is synced.
	// Memory commits at once. Bytes are buffered and written one MiB at a time, or at a
	// graceful stop.
	Memory
)

// Config holds the settings of a node, which are fixed while it runs. A zero field takes
// the default that its comment gives.
type Config struct {
	Limits     nsq.Limits // Protocol limits. Default: nsq.DefaultLimits.
	Durability Durability
	// FileSize is the size of a journal file in bytes. A larger entry or checkpoint makes
	// its file grow. Default: 16 MiB.
	FileSize int64
	// CacheBytes limits the message bodies kept in memory. Other bodies are read back from
	// the journal. Default: 16 MiB.
	CacheBytes int64
	// DataGroups is the number of Raft groups over which a new cluster spreads its
	// partitions. Default: 1.
	DataGroups uint32
	// DefaultGroups means that the operator did not choose DataGroups, so the node accepts
	// whatever number its cluster has. Otherwise it refuses to run with another number.
	DefaultGroups bool
	// ClusterNumber is the first hexadecimal digit of a new cluster's message IDs. Unless it is 0,
	// the node refuses to run in a cluster with another number.
	ClusterNumber uint8
	// Salt is a random number that differs each time the node starts. Clients must not be
	// able to guess it; see package journal.
	Salt uint64

	Node uint64 // This node's ID. Default: 1.
	// Cluster lists the initial members of a new cluster, including this node. Once the
	// journal holds a membership, Cluster only gives the nodes' current addresses, and the
	// node refuses to start if it contradicts the journal. Default: this node alone.
	Cluster []Member
	// Join makes a node with an empty journal wait to be added to a running cluster
	// (ReqAdd or ReqReplace) instead of starting a new one. Cluster then needs to list only
	// this node and one running member.
	Join bool
	// Tick is the interval between Raft ticks, in ns. A follower starts an election after
	// 16 to 32 ticks without a leader. Default: 25 ms.
	Tick int64
	// LogBytes limits the entries that each group keeps in memory for lagging followers. A
	// follower that lags further gets a snapshot, unless it still responds and lacks at most
	// Thresholds.CatchUpBytes more. A node without peers keeps at most 64 KiB. Default: 8 MiB.
	LogBytes int64

	// AccessControl says that the driver identifies clients. The core only reports it to peers.
	AccessControl bool

	Release string // Version of this build, which the node announces to its peers.
	// InitialLevel is the feature level at which a new cluster starts. It has no effect on an
	// existing cluster. Default: the highest level that all of the initial members support.
	InitialLevel uint8
	// MaxLevel makes the node behave like a release that supports no higher feature level,
	// for tests of upgrades. Default: the highest level of this build.
	MaxLevel uint8

	// NoAutoTopics and NoAutoChannels make a publish or subscription fail instead of creating the
	// topic or channel that it names, unless that is ephemeral.
	NoAutoTopics, NoAutoChannels bool

	// LatencyWindow is the period, in ns, over which each channel keeps the times from publish
	// to FIN for ChannelStats.Latency. Default: they are not measured.
	LatencyWindow int64

	Thresholds Thresholds   // Internal thresholds, for simulation.
	Guards     *GuardCounts // Where decisions are counted, for simulation; may be nil.
	Origins    Origins      // Starting values of counters, for simulation.

	// PoisonBuffers makes the node overwrite each buffer that it releases for reuse, for tests.
	PoisonBuffers bool
}

const (
	defaultFileSize   = 16 << 20
	defaultCacheBytes = 16 << 20
	defaultLogBytes   = 8 << 20
	defaultTick       = 25 * Millisecond
)

// WithDefaults returns cfg with its zero fields set to their defaults.
func (cfg Config) WithDefaults() Config {
	if cfg.Limits == (nsq.Limits{}) {
		cfg.Limits = nsq.DefaultLimits()
	}
	if cfg.FileSize == 0 {
		cfg.FileSize = defaultFileSize
	}
	if cfg.CacheBytes == 0 {
		cfg.CacheBytes = defaultCacheBytes
	}
	if cfg.DataGroups == 0 {
		cfg.DataGroups, cfg.DefaultGroups = 1, true
	}
	if cfg.Node == 0 {
		cfg.Node = 1
	}
	if len(cfg.Cluster) == 0 {
		cfg.Cluster = []Member{{ID: cfg.Node}}
	}
	if cfg.Tick == 0 {
		cfg.Tick = defaultTick
	}
	if cfg.LogBytes == 0 {
		cfg.LogBytes = defaultLogBytes
	}
	return cfg
}
