package faults

import (
	"cmp"
	"slices"

	"pestle/internal/worlds"
)

// partition describes the fault that splits the network so that some processes cannot reach
// others. It takes effect on all links at once. Data in flight on a cut link is treated as
// lost and is retransmitted after healing.
func partition() Spec {
	return Spec{
		Kind:     Partition,
		Class:    OfNetwork,
		Does:     "the network is split according to the shape parameter, and traffic between separated processes is silently dropped",
		Imitates: "a failed switch, cable or route",
		Survives: "sends time out with an unknown outcome, clients that still reach a broker continue, and all resume after the fault",
		ForIs:    "the time until the partition is healed",
		MinFor:   millisecond,
		MaxFor:   10 * minute,
		Params: []Param{
			{Name: "shape", Unit: NoNumber, Is: "the way in which the processes are split"},
			{Name: "side", Unit: NoNumber, Is: "the processes on one side of the partition, or for a ring partition their order in the ring; chosen at random", Optional: true},
			{Name: "among", Unit: NoNumber, Is: "which processes the partition splits; if the target is a broker of a cluster, it splits only the brokers", Optional: true},
		},
		Worlds:       worlds.Names(),
		Roles:        everyRole(),
		Severs:       true,
		HoldsPackets: true,
		ByProxy:      true,
	}
}

// Shape is the topology of a partition: which processes are cut off from which.
type Shape string

// The topologies of a network partition.
const (
	Halves  Shape = "halves"  // the processes in Fault.Side, which include the target, are cut off from all others
	Isolate Shape = "isolate" // the target is cut off from all other processes
	Ring    Shape = "ring"    // Fault.Side lists all processes as a ring, target first; each reaches only the two next to it
	Bridge  Shape = "bridge"  // the processes in Fault.Side are cut off from the rest, but the target reaches both groups
	OneWay  Shape = "one-way" // packets from the target are dropped; packets to it arrive

	Majority Shape = "majority" // a bare majority of brokers, including the target, is cut off from the rest
	Minority Shape = "minority" // the largest minority of brokers, including the target, is cut off from the rest
)

// splits reports whether the partition divides the processes into two groups, with the
// target's group listed in Fault.Side.
func (s Shape) splits() bool { return s == Halves || s == Majority || s == Minority }

// Form describes a partition shape, for scenario validation and for documentation.
type Form struct {
	Shape  Shape
	Does   string
	SideIs string // the meaning of Fault.Side for this shape; "" if Side is unused

	// Brokers is true if the shape partitions only the brokers of a cluster and leaves
	// clients unaffected.
	Brokers bool
}

// Shapes returns the descriptions of all partition shapes.
func Shapes() []Form {
	return []Form{
		{Shape: Halves, Does: "The processes form two halves that cannot reach each other.", SideIs: "the half that contains the target"},
		{Shape: Isolate, Does: "The target is cut off from all other processes."},
		{Shape: Ring, Does: "The processes form a ring, and each reaches only its two neighbours.", SideIs: "all processes in ring order, beginning with the target"},
		{Shape: Bridge, Does: "Two halves cannot reach each other, but the target reaches both.", SideIs: "one half"},
		{Shape: OneWay, Does: "Traffic from the target is dropped, but traffic to it arrives."},
		{Shape: Majority, Does: "The smallest majority of the brokers, including the target, is separated from the other brokers.", SideIs: "the majority", Brokers: true},
		{Shape: Minority, Does: "The largest minority of the brokers, including the target, is separated from the other brokers.", SideIs: "the minority", Brokers: true},
	}
}

// FindShape returns the description of a shape.
func FindShape(s Shape) (Form, bool) {
	for _, f := range Shapes() {
		if f.Shape == s {
			return f, true
		}
	}
	return Form{}, false
}

// Hits reports whether the network fault f affects traffic from one process to another.
// Targets such as "leader" must already be resolved to process names.
func (f Fault) Hits(from, to string) bool {
	if f.Kind == Partition {
		return f.Severs(from, to)
	}
	among := cmp.Or(f.Among, f.Kind.Spec().Among)
	if among != "" && (roleOf(from) != among || roleOf(to) != among) {
		return false
	}
	touches := from != to && (from == f.Target || to == f.Target)
	return touches && (f.Peer == "" || from == f.Peer || to == f.Peer)
}

// Severs reports whether the partition f blocks traffic from one process to another.
func (f Fault) Severs(from, to string) bool {
	if from == to || f.Among != "" && (roleOf(from) != f.Among || roleOf(to) != f.Among) {
		return false
	}
	switch f.Shape {
	case Halves, Majority, Minority:
		return slices.Contains(f.Side, from) != slices.Contains(f.Side, to)
	case Isolate:
		return from == f.Target || to == f.Target
	case Ring:
		return !neighbours(f.Side, from, to)
	case Bridge:
		return from != f.Target && to != f.Target && slices.Contains(f.Side, from) != slices.Contains(f.Side, to)
	case OneWay:
		return from == f.Target
	}
	return false
}

// neighbours reports whether a and b are adjacent in circle.
func neighbours(circle []string, a, b string) bool {
	i, j := slices.Index(circle, a), slices.Index(circle, b)
	if i < 0 || j < 0 {
		return false
	}
	return (i+1)%len(circle) == j || (j+1)%len(circle) == i
}
