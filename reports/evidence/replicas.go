package evidence

import (
	"maps"
	"slices"
	"strings"
)

// DifferenceKind says how replicas differ. Programs read it from JSON files, so a value never
// changes.
type DifferenceKind string

// The kinds of differences.
const (
	Diverged DifferenceKind = "content"  // replicas at the same position hold different data
	Apart    DifferenceKind = "position" // replicas stay at different positions
)

// Difference describes replicas that the system considers current although they differ.
type Difference struct {
	Of       string         `json:"of"`       // what the replicas are copies of
	Kind     DifferenceKind `json:"kind"`     // either content or position
	Promised bool           `json:"promised"` // the system promises that this cannot happen, so it fails the run
	Copies   []Copy         `json:"replicas"`
}

// Copy is the state of one current replica.
type Copy struct {
	Process  string `json:"process"`
	Position string `json:"position"`
	Content  string `json:"content,omitempty"`
}

// String describes the difference in a clause, with the state of each replica.
func (d Difference) String() string {
	var states []string
	for _, c := range d.Copies {
		states = append(states, strings.TrimSuffix(c.Process+" has "+c.Position+", "+c.Content, ", "))
	}
	return "the replicas of " + d.Of + " differ although the system considers them up to date: " + strings.Join(states, "; ")
}

// Compare returns the names of the things that have at least two current replicas, and the
// differences between those replicas. A replica that the system reports as lagging is ignored.
func Compare(nodes []NodeView) (compared []string, differences []Difference) {
	copies, inexact := map[string][]Copy{}, map[string]bool{}
	for _, n := range nodes {
		for _, r := range n.Replicas {
			if r.Current {
				copies[r.Of] = append(copies[r.Of], Copy{n.Process, r.Position, r.Content})
				inexact[r.Of] = inexact[r.Of] || !r.Exact
			}
		}
	}
	for _, of := range slices.Sorted(maps.Keys(copies)) {
		list := copies[of]
		if len(list) < 2 {
			continue
		}
		compared = append(compared, of)
		diverged, apart := false, false
		for i, a := range list {
			for _, b := range list[:i] {
				apart = apart || a.Position != b.Position
				diverged = diverged || a.Position == b.Position && a.Content != b.Content && a.Content != "" && b.Content != ""
			}
		}
		switch {
		case diverged:
			differences = append(differences, Difference{Of: of, Kind: Diverged, Promised: !inexact[of], Copies: list})
		case apart:
			differences = append(differences, Difference{Of: of, Kind: Apart, Copies: list})
		}
	}
	return compared, differences
}

// Lasting returns the differences of a later comparison that an earlier one showed too. A
// replica that has changed in between may be catching up, so its difference does not count.
// Only the positions of diverged replicas may advance, as heartbeats make them do.
func Lasting(earlier, later []Difference) (lasting []Difference) {
	for _, now := range later {
		if slices.ContainsFunc(earlier, func(then Difference) bool {
			return then.Of == now.Of && then.Kind == now.Kind && slices.EqualFunc(then.Copies, now.Copies, func(a, b Copy) bool {
				return a.Process == b.Process && a.Content == b.Content && (a.Position == b.Position || now.Kind == Diverged)
			})
		}) {
			lasting = append(lasting, now)
		}
	}
	return lasting
}
