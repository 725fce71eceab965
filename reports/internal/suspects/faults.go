package suspects

import (
	"slices"
	"strings"

	"pestle/faults"
	"pestle/history"
)

// fault is a fault that took effect.
type fault struct {
	ref       int
	spec      *faults.Spec
	from, to  int64 // to is 0 if the fault never ended
	processes []string
}

func (f fault) hits(process string) bool { return slices.Contains(f.processes, process) }

func (f fault) hitsBroker() bool { return slices.ContainsFunc(f.processes, isBroker) }

func isBroker(process string) bool {
	role, _ := faults.RoleOf(process)
	return role == faults.Broker
}

func (f fault) isActiveSince(t int64) bool { return f.to == 0 || f.to >= t }

// destroys reports whether the fault ends a broker, damages its files or changes the cluster.
func (f fault) destroys() bool {
	return f.hitsBroker() && (f.spec.Ends || f.spec.Loses() || faults.IsOperation(f.spec.Kind))
}

func (f fault) failsWrites() bool {
	failsStores := f.spec.Fails == faults.Writes || f.spec.Fails == faults.Syncs || f.spec.Kind == faults.FileError
	return f.hitsBroker() && failsStores
}

// weakensAcks reports whether a broker under this fault may acknowledge what it has not stored safely.
func (f fault) weakensAcks() bool {
	return f.failsWrites() || f.hitsBroker() && f.spec.Kind == faults.Partition
}

// faultList lists faults in the order in which they took effect, unless a function says otherwise.
type faultList []fault

// with returns the list after a fault event.
func (list faultList) with(e *history.Event) faultList {
	at := len(list) - 1
	for at >= 0 && list[at].ref != e.Ref {
		at--
	}
	if e.Edge == history.EdgeEnded && at >= 0 {
		list[at].to = e.T
	}
	if e.Edge != history.EdgeEffective {
		return list
	}
	if at < 0 {
		spec, _ := faults.Find(faults.Kind(e.What))
		spec.Kind = faults.Kind(strings.Clone(e.What)) // a later release may have written it
		at, list = len(list), append(list, fault{ref: e.Ref, spec: &spec, from: e.T})
	}
	for _, process := range []string{e.Target, e.Peer} {
		if f := &list[at]; process != "" && !f.hits(process) {
			f.processes = append(f.processes, strings.Clone(process))
		}
	}
	return list
}

func (list faultList) where(is func(fault) bool) faultList {
	return slices.DeleteFunc(slices.Clone(list), func(f fault) bool { return !is(f) })
}

func (list faultList) beganBy(t int64) faultList {
	return list.where(func(f fault) bool { return f.from <= t })
}

func (list faultList) activeSince(t int64) faultList {
	return list.where(func(f fault) bool { return f.isActiveSince(t) })
}

func (list faultList) latestFirst() faultList {
	list = slices.Clone(list)
	slices.Reverse(list)
	return list
}

// justBefore returns the last fault on a broker and those that overlapped it, the latest first. The
// faults on clients count only if no broker had any.
func (list faultList) justBefore() faultList {
	list = firstOf(list.where(fault.hitsBroker), list)
	if len(list) == 0 {
		return nil
	}
	return list.activeSince(list[len(list)-1].from).latestFirst()
}
