package conformance

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"pestle/faults"
	"pestle/history"
)

// clusterRows returns the test cases for faults that need several brokers.
func clusterRows() []Row {
	return []Row{
		{
			Fault: faults.Fault{Kind: faults.Duplicate, Target: one, For: 1500 * millisecond, Rate: 500},
			Says:  "packets are duplicated, and clients are not affected",
			Seen: func(r *Run, w Window) error {
				if r.Met.Doubled == 0 {
					return errors.New("no packet was duplicated")
				}
				return errors.Join(works(r, w.From, w.To, both()...), stayedConnected(r, w.Asked, w.Ended, both()...), notRestarted(r, w))
			},
		},
		{
			Fault: faults.Fault{Kind: faults.Corrupt, Target: one, For: 1500 * millisecond, Rate: 200},
			Says:  "bits are flipped in the packets between brokers, and no corrupted message is delivered",
			Rest:  3 * second,
			Seen: func(r *Run, w Window) error {
				if r.Met.Damaged == 0 {
					return errors.New("no packet was corrupted")
				}
				return errors.Join(intact(r), notRestarted(r, w), resumes(r, w, both()...))
			},
		},
		{
			Fault: faults.Fault{Kind: faults.Wipe, Target: third, For: 300 * millisecond},
			Says:  "the broker comes back, says that it has lost its data, and takes part in nothing; the others go on",
			Rest:  3 * second,
			Seen:  wiped,
		},
		{
			Fault: faults.Fault{Kind: faults.Replace, Target: third, For: 300 * millisecond},
			Says:  "the broker does not come back; another one has its vote",
			Rest:  8 * second,
			Seen:  replaced,
		},
	}
}

func wiped(r *Run, w Window) error {
	for _, s := range r.Samples {
		if s.Broker == w.Fault.Target && s.T > w.From && s.Quarantine != "" {
			return works(r, w.From, w.Next, both()...)
		}
	}
	return fmt.Errorf("%s does not say that it takes part in nothing", w.Fault.Target)
}

func replaced(r *Run, w Window) error {
	const old, come = 3, 4
	var errs []error
	if _, ok := r.noted(history.NoteReady, "", fmt.Sprintf("%s-%d", faults.Broker, come), w.From, w.Next); !ok {
		errs = append(errs, fmt.Errorf("broker %d is not ready", come))
	}
	if e, ok := r.noted(history.NoteReady, "", w.Fault.Target, w.From, hour); ok {
		errs = append(errs, fmt.Errorf("%s is back at %.3f s", w.Fault.Target, seconds(e.T)))
	}
	last := map[string]Sample{} // latest sample of each broker, since catching up takes time
	for _, s := range r.Samples {
		if len(s.Votes) > 0 && s.Broker != w.Fault.Target {
			last[s.Broker] = s
		}
	}
	for _, name := range slices.Sorted(maps.Keys(last)) {
		votes := last[name].Votes
		if _, in := votes[old]; in {
			errs = append(errs, fmt.Errorf("%s still counts broker %d at the end", name, old))
		}
		if name != fmt.Sprintf("%s-%d", faults.Broker, come) && !votes[come] {
			errs = append(errs, fmt.Errorf("%s does not count broker %d at the end", name, come))
		}
	}
	if len(last) == 0 {
		errs = append(errs, errors.New("no broker tells who has a vote"))
	}
	return errors.Join(append(errs[:min(len(errs), 3)], works(r, w.From, w.Next, both()...))...)
}
