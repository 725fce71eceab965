package step

// Advertised holds the addresses at which clients reach a node. It is zero if they are not
// known.
type Advertised struct {
	Host      string // Name or IP address that clients connect to.
	Hostname  string // Name of the machine, for display.
	TCPPort   uint16
	HTTPPort  uint16
	HTTPSPort uint16 // 0 if the node does not serve HTTPS.
}

// MaxHost is the maximum length of Advertised.Host and Advertised.Hostname, in bytes.
const MaxHost = 255

// Directory is what a node knows about where clients can find topics.
type Directory struct {
	Nodes  []Release     // The members that serve clients, in order of ID.
	Topics []ListedTopic // In order of creation.
	Stale  bool          // The metadata group has no leader, so the node cannot catch up with it.
}

// ListedTopic is one topic of a Directory.
type ListedTopic struct {
	Name     string
	ID       uint32 // Differs from that of any earlier topic with the same name.
	Leader   uint64 // ID of the node that leads the first partition; 0 if none is known.
	Channels []ListedChannel
}

// ListedChannel is one channel of a ListedTopic.
type ListedChannel struct {
	Name string
	ID   uint32 // Differs from that of any earlier channel with the same name.
}
