package state

import (
	"cmp"
	"fmt"
	"slices"

	"pestle/broker/internal/codec"
)

// KindAccess is the kind of an AccessChange entry, which belongs to the metadata group.
const KindAccess = 29

// tagAccess marks the section of the metadata's checkpoint that holds the AccessRules. Its one
// record is the revision, the number of rules, and the rules.
const tagAccess = 24

// Limits of the access rules, in encoded bytes. Every journal file starts with a copy of them.
const (
	MaxAccessRule  = 16 << 10
	MaxAccessRules = 1 << 20
)

// hashSize is the size of a token's hash, in bytes.
const hashSize = 32

// AccessRule gives grants to the clients that have a token or a certificate. The core stores the
// rules, and the driver enforces them.
type AccessRule struct {
	Certificate bool // Name is the common name of a certificate, not the name of a token
	Name        string
	Hash        string // SHA-256 of the token; empty for a certificate
	Expires     int64  // in seconds since the Unix epoch; 0 for never
	Grants      string // separated by spaces
}

func (r AccessRule) append(dst []byte) []byte {
	dst = codec.AppendWord(codec.AppendWord(codec.AppendUint(dst, codec.Bit(r.Certificate)), r.Name), r.Hash)
	return codec.AppendWord(codec.AppendInt(dst, r.Expires), r.Grants)
}

// Size returns the number of bytes that the rule takes in a checkpoint.
func (r AccessRule) Size() int { return len(r.append(nil)) }

// decodeAccessRule reads a rule. Unless whole is set, only its kind and name must be present.
func decodeAccessRule(d *codec.Decoder, whole bool) AccessRule {
	r := AccessRule{Certificate: d.Bool(), Name: d.Text(MaxAccessRule), Hash: d.Text(hashSize), Expires: d.Int(), Grants: d.Text(MaxAccessRule)}
	identified := r.Certificate && r.Hash == "" || !r.Certificate && len(r.Hash) == hashSize
	if d.Err == nil && (r.Name == "" || whole && (!identified || r.Grants == "")) {
		d.Fail(fmt.Errorf("an access rule lacks its name, its hash or its grants"))
	}
	return r
}

func compareAccessRules(a, b AccessRule) int {
	return cmp.Or(cmp.Compare(codec.Bit(a.Certificate), codec.Bit(b.Certificate)), cmp.Compare(a.Name, b.Name))
}

// AccessChange is the entry that adds a rule, or that removes the rule with the same kind and
// name. It needs feature level 3. An addition has no effect if AccessRules.Obstacle finds one.
type AccessChange struct {
	Remove bool
	Rule   AccessRule
}

// Encode returns the payload of the entry.
func (e AccessChange) Encode() []byte {
	return e.Rule.append(codec.AppendUint([]byte{Version3}, codec.Bit(e.Remove)))
}

// DecodeAccessChange reads the payload of a KindAccess.
func DecodeAccessChange(in []byte) (AccessChange, error) {
	d := decoderOf(in, Version3)
	e := AccessChange{Remove: d.Bool()}
	e.Rule = decodeAccessRule(d, !e.Remove)
	return e, d.End()
}

// AccessRules holds the cluster's access rules.
type AccessRules struct {
	Revision uint64       // counts the changes
	List     []AccessRule // tokens first, and then sorted by name

	bytes int // sum of the rules' sizes
}

// Find returns the rule that has the same kind and name as r, and whether there is one.
func (a *AccessRules) Find(r AccessRule) (AccessRule, bool) {
	if i, found := slices.BinarySearchFunc(a.List, r, compareAccessRules); found {
		return a.List[i], true
	}
	return AccessRule{}, false
}

// Obstacle is a reason why a rule cannot be added.
type Obstacle uint8

// The obstacles.
const (
	NoObstacle Obstacle = iota
	NameUsed
	HashUsed // the token would survive the revocation of either name
	RulesFull
)

// Obstacle returns what prevents the addition of a rule.
func (a *AccessRules) Obstacle(r AccessRule) Obstacle {
	switch _, found := a.Find(r); {
	case found:
		return NameUsed
	case !r.Certificate && slices.ContainsFunc(a.List, func(other AccessRule) bool { return other.Hash == r.Hash }):
		return HashUsed
	case a.bytes+r.Size() > MaxAccessRules:
		return RulesFull
	}
	return NoObstacle
}

func (m *Metadata) applyAccess(payload []byte) error {
	e, err := DecodeAccessChange(payload)
	if err != nil {
		return fmt.Errorf("access entry: %w", err)
	}
	a := &m.Access
	m.work.Add(len(a.List) / valuesPerWork)
	switch i, found := slices.BinarySearchFunc(a.List, e.Rule, compareAccessRules); {
	case e.Remove && found:
		a.bytes -= a.List[i].Size()
		a.List = slices.Delete(a.List, i, i+1)
	case !e.Remove && a.Obstacle(e.Rule) == NoObstacle:
		a.bytes += e.Rule.Size()
		a.List = slices.Insert(a.List, i, e.Rule)
	default:
		return nil
	}
	a.Revision++
	return nil
}

func (m *Metadata) accessSection() section {
	s, a := section{tag: tagAccess}, &m.Access
	if a.Revision == 0 {
		return s
	}
	m.work.Add(len(a.List) / valuesPerWork)
	s.data = appendUints(nil, a.Revision, uint64(len(a.List)))
	for _, r := range a.List {
		s.data = r.append(s.data)
	}
	return s
}

func (m *Metadata) loadAccess(d *codec.Decoder) {
	a := AccessRules{Revision: d.Uint()}
	for range d.Count(5) {
		r := decodeAccessRule(d, true)
		if n := len(a.List); n > 0 && compareAccessRules(a.List[n-1], r) >= 0 {
			d.Fail(fmt.Errorf("the access rules are out of order"))
		}
		a.List, a.bytes = append(a.List, r), a.bytes+r.Size()
	}
	if m.Access = a; m.Level < Level3 || a.Revision == 0 {
		d.Fail(fmt.Errorf("access rules need feature level %d and a revision", Level3))
	}
}
