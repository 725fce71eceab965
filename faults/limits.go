package faults

import "slices"

// Expendable returns how many brokers of a cluster of this size can be down, or lose their
// data, while the rest form a majority that holds every acknowledged message.
func Expendable(brokers int) int { return (brokers - 1) / 2 }

// Together reports whether faults of kinds a and b may be active on one process at once.
// Only bit rot and clock jumps may overlap another fault, and only a kill, stop, power loss
// or out-of-memory kill. Their effect is still there when the process restarts.
func Together(a, b Kind) bool {
	if b == BitRot || b == ClockJump {
		a, b = b, a
	}
	return (a == BitRot || a == ClockJump) && (b == Kill || b == Stop || b == PowerLoss || b == OutOfMemory)
}

// Loses reports whether a fault of this kind may destroy data that its target had
// acknowledged. To survive it, a majority of the other brokers must have the data.
func (s Spec) Loses() bool { return s.Class == OfMedia }

// Lost returns an upper bound on the number of brokers that lose data to the given faults.
// Each fault that targets a role, such as "leader", counts as one more broker, because the
// role may belong to a different broker each time.
func Lost(faults []Fault) int {
	var named []string
	selected := 0
	for _, f := range faults {
		spec, _ := Find(f.Kind)
		switch {
		case !spec.Loses():
		case IsSelector(f.Target):
			selected++
		case !slices.Contains(named, f.Target):
			named = append(named, f.Target)
		}
	}
	return len(named) + selected
}
