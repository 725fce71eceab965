package checker

import (
	"slices"

	"pestle/faults"
	"pestle/history"
)

// knownStalls grants the excuse of each of Config.Stalls, once a fault of an episode has triggered it. The
// excuse only stops the clock of deadlines, so a stall that does not end is still a violation.
type knownStalls struct {
	ofAcks, ofDeliveries, ofStarts scope
	ofAny                          scope // Includes the other three.

	inEpisode bool
	triggered []*faults.Stall // Those of the episode in progress.
}

func (k *knownStalls) start() {
	k.ofAcks.within, k.ofDeliveries.within, k.ofStarts.within = &k.ofAny, &k.ofAny, &k.ofAny
}

// scopes returns the scopes of the deadlines that a stall extends.
func (k *knownStalls) scopes(stall *faults.Stall) (list []*scope) {
	for _, slug := range stall.Delays {
		switch slug {
		case faults.DelaysAcks:
			list = append(list, &k.ofAcks)
		case faults.DelaysDeliveries:
			list = append(list, &k.ofDeliveries)
		case faults.DelaysStarts:
			list = append(list, &k.ofStarts)
		}
	}
	return list
}

func (k *knownStalls) note(e *history.Event) {
	if e.What == history.NoteEpisodeBegan || e.What == history.NoteEpisodeEnded {
		k.inEpisode, k.triggered = e.What == history.NoteEpisodeBegan, nil
	}
}

// beginStalls opens the excuses of the stalls that f triggers.
func (r *run) beginStalls(f *fault) {
	k := &r.stalls
	role, _ := faults.RoleOf(f.target)
	for i := range r.cfg.Stalls {
		stall := &r.cfg.Stalls[i]
		if !k.inEpisode || !slices.Contains(stall.After, f.spec.Kind) || role != stall.On || r.isClient(f.peer) {
			continue
		}
		for _, s := range k.scopes(stall) {
			f.stalls = append(f.stalls, s.open(knownStall, r.now))
		}
		if !slices.Contains(k.triggered, stall) {
			k.triggered = append(k.triggered, stall)
		}
	}
}

// prolongStalls handles the end of f. A stall may begin only when a broker returns from a later fault.
func (r *run) prolongStalls(f *fault) {
	for _, x := range f.stalls {
		x.end(r.now)
	}
	if !f.onBroker && len(f.stalls) == 0 {
		return
	}
	for _, stall := range r.stalls.triggered {
		for _, s := range r.stalls.scopes(stall) {
			s.grant(knownStall, r.now, r.now+stall.Lasts)
		}
	}
}
