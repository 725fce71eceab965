package main

// row is a broker that every way tests.
type row struct {
	name   string
	group  string // storage, replication, delivery or progress; "" for a sound broker
	about  string // what the broker does wrong
	hazard string // the hazard that shows the defect; "" for a sound broker
	gap    string // another name under which the gate may say that the defect was not looked for
	shows  string // the property that the defect violates, if another violation must not count; or ""
	nodes  int

	// A row has one broker or both. A way takes the tiny broker if it can run that.
	tiny *tinyBroker
	own  *ownBroker
}

// tinyBroker is the program in the folder tinybroker.
type tinyBroker struct {
	defect string // "" for none
}

// ownBroker is Pestle's broker.
type ownBroker struct {
	bug      string // a planted bug, or ""
	inMemory bool
}

func (r row) isSound() bool { return r.hazard == "" }

func tiny(defect string) *tinyBroker { return &tinyBroker{defect: defect} }
func planted(bug string) *ownBroker  { return &ownBroker{bug: bug} }

var rows = []row{
	{name: "sound-node", about: "Nothing.", nodes: 1, tiny: &tinyBroker{}, own: &ownBroker{}},
	{name: "sound-cluster", about: "Nothing.", nodes: 3, own: &ownBroker{}},
	{
		name: "keeps-in-memory", group: "storage", about: "It acknowledges a message that is only in memory.",
		hazard: "node-crash", nodes: 1, tiny: tiny("keeps-in-memory"), own: &ownBroker{inMemory: true},
	},
	{
		name: "never-syncs", group: "storage", about: "It acknowledges a message that is written but not synced.",
		hazard: "power-loss", nodes: 1, tiny: tiny("never-syncs"), own: planted("ack-before-fsync"),
	},
	{
		name: "trusts-direct-io", group: "storage", about: "It writes with `O_DIRECT`, and never flushes the disk's cache.",
		hazard: "power-loss", nodes: 1, tiny: tiny("trusts-direct-io"),
	},
	{
		name: "skips-directory-sync", group: "storage", about: "It does not sync the directory after it creates a file.",
		hazard: "directory-loss", nodes: 1, tiny: tiny("skips-directory-sync"), own: planted("directory-not-synced"),
	},
	{
		name: "retries-failed-sync", group: "storage", about: "After a failed sync, it trusts the next one.",
		hazard: "sync-error", nodes: 1, tiny: tiny("retries-failed-sync"), own: planted("fsync-error-ignored"),
	},
	{
		name: "ignores-write-errors", group: "storage", about: "It acknowledges a message whose write has failed.",
		hazard: "write-error", nodes: 1, tiny: tiny("ignores-write-errors"), own: planted("write-error-ignored"),
	},
	{
		name: "ignores-write-errors-and-logs", group: "storage", about: "It does the same in a preallocated journal, and a log beside it takes the faults.",
		hazard: "write-error", shows: "no-data-loss", nodes: 1, tiny: tiny("ignores-write-errors-and-logs"),
	},
	{
		name: "saves-failed-write-later", group: "storage", about: "It acknowledges a message whose write has failed, and saves it once the disk works again.",
		hazard: "write-error", shows: "no-data-loss", nodes: 1, tiny: tiny("saves-failed-write-later"),
	},
	{
		name: "rewrites-in-place", group: "storage", about: "At a start, it writes a pid file, empties its journal, and writes the journal back.",
		hazard: "node-crash", gap: "crash-at-file-operation", shows: "no-data-loss", nodes: 1, tiny: tiny("rewrites-in-place"),
	},
	{
		name: "stop-drops-held", group: "storage", about: "In a graceful stop, it drops the messages that consumers hold.",
		hazard: "graceful-stop", gap: "stop-of-held-messages", shows: "no-data-loss", nodes: 1, tiny: tiny("stop-drops-held"),
	},
	{
		name: "delays-in-memory", group: "storage", about: "It keeps deferred messages, and those requeued with a delay, only in memory.",
		hazard: "delayed-messages", shows: "no-data-loss", nodes: 1, tiny: tiny("delays-in-memory"),
	},
	{
		name: "mishandles-torn-tail", group: "storage", about: "It takes a half-written last record for damage, or for a whole one.",
		hazard: "write-error", nodes: 1, tiny: tiny("refuses-torn-tail"), own: planted("torn-tail-accepted"),
	},
	{
		name: "big-record", group: "storage", about: "A start takes a message of more than 64 KiB for damage, and skips it.",
		hazard: "large-backlog", shows: "no-data-loss", nodes: 1, tiny: tiny("big-record"),
	},
	{
		name: "backlog-cap", group: "storage", about: "While 1,000 messages wait, it acknowledges new ones and drops them.",
		hazard: "large-backlog", shows: "no-data-loss", nodes: 1, tiny: tiny("backlog-cap"),
	},
	{
		name: "replicas-in-memory", group: "replication", about: "It relies on the memory of the other nodes.",
		hazard: "cluster-crash", nodes: 3, own: &ownBroker{inMemory: true},
	},
	{
		name: "leader-acknowledges-alone", group: "replication", about: "The leader does not wait for a follower.",
		hazard: "partition", nodes: 3, own: planted("minority-ack"),
	},
	{
		name: "stale-leader-acknowledges", group: "replication", about: "A leader that is cut off acknowledges what it could not replicate.",
		hazard: "partition", nodes: 3, own: planted("cut-off-leader-acknowledges"),
	},
	{
		name: "follower-drops-messages", group: "replication", about: "One follower discards new messages.",
		hazard: "replica-read", nodes: 3, own: planted("follower-discards-messages"),
	},
	{
		name: "keeps-diverged-tail", group: "replication", about: "A former leader discards the messages that replace its unreplicated entries.",
		hazard: "diverged-log", nodes: 3, own: planted("former-leader-discards-what-replaces-its-tail"),
	},
	{
		name: "catches-up-with-gaps", group: "replication", about: "A node that catches up from a snapshot skips a message between two pieces.",
		hazard: "catch-up", nodes: 3, own: planted("message-between-pieces-skipped"),
	},
	{
		name: "returns-with-old-state", group: "replication", about: "A node that leads again skips the messages that wait.",
		hazard: "leader-return", nodes: 3, own: planted("returning-leader-skips-the-backlog"),
	},
	{
		name: "no-redelivery", group: "delivery", about: "What a dead consumer held comes back only after a restart.",
		hazard: "redelivery", nodes: 1, tiny: tiny("keeps-abandoned-messages"), own: planted("dead-consumer-keeps-messages"),
	},
	{
		name: "waits-for-consumer", group: "delivery", about: "What a dead consumer held comes back only when a consumer connects in its place.",
		hazard: "redelivery", shows: "drain", nodes: 1, tiny: tiny("waits-for-consumer"),
	},
	{
		name: "leases-never-expire", group: "delivery", about: "A message that a live consumer ignores is never delivered again.",
		hazard: "lease-expiry", nodes: 1, tiny: tiny("leases-never-expire"), own: planted("lease-forgotten"),
	},
	{
		name: "forgets-finishes", group: "delivery", about: "A restart brings finished messages back.",
		hazard: "node-crash", gap: "duplicates", nodes: 1, tiny: tiny("forgets-finishes"), own: planted("finish-lost-at-recovery"),
	},
	{
		name: "lost-on-send-error", group: "delivery", about: "It drops a message that it could not write to a consumer's connection.",
		hazard: "connection-loss", shows: "no-data-loss", nodes: 1, tiny: tiny("lost-on-send-error"),
	},
	{
		name: "failed-requeue-strands", group: "delivery", about: "A message whose requeue could not be written comes back only after a restart.",
		hazard: "write-error", gap: "requeues", nodes: 1, tiny: tiny("failed-requeue-strands"),
	},
	{
		name: "ghost-session", group: "progress", about: "It has no heartbeat, and a half-open connection locks its consumer out.",
		hazard: "connection-loss", gap: "half-open-connections", nodes: 1, tiny: tiny("ghost-session"),
	},
	{
		name: "never-fails-over", group: "progress", about: "No other node takes over while the leader is down.",
		hazard: "long-outage", nodes: 3, own: planted("only-preferred-node-leads"),
	},
	{
		name: "stalls-after-restart", group: "progress", about: "After a restart, it takes messages and delivers none.",
		hazard: "node-crash", nodes: 1, tiny: tiny("stalls-after-restart"), own: planted("delivery-not-resumed"),
	},
}
