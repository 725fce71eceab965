package scenarios

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pestle/faults"
)

func nineGroups() string {
	text := "target: {nodes: 3}\nphases: {chaos: 10s, quiet: {every: 1m, for: 12s}}\nfew: {groups: 2}\nfaults:\n  - {kind: pause, target: broker, for: 1s}\n"
	for n := 1; n <= 9; n++ {
		text += fmt.Sprintf("  - {group: g%d, kind: pause, target: leader, for: %ds}\n", n, 10*n)
	}
	return text
}

func TestConsecutiveSeedsCoverAllGroups(t *testing.T) {
	s := mustParse(t, nineGroups())
	pairs := map[string]bool{}
	for first := uint64(1); first < 20; first += 5 {
		var seen []string
		for seed := first; seed < first+5; seed++ {
			p := expand(t, s, seed)
			if len(p.Groups) != 2 || len(p.Faults) != 3 || len(p.Phases.Quiet) != 2 {
				t.Fatalf("seed %d:\n%s", seed, p.Timetable())
			}
			seen, pairs[strings.Join(p.Groups, " ")] = append(seen, p.Groups...), true
		}
		if len(distinct(seen)) != 9 {
			t.Errorf("seeds %d to %d draw only %v", first, first+4, seen)
		}
	}
	if len(pairs) < 10 {
		t.Errorf("20 seeds draw only these pairs: %v", pairs)
	}
}

func TestPinnedGroups(t *testing.T) {
	for setting, want := range map[string]struct {
		groups string
		chaos  int64
	}{
		"groups=g1":       {"g1", 10 + 1 + 11 + 12},
		"groups=[g9, g1]": {"g1, g9", 10 + 1 + 11 + 12 + 1 + 91 + 12},
		"groups=[]":       {"", 10 + 12},
	} {
		p := expand(t, mustParse(t, nineGroups(), setting), 3)
		if got := strings.Join(p.Groups, ", "); got != want.groups || p.Phases.Chaos != want.chaos*second || got != "" && !strings.Contains(p.Timetable(), "groups    "+got) {
			t.Errorf("%s:\n%s", setting, p.Timetable())
		}
	}
}

func TestAGroupRunsInFileOrder(t *testing.T) {
	p := expand(t, mustParse(t, `target: {nodes: 3}
faults:
  - {kind: pause, target: producer, for: 1s, when: last}
  - {group: g, kind: kill, target: leader, for: 1s, times: 2}
  - {group: g, name: full, kind: disk-full, target: broker, for: 20s}
  - {kind: stop, target: same, for: 1s, after: {fault: full, delay: 1s}}`), 1)
	var got []string
	for _, f := range p.Faults {
		got = append(got, fmt.Sprint(f.Kind, " ", f.Group, " ", f.Anchor.At/second))
	}
	if want := []string{"kill g 61", "kill g 63", "disk-full g 65", "stop g 0", "pause  98"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOverlappingFaults(t *testing.T) {
	for _, c := range []struct{ name, first, then, want string }{
		{"a restart on a full disk", "disk-full, target: leader", "stop, target: leader", "leader at 3 as before"},
		{"a kill in a partition", "partition, shape: minority, target: follower-2", "kill, target: same", "follower-2 at 3 as before"},
		{"the new leader", "kill, target: leader", "kill, target: leader", "leader at 3"},
		{"a majority after a stop", "stop, target: broker-1", "stop, target: majority", "broker-2 at 3, broker-3 at 3"},
		{"all others", "kill, target: leader", "kill, target: others", "follower-1 at 3 as before, follower-2 at 3 as before"},
	} {
		p := expand(t, mustParse(t, "target: {nodes: 3}\nfaults:\n  - {name: a, kind: "+c.first+", for: 8s}\n  - {kind: "+c.then+", for: 1s, after: {fault: a, delay: 3s}}"), 1)
		if got := describeOverlaps(p); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
	p := expand(t, mustParse(t, "faults:\n  - {name: a, kind: kill, target: broker, for: 1s}\n  - {kind: kill, target: same, for: 1s, after: {fault: a, delay: 2s, repeat: 3}}"), 1)
	if got, want := describeOverlaps(p), "broker-1 at 2, broker-1 at 5, broker-1 at 8"; got != want {
		t.Errorf("repeated kills: got %q, want %q", got, want)
	}
}

func describeOverlaps(p Plan) string {
	var list []string
	for _, f := range slices.DeleteFunc(p.Faults, func(f faults.Fault) bool { return !f.Overlap }) {
		text := fmt.Sprint(f.Target, " at ", f.Anchor.After.Delay/second)
		if f.Anchor.After.SameRoles {
			text += " as before"
		}
		list = append(list, text)
	}
	return strings.Join(list, ", ")
}

func TestMistakesWithGroupsAndOverlaps(t *testing.T) {
	const kill = "faults:\n  - {name: a, group: crash, kind: kill, target: broker, for: 5s}\n  - {kind: kill, for: 1s, "
	for lines, want := range map[string]string{
		"few: {groups: 2}\nfaults: []":                             "no entry of faults belongs to a group",
		"groups: crush\n" + kill + "target: producer}":             `did you mean "crash"?`,
		kill + "target: producer, group: crash, when: last}":       "does not apply to a fault of a group",
		kill + "target: producer, group: crash, after: {acks: 5}}": "must name another fault",
		kill + "target: producer, group: b, after: {fault: a}}":    "put both in the same group",
		kill + "target: same}":                                     "name that fault in after.fault",
		kill + "target: producer, overlap: on}":                    "applies only to a fault that sets after.fault",
		kill + "target: producer, after: {acks: 5, repeat: 2}}":    "use times",
		kill + "target: other, after: {fault: a}}":                 "the target has one broker",
		kill + "target: same, after: {fault: a, delay: 1s}}":       "a kill fault cannot overlap a kill fault",
		kill + "target: same, after: {fault: b}}":                  "no entry of faults has that name",
	} {
		if _, err := parseLines(lines); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngot %v, want %q", lines, err, want)
		}
	}
}
