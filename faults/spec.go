package faults

import (
	"cmp"
	"slices"
	"strings"
)

// Spec describes one kind of fault. Code asks it for a trait, and does not compare kinds. Only an injector
// needs to know which kind it has.
type Spec struct {
	Kind     Kind
	Noun     string // what a sentence calls the fault, if the kind's name does not read well
	Class    Class
	Does     string   // one sentence on the fault's effect on its target
	Imitates string   // the real-world failure that the fault models
	Survives string   // the guarantees that must hold despite the fault
	ForIs    string   // what a fault's duration (Fault.For) means for this kind
	MinFor   int64    // minimum Fault.For, in ns
	MaxFor   int64    // maximum Fault.For, in ns; 0 if the fault is instantaneous
	Params   []Param  // parameters that the kind accepts besides its duration
	Worlds   []string // worlds in which the fault can be injected
	Roles    []Role   // roles of the processes that the fault can target

	// The effect on a process.
	Ends         bool // The process ends. After Fault.For, it is restarted or replaced.
	Graceful     bool // It ends by its own shutdown.
	NewContainer bool // It starts again in a new container, which the user's Compose files define.
	CutsPower    bool // Its machine loses what was not synced, and tells no peer.
	Erases       bool // It loses all its data, and its place in the cluster.
	Pauses       bool // It is frozen, and later goes on.
	TakesAway    bool // A broker may be unavailable: it is down, its disk is unusable, or it has exited by itself.

	// The effect on a disk.
	Fails      DiskCall // The calls that always fail in this kind of fault, or "".
	DelaysDisk bool     // Calls take longer, and none fails.

	// The effect on a link.
	Severs       bool // Nothing passes in at least one direction, not even on a new connection.
	HoldsPackets bool // The packets of open connections do not arrive, so TCP backs off.
	Silences     bool // A target that lives on is not heard on the link at all.
	Abandons     bool // One end leaves its connection, and the other does not notice.

	// What an injection needs.
	Cluster   bool     // The target must have several brokers.
	Among     Role     // The fault applies only between two processes of this role; "" for any.
	BySignal  bool     // A signal or the user's program is enough.
	ByProxy   bool     // A proxy is enough, which sees only the byte streams between clients and brokers.
	InProject bool     // It can hit a container of a Compose project. Network and disk faults need not say so.
	Commands  []string // The user's commands that inject and heal it in an existing cluster.
}

// DiskCall is a kind of call that a disk fault fails.
type DiskCall string

// Values of a DiskCall.
const (
	Reads  DiskCall = "reads"
	Writes DiskCall = "writes"
	Syncs  DiskCall = "syncs"
)

// Name returns what a sentence calls the kind, such as "power loss".
func (k Kind) Name() string { return cmp.Or(k.Spec().Noun, strings.ReplaceAll(string(k), "-", " ")) }

// In reports whether this kind of fault can be injected in the named world.
func (s Spec) In(world string) bool { return slices.Contains(s.Worlds, world) }

// Kills reports whether the fault ends its process without a shutdown.
func (s Spec) Kills() bool { return s.Ends && !s.Graceful }

// Crashes reports whether the fault kills its process, and leaves what was safely stored.
func (s Spec) Crashes() bool { return s.Kills() && !s.Loses() }

// NeedsRoot reports whether only root can inject the fault into a process outside a container.
func (s Spec) NeedsRoot() bool { return !s.BySignal && s.Class != OfOperation }

// ImpairsDisk reports whether the fault fails, delays or corrupts the operations of a broker's disk.
func (s Spec) ImpairsDisk() bool { return (s.Class == OfDisk || s.Class == OfMedia) && !s.Erases }
