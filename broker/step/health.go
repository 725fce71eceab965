package step

// Progress is what a node says about its part in the groups when another node asks whether the
// cluster can do without a member.
type Progress struct {
	Node   uint64
	Usable bool            // The node is not stopping or quarantined, and its disk responds.
	Full   bool            // The node cannot create its next journal file.
	Silent []uint64        // Members that the node has not heard from recently.
	Groups []GroupProgress // Indexed by group ID.
}

// GroupProgress is a node's progress in one group.
type GroupProgress struct {
	Term    uint64
	Commit  uint64
	Applied uint64   // Index up to which the node has the log and its messages on disk.
	Voters  []uint64 // Set only if the node leads the group.
}

// Refusals says why a node refuses publishes to some topics, whatever their content.
type Refusals struct {
	DiskFull   bool // A leader, or too many voters, cannot create the next journal file. Publishes may still fit into the current one.
	NoMajority bool // A group is read-only, or the node is quarantined.
	Busy       bool // Publishes have recently arrived faster than a group could commit them.
}
