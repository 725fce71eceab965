package step

// Release describes the software of one node, as the reporting node last heard of it. Its
// levels are 0 if the reporting node has heard nothing since it started.
type Release struct {
	Node      uint64
	Tag       uint32 // Differs between nodes with one ID in different clusters; 0 if the node has not been met.
	Version   string // The node's Config.Release. It is empty until the node has announced it.
	Supported uint8  // Highest feature level that the node supports.
	Prepared  uint8  // Lowest feature level that a release must support to open the node's data directory.
	Reachable bool   // The node has been heard within the last few seconds.

	Advertised Advertised // Where clients reach the node.
	Serving    bool       // The node is reachable, has advertised its addresses and takes new clients.
}
