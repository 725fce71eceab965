package state

import (
	"fmt"
	"slices"

	"pestle/broker/internal/codec"
)

// KindMembership is the kind of a Membership entry. It needs feature level 2.
const KindMembership = 17

// Membership is the metadata entry that adds a node, removes one, or records a node's new
// address. Applying it a second time has no effect.
type Membership struct {
	Verb    uint8
	Node    uint64
	Address string // peer address of Node; empty for MembershipRemove
	Old     uint64 // from MembershipReplace on, the node whose place Node takes
}

// The values of Membership.Verb.
const (
	MembershipAdd    = 1 // has no effect if the ID is or was in use
	MembershipRemove = 2 // has no effect on the last member, so that concurrent removals cannot empty the cluster
	MembershipMove   = 3

	// The steps of a replacement need feature level 3. The old node stays a full member until the
	// new one votes in every group, so whichever of the last two entries is applied first decides.
	MembershipReplace  = 4 // adds Node as the successor of Old
	MembershipComplete = 5 // removes Old, if Node is still its successor
	MembershipCancel   = 6 // removes Node, if it is still the successor of Old
)

// Encode returns the payload of the entry.
func (e Membership) Encode() []byte {
	if e.Verb >= MembershipReplace {
		return codec.AppendUint(codec.AppendWord(codec.AppendUint([]byte{Version3, e.Verb}, e.Node), e.Address), e.Old)
	}
	return codec.AppendWord(codec.AppendUint([]byte{Version2, e.Verb}, e.Node), e.Address)
}

// DecodeMembership reads the payload of a KindMembership.
func DecodeMembership(in []byte) (Membership, error) {
	version, first, last := byte(Version2), uint8(MembershipAdd), uint8(MembershipMove)
	if LevelOf(in) >= Level3 {
		version, first, last = Version3, MembershipReplace, MembershipCancel
	}
	d := decoderOf(in, version)
	e := Membership{Verb: d.Byte(), Node: d.Uint(), Address: d.Text(MaxAddress)}
	if version == Version3 {
		e.Old = d.Uint()
	}
	if d.Err == nil && (e.Verb < first || e.Verb > last || e.Node == 0 || version == Version3 && e.Old == 0) {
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
	case x == nil && e.Verb == MembershipReplace:
		m.beginReplacement(e)
	case x == nil || x.Retired:
	case e.Verb == MembershipComplete && x.Replaces == e.Old:
		m.ChangeMembers(MembersChange{Verb: MemberReplace, Node: e.Old})
	case e.Verb == MembershipCancel && x.Replaces == e.Old:
		m.ChangeMembers(MembersChange{Verb: MemberReplace, Node: e.Node})
	case e.Verb == MembershipMove:
		x.Address = e.Address
	case e.Verb == MembershipRemove && slices.ContainsFunc(m.Members, func(other member) bool { return !other.Retired && other.ID != e.Node }):
		m.ChangeMembers(MembersChange{Verb: MemberReplace, Node: e.Node})
	}
	return nil
}

// beginReplacement adds a node as the successor of another, which must not have one yet. If the old
// node is itself a successor, it is removed at once and the new node takes over its task.
func (m *Metadata) beginReplacement(e Membership) {
	old := m.Member(e.Old)
	if old == nil || old.Retired || m.Successor(e.Old) != 0 {
		return
	}
	replaces := e.Old
	if old.Replaces != 0 {
		replaces = old.Replaces
		m.ChangeMembers(MembersChange{Verb: MemberReplace, Node: e.Old})
	}
	m.AddMember(e.Node, e.Address)
	m.Member(e.Node).Replaces = replaces
}

// Successor returns the ID of the node that is about to replace a member, or 0 if there is none.
func (m *Metadata) Successor(id uint64) uint64 {
	for _, x := range m.Members {
		if x.Replaces == id && id != 0 {
			return x.ID
		}
	}
	return 0
}

// endReplacementsOf ends the replacements in which a removed node was the old or the new one.
func (m *Metadata) endReplacementsOf(removed uint64) {
	m.Member(removed).Replaces = 0
	if next := m.Successor(removed); next != 0 {
		m.Member(next).Replaces = 0
	}
}
