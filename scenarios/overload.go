//det:ring0

package scenarios

import (
	"fmt"
	"slices"
	"strings"

	"pestle/history/random"
	"pestle/internal/form"
)

// Overload describes a period of the epilogue in which clients offer more than the cluster can take.
// Groups are data groups, which are numbered from 1. A quiet topic is always in group 1.
type Overload struct {
	Bottleneck     string `json:"bottleneck"`       // One of the constants Bottleneck*.
	BytesPerSecond int64  `json:"bytes_per_second"` // Capacity of each such link or disk.
	For            int64  `json:"for"`              // Duration of the load, in ns.

	Loud        []int `json:"loud,omitempty"`         // Group of each topic that gets too much.
	Percent     int64 `json:"percent"`                // Offered load, relative to the capacity.
	Size        int64 `json:"size"`                   // Size of a loud message, in bytes.
	AtFollowers bool  `json:"at_followers,omitempty"` // Whether producers connect to followers instead of leaders.
	Burst       int64 `json:"burst,omitempty"`        // Length of a burst and of the pause after it, in ns; 0 for a steady load.

	OtherQuiet int `json:"other_quiet"` // Group of the second quiet topic.
	// Modest adds a topic to group 1 that gets messages of the loud size, at half of its fair share.
	Modest bool `json:"modest,omitempty"`

	Beside    string `json:"beside,omitempty"`     // "", or one of the constants Beside*.
	DeadGroup int    `json:"dead_group,omitempty"` // Group of the dead-letter topic.
}

// Values of Overload.Bottleneck.
const (
	BottleneckLink = "link"        // each direction between two brokers
	BottleneckIn   = "into-node"   // all links into a broker together
	BottleneckOut  = "out-of-node" // all links out of a broker together
	BottleneckDisk = "disk"
)

// Values of Overload.Beside.
const (
	BesideDeadLetters = "dead-letters" // a backlog in group 1 fails into a dead-letter topic
	BesideSnapshot    = "snapshot"     // a follower of group 1 returns, and has missed a backlog
	BesideSlowNode    = "slow-node"    // only the leader of the second quiet topic has the bottleneck
	BesideReset       = "reset"        // the connections between the brokers break as the load ends
)

const (
	minOverloadRate, maxOverloadRate = 128 << 10, 16 << 20
	minOverloadSize                  = 64
	// A link or disk carries at least this many loud messages a second. One message then takes
	// far less than an election timeout.
	minMessageRate = 20
)

func overloadFeature() feature {
	return feature{
		name: "overload", stream: "overload", uncounted: true, apply: drawOverload,
		about: "After the workload, the links or disks of a cluster get a low capacity, and clients offer more than that: in one Raft group or several, steadily or in bursts, and beside dead letters, a snapshot or one slow broker. It includes peer-streams. It applies only in simulation, and does not count towards few.features.",
	}
}

func drawOverload(r *random.Stream, p *Plan) {
	if !Own(p.Target) || !clustered(p.Target) {
		return
	}
	o := &Overload{
		Bottleneck:  pick(r, []string{BottleneckLink, BottleneckIn, BottleneckOut, BottleneckDisk}),
		For:         10 * second,
		Loud:        pick(r, [][]int{{1}, {1}, {1, 1}, {1, 2}, {1, 4}, {1, 2, 3}, {1, 2, 3}}),
		Percent:     r.Between(150, 400),
		Size:        pick(r, []int64{512, 2 << 10, 8 << 10, 8 << 10, 16 << 10, 32 << 10}),
		AtFollowers: r.Permille(400),
		OtherQuiet:  int(r.Between(2, maxGroups)),
		Modest:      r.Permille(300),
		Beside:      pick(r, []string{"", "", "", BesideReset, BesideDeadLetters, BesideDeadLetters, BesideSnapshot, BesideSnapshot, BesideSlowNode}),
	}
	// Small messages get a low capacity, because their number decides the cost of a run.
	o.BytesPerSecond = max(r.Between(192, min(512, 192+o.Size/32))<<10, minMessageRate*o.Size)
	if r.Permille(250) {
		o.Burst = r.Between(1000, 3000) * millisecond
	}
	switch o.Beside {
	case BesideDeadLetters:
		o.DeadGroup = int(r.Between(1, maxGroups))
		if r.Permille(500) {
			o.Loud = nil
		}
	case BesideSlowNode:
		o.Bottleneck = pick(r, []string{BottleneckIn, BottleneckDisk})
		o.Loud, o.OtherQuiet, o.Burst = []int{1}, int(r.Between(2, 3)), 0
		o.Percent, o.For = r.Between(200, 250), 14*second
	}
	knobs(p).Groups = maxGroups
	p.Simulation.PeerStreams, p.Simulation.Overload = true, o
}

func (o *Overload) validate(p Plan) error {
	groups := int64(1)
	if k := p.Target.Knobs; k != nil {
		groups = max(1, k.Groups)
	}
	switch {
	case !p.Simulation.PeerStreams:
		return fmt.Errorf("it needs peer_streams")
	case !slices.Contains([]string{BottleneckLink, BottleneckIn, BottleneckOut, BottleneckDisk}, o.Bottleneck):
		return fmt.Errorf("the bottleneck %q is unknown", o.Bottleneck)
	case !slices.Contains([]string{"", BesideDeadLetters, BesideSnapshot, BesideSlowNode, BesideReset}, o.Beside):
		return fmt.Errorf("beside has the unknown value %q", o.Beside)
	case len(o.Loud) == 0 && o.Beside != BesideDeadLetters:
		return fmt.Errorf("it needs a loud topic or dead letters")
	}
	err := firstError(
		inRange("bytes_per_second", o.BytesPerSecond, minOverloadRate, maxOverloadRate),
		inRange("size", o.Size, minOverloadSize, o.BytesPerSecond/minMessageRate),
		inRange("for", o.For, 5*second, 120*second),
		inRange("percent", o.Percent, 1, 1000),
		inRange("burst", o.Burst, 0, o.For),
		inRange("other_quiet", int64(o.OtherQuiet), 1, groups),
	)
	for _, group := range o.Loud {
		err = firstError(err, inRange("loud", int64(group), 1, groups))
	}
	if o.Beside == BesideDeadLetters {
		err = firstError(err, inRange("dead_group", int64(o.DeadGroup), 1, groups))
	}
	return err
}

// String describes the overload in one line.
func (o *Overload) String() string {
	parts := []string{fmt.Sprintf("%s at %d KiB/s for %s", o.Bottleneck, o.BytesPerSecond>>10, form.FormatDuration(o.For))}
	if len(o.Loud) > 0 {
		parts = append(parts, fmt.Sprintf("%d%% in groups %v", o.Percent, o.Loud))
	}
	parts = append(parts, fmt.Sprintf("messages of %d bytes", o.Size), fmt.Sprintf("quiet in groups [1 %d]", o.OtherQuiet))
	if o.Modest {
		parts = append(parts, "a modest topic")
	}
	if o.AtFollowers {
		parts = append(parts, "at followers")
	}
	if o.Burst > 0 {
		parts = append(parts, "bursts of "+form.FormatDuration(o.Burst))
	}
	if o.Beside != "" {
		parts = append(parts, "beside "+o.Beside)
	}
	if o.DeadGroup != 0 {
		parts = append(parts, fmt.Sprintf("into group %d", o.DeadGroup))
	}
	return strings.Join(parts, ", ")
}
