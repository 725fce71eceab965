// Package control defines the HTTP protocol with which the harness injects disk faults,
// clock faults and power loss into Pestle's broker. It contains the message types and the
// client; cmd/internal/controlport is the server. The broker of BrokerCommand listens at --chaos-address.
// `pestle broker` and pestled have no such port.
//
//	method and path     request       response
//	POST /impose        Imposition    {}: the fault is active
//	POST /lift          Lifting       Lifted: the fault is healed
//	POST /power-loss    PowerLoss     Loss: the files are rolled back; now kill the process
//	GET  /status                      Status
//
// A failed request gets a Refusal with status 400 if it is invalid, 409 if the current
// state forbids it, or 500 if the real disk failed. Requests are idempotent. Only media
// damage survives a restart of the process; other active faults must be injected again.
//
//	c := control.NewClient("127.0.0.1:4199")
//	err := c.Impose(ctx, fault, seed)
//	bites, err := c.Lift(ctx, fault.Ref)
//	loss, err := c.PowerLoss(ctx, seed)
package control

import "pestle/faults"

// BrokerCommand is the hidden command of pestle that runs a broker with a control port.
const BrokerCommand = "chaos-broker"

// Felt is the format of the line that a broker logs when a fault first takes effect. Its
// argument is the fault's number in the plan.
const Felt = "this broker feels fault %d\n"

// MetMessages is like Felt, for the first failed call on a file that holds messages.
const MetMessages = "fault %d has met a file that holds messages\n"

// MaxRequest is the longest body of a request in bytes.
const MaxRequest = 64 << 10

// Imposition is a request to inject a fault. Only the fault's Ref, Kind and kind-specific
// parameters are used.
type Imposition struct {
	Fault faults.Fault `json:"fault"`
	Seed  uint64       `json:"seed"` // determines all random choices of the fault
}

// Lifting is a request to heal a fault.
type Lifting struct {
	Ref int `json:"ref"`
}

// Lifted is the response to a Lifting request.
type Lifted struct {
	Bites int64 `json:"bites"` // how often the fault took effect in this process
}

// PowerLoss is a request to simulate a power loss.
type PowerLoss struct {
	Seed uint64 `json:"seed"`
}

// Status describes a process's active faults and the state of its disk and clock.
type Status struct {
	PowerLost bool      `json:"power_lost"`
	Lying     bool      `json:"lying"` // the disk acknowledges syncs without making data durable
	Faults    []Imposed `json:"faults"`
	Clock     Clock     `json:"clock"`
}

// Imposed describes an active fault. Bites counts how often it has taken effect.
type Imposed struct {
	Ref   int         `json:"ref"`
	Kind  faults.Kind `json:"kind"`
	Bites int64       `json:"bites"`

	MetMessages bool `json:"met_messages,omitempty"` // it has failed a call on a file that holds messages
}

// Clock describes how a process's clocks deviate from the machine's time.
type Clock struct {
	Offset int64 `json:"offset"` // ns by which the wall clock is ahead of the machine's
	Drift  int64 `json:"drift"`  // rate error of both clocks in ppm; positive means fast
	Frozen bool  `json:"frozen"`
}

// Refusal is the response body of a failed request.
type Refusal struct {
	Error string `json:"error"`
}

// Carries reports whether faults of kind k are injected with POST /impose. A power loss is
// injected through the same HTTP port, but has its own endpoint.
func Carries(k faults.Kind) bool {
	switch k {
	case faults.DiskFull, faults.DiskSlow, faults.DiskStuck, faults.DiskReadError, faults.DiskWriteShort,
		faults.FsyncError, faults.BitRot, faults.MisdirectedWrite, faults.LostWrite,
		faults.ClockJump, faults.ClockDrift, faults.ClockFreeze:
		return true
	}
	return false
}
