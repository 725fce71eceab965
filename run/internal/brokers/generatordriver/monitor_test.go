package generatordriver

import (
	"testing"

	"pestle/history"
	"pestle/internal/brokerapi"
)

// cluster returns the statistics of three brokers with one group. The slice holds each
// broker's applied index.
func cluster(leader uint64, applied []uint64) map[string]brokerapi.Stats {
	all := map[string]brokerapi.Stats{}
	for i, name := range []string{"a", "b", "c"} {
		g := brokerapi.GroupStatus{Group: 1, Role: "follower", Term: leader, Applied: applied[i], Last: applied[i]}
		if uint64(i+1) == leader {
			g.Role = "leader"
		}
		all[name] = brokerapi.Stats{Node: uint64(i + 1), Groups: []brokerapi.GroupStatus{g}}
	}
	return all
}

func TestMonitorReportsDisturbances(t *testing.T) {
	for name, tc := range map[string]struct {
		leader  uint64
		applied []uint64
		every   int64 // interval of the polls
		want    string
	}{
		"nothing happens":    {1, []uint64{9, 9, 9}, pollEvery, ""},
		"the leader changes": {2, []uint64{9, 9, 9}, pollEvery, history.NoteLeaderChanged},
		"a follower lags":    {1, []uint64{9, 9, 5}, pollEvery, history.NoteSideSlow},
		"the polls are late": {1, []uint64{9, 9, 9}, 2 * slowAfter, history.NoteSideSlow},
	} {
		var m monitor
		notes := m.observe(cluster(1, []uint64{5, 5, 5}), 0, 0)
		for i := int64(1); i <= 8; i++ {
			notes = append(notes, m.observe(cluster(tc.leader, tc.applied), i*tc.every, i*tc.every)...)
		}
		if len(notes) == 0 && tc.want != "" {
			t.Errorf("%s: no note, want %s", name, tc.want)
		}
		for _, e := range notes {
			if e.What != tc.want {
				t.Errorf("%s: note %s, want %q", name, e.What, tc.want)
			}
		}
	}
}

func TestLastingSlownessStopsExcusingItself(t *testing.T) {
	for name, c := range map[string]struct {
		follower func(poll uint64) uint64 // the applied index of broker c; the leader's is the number of the poll
		every    int64
		target   string
	}{
		"a stuck follower":       {func(uint64) uint64 { return 0 }, pollEvery, "c"},
		"a follower that trails": {func(poll uint64) uint64 { return poll - min(poll, 10) }, pollEvery, "c"},
		"a broker that hangs":    {func(poll uint64) uint64 { return poll }, 2 * slowAfter, ""},
	} {
		var m monitor
		var last history.Event
		for poll := uint64(1); int64(poll)*c.every < 3*longestSlowness; poll++ {
			now := int64(poll) * c.every
			for _, e := range m.observe(cluster(1, []uint64{poll, poll, c.follower(poll)}), now, now) {
				last = e
			}
		}
		if last.Target != c.target || last.T < longestSlowness/2 || last.T > longestSlowness+2*repeatEvery {
			t.Errorf("%s: the last note is %+v", name, last)
		}
	}
}
