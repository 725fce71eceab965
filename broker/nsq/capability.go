package nsq

import (
	"encoding/json"
	"slices"
)

// Capabilities is a set of additions to the NSQ protocol, which a client asks for in IDENTIFY.
// Its JSON form is a list of names. docs/broker/protocol.md describes the additions.
type Capabilities uint32

// The capabilities.
const (
	CapReceipts Capabilities = 1 << iota // a publish is answered with a Receipt, and its failure leaves the connection open
	CapDelay                             // DelayField in PUB_EXT
	CapReject                            // REJECT
	CapPostpone                          // POSTPONE
	CapPull                              // PULL
	CapPing                              // PING
	CapCauses                            // a forbidden publish leaves the connection open, and a PULL reports an outage; it needs CapReceipts
	CapOrigin                            // each message has an Origin
	CapAuth                              // the response to IDENTIFY asks for AUTH whenever the server accepts it
	CapRetries                           // AgeField in PUB_EXT

	// AllCapabilities holds every capability.
	AllCapabilities = CapRetries<<1 - 1
)

// capabilityNames returns the names in the order of their bits.
func capabilityNames() []string {
	return []string{"receipts", "delay", "reject", "postpone", "pull", "ping", "causes", "origin", "auth", "retries"}
}

// Has reports whether the set contains all of the wanted capabilities.
func (c Capabilities) Has(wanted Capabilities) bool { return c&wanted == wanted }

// MarshalJSON returns the list of names.
func (c Capabilities) MarshalJSON() ([]byte, error) {
	names := []string{}
	for bit, name := range capabilityNames() {
		if c.Has(1 << bit) {
			names = append(names, name)
		}
	}
	return json.Marshal(names)
}

// UnmarshalJSON reads a list of names. It ignores unknown names and any other kind of value,
// because nsqd accepts an IDENTIFY whatever this field holds.
func (c *Capabilities) UnmarshalJSON(in []byte) error {
	var names []string
	_ = json.Unmarshal(in, &names) // leaves empty what is not a name
	*c = 0
	for bit, name := range capabilityNames() {
		if slices.Contains(names, name) {
			*c |= 1 << bit
		}
	}
	return nil
}

// Offer sets the capabilities that the session confirms, which the caller must implement. A
// session that offers any also accepts Identity.MaxInFlightBytes. A new session offers none.
func (s *Session) Offer(c Capabilities) { s.offered = c }

// agreeOnCapabilities sets the additions that a client gets. It learns of them only through
// feature negotiation.
func (s *Session) agreeOnCapabilities(id *Identity, asked identifyRequest) *refusal {
	if !asked.FeatureNegotiation || s.offered == 0 {
		return nil
	}
	if asked.MaxInFlightBytes < 0 {
		return invalidField("max in flight bytes", asked.MaxInFlightBytes)
	}
	id.Capabilities, id.MaxInFlightBytes = asked.Capabilities&s.offered, asked.MaxInFlightBytes
	return nil
}

// can reports whether the client has negotiated a capability.
func (s *Session) can(c Capabilities) bool { return s.identity.Capabilities.Has(c) }
