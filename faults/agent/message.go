package agent

import (
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"time"
)

// Op is the operation of a request or response.
type Op string

// The operations. Those in the first group inject a fault, which Request.Ref identifies.
const (
	Block    Op = "block"     // drop packets from Peers; connections stay open and time out
	Silence  Op = "silence"   // drop all incoming and outgoing packets, except on the loopback device
	Refuse   Op = "refuse"    // reset connections with Peers at both ends, and refuse new ones in both directions
	HalfOpen Op = "half-open" // reset connections with Peers locally, and hide that from the peers until healed
	Cut      Op = "cut"       // drop the packets of the connections with Peers that are open now; see Request.Count
	Shape    Op = "shape"     // delay, drop, duplicate or corrupt packets from Peers; see Shaping

	Reset Op = "reset" // reset connections with Peers at both ends; instantaneous, so it needs no healing
	Lift  Op = "lift"  // heal the fault numbered Request.Ref; succeeds even if there is no such fault

	Counters Op = "counters" // return the packet counters of every active fault
	Probe    Op = "probe"    // probe the kernel's features again; those missing at startup stay unusable
	Control  Op = "control"  // relay one HTTP request to the process in the agent's network namespace
	Resolve  Op = "resolve"  // from now on, look up the outside names at the harness; see Names
	Fence    Op = "fence"    // from now on, drop all packets to the peers, except the lookups of names

	Report  Op = "report"  // response only: the agent's first message
	Trouble Op = "trouble" // response only: an unsolicited report of a failure in the agent
)

// Limits of the protocol.
const (
	MaxLine  = 1 << 20   // maximum length of a line, in bytes
	MaxPeers = 256       // maximum number of peers in a request
	MaxBody  = 256 << 10 // maximum size of a relayed request or response body, in bytes
	MaxDelay = time.Hour // maximum value of each duration in Shaping
)

// Request is one message from the harness to the agent.
type Request struct {
	ID    uint64       `json:"id"` // set by Client, starting at 1, and echoed in the response
	Op    Op           `json:"op"`
	Ref   int          `json:"ref,omitempty"`   // identifies the fault, starting at 1; 0 if Op concerns no fault
	Peers []netip.Addr `json:"peers,omitempty"` // IPv4 addresses; empty means the whole subnet except the gateway and the agent's own address

	Count int    `json:"count,omitempty"` // how many connections a Cut affects; 0 means all
	Seed  uint64 `json:"seed,omitempty"`  // chooses those connections

	Shaping *Shaping `json:"shaping,omitempty"` // parameters of a Shape request
	Relay   *Relay   `json:"relay,omitempty"`   // the HTTP request to forward if Op is Control
	Names   *Names   `json:"names,omitempty"`   // parameters of a Resolve request
}

// Shaping specifies how incoming packets are delayed, dropped or altered. The zero value
// changes nothing. Several shapings of one peer combine: delays add up, any of them can
// drop a packet, and the lowest BytesPerSecond applies.
type Shaping struct {
	// Seed seeds the random decisions. The decisions for the k-th packet from a peer depend
	// only on Seed, the peer's address and k.
	Seed uint64 `json:"seed"`

	Loss      int `json:"loss,omitempty"`      // permille of packets to drop
	Duplicate int `json:"duplicate,omitempty"` // permille of packets to deliver twice
	Corrupt   int `json:"corrupt,omitempty"`   // permille of packets that get one payload bit flipped and the checksum fixed
	Reorder   int `json:"reorder,omitempty"`   // permille of packets to delay by ReorderBy, so that others overtake them

	ReorderBy time.Duration `json:"reorder_by,omitempty"` // extra delay of a reordered packet, in ns
	Delay     time.Duration `json:"delay,omitempty"`      // delay of every packet, in ns
	Jitter    time.Duration `json:"jitter,omitempty"`     // maximum random extra delay, in ns; packet order is preserved

	BytesPerSecond int64 `json:"bytes_per_second,omitempty"` // bandwidth limit per peer, including IP headers; 0 means no limit
	Jam            bool  `json:"jam,omitempty"`              // hold all packets until the fault is healed, then deliver them at once
}

// Relay is an HTTP request that the agent forwards to the process in its network namespace.
// The harness has no other way to reach a port that is bound to 127.0.0.1 there.
type Relay struct {
	Port   uint16 `json:"port"`
	Method string `json:"method"`
	Path   string `json:"path"` // URL path and query; must start with /
	Body   string `json:"body,omitempty"`
}

// Answer is one message from the agent: a response or an unsolicited report.
type Answer struct {
	ID  uint64 `json:"id,omitempty"` // ID of the request; 0 for an unsolicited message
	Op  Op     `json:"op"`
	At  int64  `json:"at"`            // when the kernel had applied the request, in CLOCK_MONOTONIC ns
	Err string `json:"err,omitempty"` // error text; a failed request changes nothing

	Torn      int       `json:"torn,omitempty"`      // number of connections reset by Reset, Refuse or HalfOpen
	Counters  []Hits    `json:"counters,omitempty"`  // packet counters of the healed fault (if Op is Lift) or of all faults, sorted by Ref (if Op is Counters)
	Abilities []Ability `json:"abilities,omitempty"` // kernel features, if Op is Report or Probe
	Reply     *Reply    `json:"reply,omitempty"`     // the relayed HTTP response, if Op is Control
}

