package lookupd

import (
	"net/http"
	"strings"
)

// Producer is nsqlookupd's description of a broker.
type Producer struct {
	RemoteAddress    string `json:"remote_address"`
	Hostname         string `json:"hostname"`
	BroadcastAddress string `json:"broadcast_address"`
	TCPPort          int    `json:"tcp_port"`
	HTTPPort         int    `json:"http_port"`
	Version          string `json:"version"`
	TopologyZone     string `json:"topology_zone,omitempty"`
	TopologyRegion   string `json:"topology_region,omitempty"`

	NodeID uint64 `json:"node_id,omitempty"` // only for a Pestle node
}

// Node is a broker in the response to GET /nodes.
type Node struct {
	Producer
	Tombstones []bool   `json:"tombstones"` // one for each of Topics
	Topics     []string `json:"topics"`
}

// Nodes is the response to GET /nodes.
type Nodes struct {
	Producers []Node `json:"producers"`
}

// Topics is the response to GET /topics.
type Topics struct {
	Topics []string `json:"topics"`
}

// Channels is the response to GET /channels.
type Channels struct {
	Channels []string `json:"channels"`
}

// Lookup is the response to GET /lookup.
type Lookup struct {
	Channels  []string   `json:"channels"`
	Producers []Producer `json:"producers"`
}

// acceptV1 is the Accept header of NSQ's own programs and of the current client libraries.
const acceptV1 = "application/vnd.nsq; version=1.0"

// AcceptsV1 reports whether a request has the Accept header that NSQ's own programs send.
func AcceptsV1(r *http.Request) bool { return strings.Contains(r.Header.Get("Accept"), acceptV1) }

// For returns the value to send in response to r. Clients written before NSQ 1.0 send no
// Accept header and read the response from an envelope, but some current clients send none
// either. Such requests therefore get both forms in one object.
func (l Lookup) For(r *http.Request) any {
	if AcceptsV1(r) {
		return l
	}
	return struct {
		Lookup
		StatusCode int    `json:"status_code"`
		StatusText string `json:"status_txt"`
		Data       Lookup `json:"data"`
	}{l, http.StatusOK, "OK", l}
}
