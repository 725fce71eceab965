package state

import (
	"fmt"
	"slices"

	"pestle/broker/codec"
)

// KindMembership is the kind of a Membership entry. It needs feature level 2.
const KindMembership = 17

// Membership is the metadata entry that adds a node, removes one, or records a node's new
// address. Applying it a second time has no effect.
type Membership struct {
	Verb    uint8
	Node    uint64
	Address string // peer address of Node; empty for MembershipRemove
}

// The values of Membership.Verb.
const (
	MembershipAdd    = 1 // has no effect if the ID is or was in use
	MembershipRemove = 2 // has no effect on the last member, so that concurrent removals cannot empty the cluster
	MembershipMove   = 3
)

// Encode returns the payload of the entry.
func (e Membership) Encode() []byte {
	return codec.AppendWord(codec.AppendUint([]byte{Version2, e.Verb}, e.Node), e.Address)
}

// DecodeMembership reads the payload of a KindMembership.
func DecodeMembership(in []byte) (Membership, error) {
	d := newDecoder2(in)
	e := Membership{Verb: d.Byte(), Node: d.Uint(), Address: d.Text(MaxAddress)}
	if d.Err == nil && (e.Verb < MembershipAdd || e.Verb > MembershipMove || e.Node == 0) {
		d.Fail(fmt.Errorf("invalid verb %d or node ID %d", e.Verb, e.Node))
	}
	return e, d.End()
}

// applyMembership applies a Membership entry.
func (m *Metadata) applyMembership(payload []byte) error {
	e, err := DecodeMembership(payload)
	if err != nil {
		return fmt.Errorf("membership entry: %w", err)
	}
	switch x := m.Member(e.Node); {
	case x == nil && e.Verb == MembershipAdd:
		m.AddMember(e.Node, e.Address)
		m.Member(e.Node).Added = true
	case x == nil || x.Retired:
	case e.Verb == MembershipMove:
		x.Address = e.Address
	case e.Verb == MembershipRemove && slices.ContainsFunc(m.Members, func(other member) bool { return !other.Retired && other.ID != e.Node }):
		m.ChangeMembers(MembersChange{Verb: MemberReplace, Node: e.Node})
	}
	return nil
}
