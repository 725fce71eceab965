package step

// ClientStats describes one connection.
type ClientStats struct {
	ClientID, Hostname, UserAgent, RemoteAddress string
	State                                        int // NSQ's numbers: 0 init, 3 subscribed, 4 closing
	Ready, InFlight                              int64
	MessageCount, FinishCount, RequeueCount      int64
	Conn                                         ConnID // Identifies the connection on its node.
	ConnectedWall                                int64
	Relayed                                      int64 // The part of InFlight that came through the relay.

	SampleRate                   int64 // Percentage of the messages that the client receives; 0 means all.
	TopologyZone, TopologyRegion string
	Published                    *PubCounts // nil if the client has not published. A pointer keeps ClientStats comparable.

	Deflate, Snappy               bool
	TLS                           bool
	TLSVersion, TLSCipherSuite    string
	Authed                        bool
	AuthIdentity, AuthIdentityURL string
}

// PubCounts lists the topics to which a connection has published, sorted by name.
type PubCounts []PubCount

// PubCount is the number of messages that a connection has sent to one topic.
type PubCount struct {
	Topic string
	Count int64
}
