package invariant_test

import (
	"testing"

	"pestle/sim/invariant"
)

// wants fails the test unless got violates the invariant named want. An empty want expects
// no violation.
func wants(t *testing.T, got *invariant.Breach, want string) {
	t.Helper()
	name := ""
	if got != nil {
		name = got.Name
	}
	if name != want {
		t.Errorf("%+v, want %q", got, want)
	}
}

// A leader that can reach a majority is not replaced and does not step down, unless it
// transfers leadership. An election that started earlier is allowed.
func TestSteadyLead(t *testing.T) {
	const second = int64(1e9)
	for name, c := range map[string]struct {
		reigns   int64 // time from which broker 1 can reach a majority
		gives    int64 // time at which broker 1 transfers leadership to broker 2; 0 if never
		at       int64 // time at which the broker under test reports its new Raft state
		node     uint64
		shows    view // the Raft state that the broker reports
		breaches string
	}{
		"a new term":                         {at: 10 * second, node: 2, shows: view{Term: 4}, breaches: invariant.SteadyLead},
		"a leader gives up":                  {at: 10 * second, node: 1, shows: view{Term: 3}, breaches: invariant.SteadyLead},
		"it learns of a term that there was": {at: 10 * second, node: 2, shows: view{Term: 3}},
		"an election that is under way":      {reigns: 9 * second, at: 10 * second, node: 2, shows: view{Term: 4}},
		"it hands over":                      {gives: 9 * second, at: 10 * second, node: 2, shows: view{Term: 4}},
	} {
		t.Run(name, func(t *testing.T) {
			w := invariant.New()
			wants(t, w.Show(2, 1, view{Term: 2}), "")
			wants(t, w.Show(1, 1, view{Leads: true, Term: 3}), "")
			w.Now = c.reigns
			w.Reigns(1, 1)
			if c.gives > 0 {
				w.Now = c.gives
				w.HandsOver(1)
			}
			w.Now = c.at
			wants(t, w.Show(c.node, 1, c.shows), c.breaches)
		})
	}
}

func TestChangeOfMembersExcusesOnlyTheElectionsSoonAfterIt(t *testing.T) {
	const second = int64(1e9)
	for at, want := range map[int64]string{11 * second: "", 12 * second: invariant.SteadyLead} {
		w := invariant.New()
		wants(t, w.Show(1, 1, view{Leads: true, Term: 3}), "")
		w.Reigns(1, 1)
		w.Now = 10 * second
		w.ChangesMembers()
		w.Reigns(1, 1)
		w.Now = at
		wants(t, w.Show(2, 1, view{Term: 4}), want)
	}
}

// A broker may only become a voter when it has nearly all entries. The initial voters are
// exempt.
func TestVotes(t *testing.T) {
	for _, c := range []struct {
		known []uint64
		last  uint64 // last log index of broker 4
		want  string
	}{
		{[]uint64{1, 2, 3}, 950, ""},
		{[]uint64{1, 2, 3}, 0, invariant.VoteWithData},
		{[]uint64{1, 2, 3, 4}, 0, ""},
		{nil, 0, ""},
	} {
		w := invariant.New()
		if c.known != nil {
			wants(t, w.Votes(1, 900, c.known), "")
		}
		wants(t, w.Show(4, 1, view{Term: 1, Last: c.last}), "")
		wants(t, w.Votes(1, 1000, []uint64{1, 2, 3, 4}), c.want)
		wants(t, w.Votes(1, 950, []uint64{1, 2, 3}), "")
	}
}

// A broker's replicated clock, which schedules deferred messages, follows the timestamps of
// the log entries that it has applied.
func TestTime(t *testing.T) {
	for name, c := range map[string]struct {
		shown        view  // Raft state before applying an entry with timestamp 100; the broker started at index 5
		clock, stamp int64 // the broker's replicated clock and the entry's timestamp, in ms
		want         string
	}{
		"a follower has the time of the entry": {view{Commit: 5, Applied: 5, Last: 5}, 100, 100, ""},
		"it is ahead":                          {view{Commit: 5, Applied: 5, Last: 5}, 130, 100, invariant.LogTime},
		"a leader goes its own way":            {view{Commit: 5, Applied: 5, Last: 5, Leads: true}, 130, 100, ""},
		"an entry of its last life":            {view{Commit: 4, Applied: 4, Last: 5}, 130, 100, ""},
		"any broker is behind":                 {view{Last: 5, Leads: true}, 90, 1100, invariant.LogTime},
		"no entry came":                        {view{Commit: 5, Applied: 5, Last: 5}, 130, 50, ""},
	} {
		t.Run(name, func(t *testing.T) {
			w := invariant.New()
			wants(t, w.Show(1, 1, c.shown), "")
			wants(t, w.Time(1, 1, 50e6, 50e6), "")
			after := c.shown
			after.Commit, after.Applied, after.Last = 6, 6, 6
			wants(t, w.Show(1, 1, after), "")
			wants(t, w.Time(1, 1, c.clock*1e6, c.stamp*1e6), c.want)
		})
	}
}

// An acknowledged message must have been applied by some broker.
func TestAcked(t *testing.T) {
	w := invariant.New()
	w.Sends("producer-1-1", 7)
	wants(t, w.Acked("producer-1-1"), invariant.Acknowledged)
	w.Stores(7)
	wants(t, w.Acked("producer-1-1"), "")
	wants(t, w.Acked("producer-1-2"), "") // a message with an unknown checksum is not checked
}

// It is a violation if a lagging follower can reach its leader but makes no progress for 5
// s.
func TestConnectedFollowerCatchesUp(t *testing.T) {
	const second = int64(1e9)
	for name, c := range map[string]struct {
		meanwhile func(w *invariant.Watch)
		breaches  string
	}{
		"nothing comes":             {func(*invariant.Watch) {}, invariant.CatchesUp},
		"it applies something":      {func(w *invariant.Watch) { w.Follows(1, 1, 4, 9) }, ""},
		"messages come":             {func(w *invariant.Watch) { w.GetsOn(1) }, ""},
		"it is cut off for a while": {func(w *invariant.Watch) { w.Follows(1, 1, 0, 0) }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			w := invariant.New()
			wants(t, w.Follows(1, 1, 3, 9), "")
			w.Now = 3 * second
			c.meanwhile(w)
			w.Now = 6 * second
			wants(t, w.Follows(1, 1, 3, 12), c.breaches)
		})
	}
}