// Hits counts the traffic that a fault affected. It is the evidence that the fault took
// effect.
type Hits struct {
	Ref     int   `json:"ref"`
	Packets int64 `json:"packets"`        // packets dropped, rejected or shaped
	Bytes   int64 `json:"bytes"`          // total size of those packets, including IP headers
	Torn    int64 `json:"torn,omitempty"` // connections reset

	Lost       int64 `json:"lost,omitempty"` // packets dropped by Shaping.Loss
	Duplicated int64 `json:"duplicated,omitempty"`
	Corrupted  int64 `json:"corrupted,omitempty"`
	Reordered  int64 `json:"reordered,omitempty"`
	Overflowed int64 `json:"overflowed,omitempty"` // packets dropped because the shaper's queue was full
}

// Names of the kernel features that an agent reports as abilities.
const (
	NFT     = "nft"     // nftables; required by Block and Silence
	Rejects = "reject"  // nftables can reject with an RST; required by Refuse
	Destroy = "destroy" // the kernel can abort a connection; required by Reset, HalfOpen and Refuse
	NFQueue = "nfqueue" // packets can be queued to user space; required by Shape
	RawSock = "rawsock" // raw sockets; required by Shaping.Duplicate
	TBF     = "tbf"     // the kernel's token bucket rate limiter; informational only
	Netem   = "netem"   // the kernel's delay emulation; informational only
	Numgen  = "numgen"  // nftables' random number generator; informational only
)

// Ability reports whether the kernel has one feature that the agent uses.
type Ability struct {
	Name string `json:"name"`
	OK   bool   `json:"ok"`
	Why  string `json:"why,omitempty"` // if not OK, the reason and a remedy; otherwise the mechanism used
}

// Needs returns the names of the kernel features that r requires, so that a caller can
// check them before sending it.
func (r Request) Needs() []string {
	switch r.Op {
	case Block, Silence, Cut, Resolve, Fence:
		return []string{NFT}
	case Refuse:
		return []string{NFT, Rejects, Destroy}
	case Reset:
		return []string{Destroy}
	case HalfOpen:
		return []string{NFT, Destroy}
	case Shape:
		if r.Shaping != nil && r.Shaping.Duplicate > 0 {
			return []string{NFT, NFQueue, RawSock}
		}
		return []string{NFT, NFQueue}
	}
	return nil
}

// Reply is the HTTP response to a Relay request. It can have any status code.
type Reply struct {
	Status int    `json:"status"`
	Body   string `json:"body,omitempty"`
}

// Imposes reports whether the operation injects a fault that stays active until it is
// healed.
func (o Op) Imposes() bool {
	switch o {
	case Block, Silence, Refuse, HalfOpen, Cut, Shape:
		return true
	}
	return false
}

// Validate returns an error if r is malformed.
func (r Request) Validate() error {
	switch r.Op {
	case Block, Silence, Refuse, HalfOpen, Cut, Shape, Lift:
		if r.Ref < 1 {
			return fmt.Errorf("%s: ref is %d; it must be a fault number of at least 1", r.Op, r.Ref)
		}
	case Reset, Counters, Probe, Control, Fence:
	case Resolve:
		return r.Names.validate()
	default:
		return fmt.Errorf("unknown operation %q", r.Op)
	}
	if len(r.Peers) > MaxPeers {
		return fmt.Errorf("%s: there are %d peers; at most %d are allowed", r.Op, len(r.Peers), MaxPeers)
	}
	for _, p := range r.Peers {
		if !p.Is4() {
			return fmt.Errorf("%s: peer %s is not an IPv4 address", r.Op, p)
		}
	}
	if r.Op == Shape {
		if r.Shaping == nil {
			return errors.New("shape: the request is missing its shaping field")
		}
		return r.Shaping.validate()
	}
	if r.Op == Control {
		if r.Relay == nil {
			return errors.New("control: the request is missing its relay field")
		}
		return r.Relay.validate()
	}
	return nil
}

func (s *Shaping) validate() error {
	for _, rate := range []struct {
		name string
		is   int
	}{{"loss", s.Loss}, {"duplicate", s.Duplicate}, {"corrupt", s.Corrupt}, {"reorder", s.Reorder}} {
		if rate.is < 0 || rate.is > 1000 {
			return fmt.Errorf("shape: %s is %d permille; it must be between 0 and 1000", rate.name, rate.is)
		}
	}
	for _, length := range []struct {
		name string
		is   time.Duration
	}{{"delay", s.Delay}, {"jitter", s.Jitter}, {"reorder_by", s.ReorderBy}} {
		if length.is < 0 || length.is > MaxDelay {
			return fmt.Errorf("shape: %s is %s; it must be between 0 and %s", length.name, length.is, MaxDelay)
		}
	}
	if s.BytesPerSecond < 0 {
		return fmt.Errorf("shape: %d bytes per second is not a valid bandwidth", s.BytesPerSecond)
	}
	return nil
}

func (r *Relay) validate() error {
	switch {
	case r.Port == 0:
		return errors.New("control: the port is missing")
	case r.Method != http.MethodGet && r.Method != http.MethodPost && r.Method != http.MethodPut && r.Method != http.MethodDelete:
		return fmt.Errorf("control: unsupported method %q", r.Method)
	case r.Path == "" || r.Path[0] != '/':
		return fmt.Errorf("control: path %q does not begin with /", r.Path)
	case len(r.Body) > MaxBody:
		return fmt.Errorf("control: the body has %d bytes; at most %d are allowed", len(r.Body), MaxBody)
	}
	return nil
}
