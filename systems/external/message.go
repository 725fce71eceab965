package external

import (
	"encoding/json"
	"net"
	"strconv"

	"pestle/systems"
	"pestle/workload"
)

// Protocol is the version of the protocol that Pestle speaks.
const Protocol = 1

// The operations of a Request.
const (
	OpHello   = "hello"
	OpSend    = "send"
	OpOpen    = "open"
	OpFetch   = "fetch"
	OpFinish  = "finish"
	OpRequeue = "requeue"
	OpTouch   = "touch"
	OpReady   = "ready"
	OpCreate  = "create"
	OpSurvey  = "survey"
	OpKept    = "kept"
)

// The roles in which a program is started.
const (
	RoleProducer = "producer"
	RoleConsumer = "consumer"
	RoleAdmin    = "admin"
)

// The events that a consumer of a log may write without being asked.
const (
	EventAssigned  = "assigned"
	EventCommitted = "committed"
)

// CanOrderingKeys is the word under "can" with which a program asks for Request.OrderingKeys.
const CanOrderingKeys = "ordering_keys"

// Node is a broker, as a program sees it.
type Node struct {
	Name       string `json:"name"`
	Address    string `json:"address"` // host:port for clients
	Host       string `json:"host"`
	Port       int    `json:"port"`
	Advertised string `json:"advertised,omitempty"` // host:port that the cluster advertises, if Address is Pestle's proxy
	HTTP       string `json:"http,omitempty"`       // host:port of the admin API; only for the admin role
}

// NodeOf describes a node for the admin role.
func NodeOf(n systems.Node) Node {
	node := brokerNode(workload.Broker{Name: n.Name, Address: n.TCP})
	node.HTTP = n.Call
	return node
}

// NodesOf calls NodeOf for each node.
func NodesOf(nodes []systems.Node) []Node {
	list := make([]Node, len(nodes))
	for i, n := range nodes {
		list[i] = NodeOf(n)
	}
	return list
}

func brokerNode(b workload.Broker) Node {
	host, port, _ := net.SplitHostPort(b.Address) // the harness has checked the address
	number, _ := strconv.Atoi(port)
	n := Node{Name: b.Name, Address: b.Address, Host: host, Port: number}
	if b.Known != b.Address {
		n.Advertised = b.Known
	}
	return n
}

// Hello holds the fields of the first request. Start fills in Protocol.
type Hello struct {
	Protocol     int               `json:"protocol"`
	Role         string            `json:"role"`
	Name         string            `json:"name"`
	System       string            `json:"system"` // the target's kind
	Brokers      []Node            `json:"brokers"`
	Channels     []string          `json:"channels,omitzero"`
	InFlight     int               `json:"in_flight,omitzero"`
	LeaseMS      int64             `json:"lease_ms"`
	Settings     map[string]string `json:"settings"`
	Consumed     []string          `json:"consumed,omitzero"` // positions that this consumer received before it was restarted
	AtMostOnce   bool              `json:"at_most_once,omitzero"`
	Idempotent   bool              `json:"idempotent,omitzero"`
	Certificates string            `json:"certificates,omitzero"` // directory with the run's TLS certificates
}

// Request is a line that Pestle writes. Op decides which fields are set. A pointer field is
// one that the operation always has, even if its value is zero.
type Request struct {
	ID int64  `json:"id"` // set by Pipe.Call
	Op string `json:"op"`
	*Hello

	Topic        string          `json:"topic,omitzero"`
	Channel      *string         `json:"channel,omitzero"`
	Bodies       [][]byte        `json:"bodies,omitzero"`
	Keys         []string        `json:"keys,omitzero"`          // the ID of each message in Bodies
	OrderingKeys []string        `json:"ordering_keys,omitzero"` // the key of each message in Bodies, if the program can CanOrderingKeys
	Try          string          `json:"try,omitzero"`
	DelayMS      *int64          `json:"delay_ms,omitzero"`
	WithinMS     int64           `json:"within_ms,omitzero"`
	Broker       *Node           `json:"broker,omitzero"`
	Most         int             `json:"most,omitzero"`
	WaitMS       int64           `json:"wait_ms,omitzero"`
	Handle       json.RawMessage `json:"handle,omitzero"`
	Node         *Node           `json:"node,omitzero"`
	Nodes        []Node          `json:"nodes,omitzero"`
	Consumers    []string        `json:"consumers,omitzero"` // the names of the channel's consumers, as in their hello
	From         *string         `json:"from,omitzero"`
}

// Answer is a line that a program writes: the answer to the request with the same ID, or an
// event.
type Answer struct {
	ID      *int64  `json:"id"`
	Error   *string `json:"error"`   // nil if the request succeeded
	Refused bool    `json:"refused"` // the failed request certainly had no effect
	Cause   string  `json:"cause"`   // why a send failed, as one of the Cause… constants of package history; optional

	// The answer to hello.
	Protocol int      `json:"protocol"`
	Version  string   `json:"version"` // also in the answer to ready, where it is the node's version
	Parallel int      `json:"parallel"`
	Can      []string `json:"can"`

	// The answers to send, fetch and kept.
	Positions  []string   `json:"positions"`
	Duplicate  bool       `json:"duplicate"` // the broker recognized the idempotency key of a send
	Deliveries []Delivery `json:"deliveries"`
	Bodies     [][]byte   `json:"bodies"`
	Next       string     `json:"next"`

	// The answers to ready and survey.
	Ready  *bool            `json:"ready"`
	Apart  string           `json:"apart"`
	Leader string           `json:"leader"`
	Left   map[string]int64 `json:"left"`
	Behind []string         `json:"behind"`

	// An event.
	Event    string `json:"event"`
	Position string `json:"position"`
	Round    int    `json:"round"`

	line string // the start of the line, for error messages
}

// Delivery is one message in the answer to fetch.
type Delivery struct {
	Handle   json.RawMessage `json:"handle"` // any JSON value; Pestle returns it unchanged
	Body     []byte          `json:"body"`
	Position string          `json:"position"`
	Attempts int             `json:"attempts"` // 0 if the system does not count deliveries
	Broker   string          `json:"broker"`
}
