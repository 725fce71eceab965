//det:ring0

package scenarios

import (
	"strings"

	"pestle/faults"
)

// This file names the kinds of fault that "faults: hazards" never draws.

// OtherFaults is the name of the gap for the kinds of fault that a scenario leaves out.
const OtherFaults = "other-faults"

// family is a few words for some kinds of fault.
type family struct {
	name  string
	kinds []faults.Kind
}

// familiesOutside lists the kinds that no episode of a target has, in any world.
func familiesOutside(t Target) []family {
	list := []family{
		{"clock faults", []faults.Kind{faults.ClockJump, faults.ClockDrift, faults.ClockFreeze}},
		{"damaged or erased data", []faults.Kind{faults.BitRot, faults.MisdirectedWrite, faults.LostWrite, faults.FileDamage, faults.Wipe, faults.Replace}},
		{"stuck disks", []faults.Kind{faults.DiskStuck}},
		{"sweeps of file errors", []faults.Kind{faults.FileError}},
		{"slow, lossy or blocked links", []faults.Kind{
			faults.Latency, faults.Jam, faults.Loss, faults.Reorder, faults.Duplicate, faults.Corrupt, faults.Cut, faults.Silence, faults.Refuse,
		}},
		{"CPU or memory limits", []faults.Kind{faults.CPUSlow, faults.OutOfMemory}},
		{"operations", []faults.Kind{
			faults.Upgrade, faults.RollingRestart, faults.Add, faults.Remove, faults.Topics, faults.Reassign, faults.SetReplicas, faults.Admin, faults.Command,
		}},
	}
	if Own(t) { // see episodeSpace.growsFiles
		list = append(list, family{"full disks", []faults.Kind{faults.DiskFull}})
	}
	return list
}

func omissionOfOtherFaults(t Target) Omission {
	var names []string
	for _, f := range familiesOutside(t) {
		names = append(names, f.name)
	}
	return Omission{Name: OtherFaults, Reason: "Outside this test are " + strings.Join(names, "; ") + ".", Switch: "list them under faults"}
}
