package hazards

import (
	"slices"

	"pestle/faults"
)

// rebalance takes the death of a consumer from the episode of redelivery.
func rebalance() Hazard {
	return Hazard{
		Name:    "rebalance",
		Means:   "consumers that share partitions leave, die, pause beyond their session and join, and each time another one gets the messages that were held",
		Finds:   "a message that is skipped or reordered when its partition moves",
		Example: "a stop, a pause and a kill of a consumer, each for longer than its session, on a channel with consumers: 2, in_flight: 500 and work: 10s",

		Needs:    Needs{Applies: func(s Setup) bool { return s.SharesPartitions }},
		Episodes: rebalanceEpisodes,
		Blame:    Blame{Suspect: func(s Suspect) bool { return s.Victim == faults.VictimMember }},
		Observe: func(Run) Observer {
			o := &handovers{struck: map[string]*Fault{}}
			return Observer{HitClient: o.hit, Redelivered: o.add, Evidence: o.evidence}
		},
	}
}

// rebalanceEpisodes ends each episode with a join, because its victim returns.
func rebalanceEpisodes(s Space) (list []Episode) {
	if !s.SharesPartitions {
		return nil
	}
	ofMember := func(kind faults.Kind) Episode {
		return Episode{Queues: oneOf(faults.Held), MainFaults: oneOf(kind), Victims: oneOf(faults.VictimMember)}
	}
	list = append(list, ofMember(faults.Stop), ofMember(faults.Pause))
	if !s.SeesLeader || !slices.Contains(s.MainFaults, faults.Pause) {
		return list
	}
	for _, kind := range oneOf(faults.Stop, faults.Pause, faults.Kill) {
		e := ofMember(kind)
		e.Seeds, e.MovesCoordinator = EverySeed, true
		list = append(list, e)
	}
	return list
}

// handovers counts the held messages that have moved to another consumer with their partition, by the reason.
type handovers struct {
	struck                     map[string]*Fault // The latest fault on the process of each client.
	left, died, paused, joined int64
}

func (o *handovers) hit(f *Fault) {
	if f.Spec.Ends || f.Spec.Pauses {
		o.struck[f.Target] = f
	}
}

func (o *handovers) add(hold Hold) {
	if hold.ReassignedTo == "" {
		return
	}
	switch f := o.struck[hold.Consumer]; {
	case f == nil || f.Began < hold.Since:
		if o.struck[hold.ReassignedTo] != nil { // It has come back, and the holder has had no fault.
			o.joined++
		}
	case f.Spec.Pauses:
		o.paused++
	case f.Spec.Graceful:
		o.left++
	default:
		o.died++
	}
}

func (o *handovers) evidence(End) Evidence {
	found := Evidence{Count: min(o.left, o.died, o.paused, o.joined)}
	const noMove = "no held message moved to another consumer when one "
	switch {
	case o.left+o.paused == 0: // The run has not tried.
	case o.left == 0:
		found.Why = noMove + "left"
	case o.paused == 0:
		found.Why = noMove + "was paused"
	case o.joined == 0:
		found.Why = noMove + "joined"
	case o.died == 0:
		found.Why = noMove + "died"
	}
	return found
}
