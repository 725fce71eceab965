package brokerapi

// Info is the response to GET /info, with NSQ's keys in NSQ's order. Durations are in
// nanoseconds.
type Info struct {
	Version                string `json:"version"`
	BroadcastAddress       string `json:"broadcast_address"`
	Hostname               string `json:"hostname"`
	HTTPPort               int    `json:"http_port"`
	TCPPort                int    `json:"tcp_port"`
	StartTime              int64  `json:"start_time"`
	MaxHeartbeatInterval   int64  `json:"max_heartbeat_interval"`
	MaxOutputBufferSize    int64  `json:"max_output_buffer_size"`
	MaxOutputBufferTimeout int64  `json:"max_output_buffer_timeout"`
	MaxDeflateLevel        int    `json:"max_deflate_level"`
	TopologyZone           string `json:"topology_zone"`
	TopologyRegion         string `json:"topology_region"`
	HTTPSPort              int    `json:"https_port,omitempty"` // not in NSQ
	StartTimeNS            int64  `json:"start_time_ns"`        // not in NSQ; StartTime in nanoseconds
}
