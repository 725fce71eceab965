package state

import "fmt"

// Shared is a node's copy of all replicated state: the metadata and the data groups.
type Shared struct {
	Meta   *Metadata
	Groups []*Group // group g is Groups[g-1]
	Keeper Keeper   // manages this node's storage for the messages of all groups
	// Malformed describes the first entry that this node created and then had to refuse, or is
	// empty. It is not replicated. It indicates a bug, which the simulator reports.
	Malformed string
	// Work counts the loop iterations and events of the packages that use this state, as a
	// deterministic measure of CPU cost.
	Work Work
	// AppliedSize measures the entries that have caused that work.
	AppliedSize AppliedSize
}

// Group returns the data group with the given ID, creating it if necessary.
func (s *Shared) Group(id uint32) *Group {
	for uint32(len(s.Groups)) < id {
		s.Groups = append(s.Groups, &Group{Keep: s.Keeper})
	}
	return s.Groups[id-1]
}

// PartitionOf returns the partition of a topic, nil when it is not open yet.
func (s *Shared) PartitionOf(t *Topic) *Partition {
	return s.Group(t.Group).Partition(t.Partition)
}

// GroupOf returns the ID of the group that contains the partition.
func (s *Shared) GroupOf(p *Partition) uint32 {
	for i, g := range s.Groups {
		if g.Partition(p.ID) == p {
			return uint32(i + 1)
		}
	}
	panic(fmt.Sprintf("state: partition %d is in no group", p.ID))
}
