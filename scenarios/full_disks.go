//det:ring0

package scenarios

import (
	"fmt"
	"slices"
	"strings"

	"pestle/history/random"
)

// FullDisks describes a period of the epilogue in which producers fill the disks of all brokers at once.
// Each data group gets one topic. Clients then free all messages.
type FullDisks struct {
	Spare     int64 `json:"spare"`     // Free bytes on each disk when the load begins.
	Size      int64 `json:"size"`      // Size of a message, in bytes.
	Producers int   `json:"producers"` // Number of producers, which are spread over the brokers and publish to every topic.

	LinkRate int64 `json:"link_rate"` // Bytes per second on each link between two brokers.
	DiskRate int64 `json:"disk_rate"` // Bytes per second that each disk stores.

	// Keepers adds a dead-letter topic to the first topic, and gives the last one a retention.
	Keepers bool   `json:"keepers,omitempty"`
	Restart bool   `json:"restart,omitempty"` // Whether all brokers are restarted once the disks are full.
	Free    string `json:"free"`              // One of the constants Free*.

	// Down says when one broker stops: one of the constants Down*, or empty for never. That broker
	// starts again after the others have freed their disks, or have no space left to store each other's entries.
	Down string `json:"down,omitempty"`
}

// Values of FullDisks.Down.
const (
	DownBeforeLoad = "before-load"
	DownWithLoad   = "with-load"
	DownWhenFull   = "when-full"
)

// Values of FullDisks.Free.
const (
	FreeByConsuming = "consume"
	FreeByEmptying  = "empty"
	FreeByDeleting  = "delete"
)

const (
	// maxFilledGroups is the most data groups of a plan. Only the feature full-disks draws more than maxGroups.
	maxFilledGroups = 12
	// minFilledFile is the smallest journal file that has the proportions of a real one.
	minFilledFile = 1 << 20
	// Each link and disk carries at least this many bytes a second, and at most this many.
	minFillRate, maxFillRate = 1 << 20, 1 << 30
)

func fullDisksFeature() feature {
	return feature{
		name: "full-disks", stream: "full-disks", uncounted: true, apply: drawFullDisks,
		about: "After the workload, producers overload a cluster with large messages in 4 to 12 Raft groups until all its disks are full. Consuming, emptying or deleting must then make it take publishes again, in half of the runs with one broker down. It includes peer-streams, and replaces overload. It applies only in simulation, and does not count towards few.features.",
	}
}

func drawFullDisks(r *random.Stream, p *Plan) {
	if !Own(p.Target) || !clustered(p.Target) {
		return
	}
	k := knobs(p)
	k.FileSize = r.Between(minFilledFile>>10, 2*minFilledFile>>10) << 10
	k.Groups = pick(r, []int64{maxGroups, 8, maxFilledGroups, maxFilledGroups})
	p.Simulation.PeerStreams = true
	p.Simulation.Overload = nil
	p.Simulation.FullDisks = &FullDisks{
		Spare:     r.Between(2*k.FileSize, 5*k.FileSize),
		Size:      k.FileSize / pick(r, []int64{16, 16, 24, 64}),
		Producers: int(r.Between(6, 24)),
		LinkRate:  pick(r, []int64{4, 16, 64}) * k.FileSize,
		DiskRate:  pick(r, []int64{8, 32, 128}) * k.FileSize,
		Keepers:   r.Permille(300),
		Restart:   r.Permille(300),
		Free:      pick(r, []string{FreeByConsuming, FreeByEmptying, FreeByDeleting}),
		Down:      pick(r, []string{"", "", "", DownBeforeLoad, DownWithLoad, DownWhenFull}),
	}
}

func (f *FullDisks) validate(p Plan) error {
	k := p.Target.Knobs
	switch {
	case !p.Simulation.PeerStreams:
		return fmt.Errorf("it needs peer_streams")
	case p.Simulation.Overload != nil:
		return fmt.Errorf("it excludes overload")
	case k == nil || k.FileSize < minFilledFile:
		return fmt.Errorf("it needs a file_size of at least %d bytes", minFilledFile)
	case !slices.Contains([]string{FreeByConsuming, FreeByEmptying, FreeByDeleting}, f.Free):
		return fmt.Errorf("free has the unknown value %q", f.Free)
	case !slices.Contains([]string{"", DownBeforeLoad, DownWithLoad, DownWhenFull}, f.Down):
		return fmt.Errorf("down has the unknown value %q", f.Down)
	}
	return firstError(
		inRange("spare", f.Spare, 2*k.FileSize, 16*k.FileSize),
		inRange("size", f.Size, k.FileSize/256, k.FileSize/16),
		inRange("producers", int64(f.Producers), 1, 64),
		inRange("link_rate", f.LinkRate, minFillRate, maxFillRate),
		inRange("disk_rate", f.DiskRate, minFillRate, maxFillRate),
	)
}

// String describes the period in one line.
func (f *FullDisks) String() string {
	parts := []string{
		fmt.Sprintf("%d producers fill %d KiB with messages of %d bytes", f.Producers, f.Spare>>10, f.Size),
		fmt.Sprintf("links at %d KiB/s", f.LinkRate>>10), fmt.Sprintf("disks at %d KiB/s", f.DiskRate>>10),
	}
	if f.Keepers {
		parts = append(parts, "dead letters and retention")
	}
	if f.Down != "" {
		parts = append(parts, "one broker down: "+f.Down)
	}
	if f.Restart {
		parts = append(parts, "a restart")
	}
	return strings.Join(append(parts, "free: "+f.Free), ", ")
}
