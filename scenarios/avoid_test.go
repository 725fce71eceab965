package scenarios

import (
	"strings"
	"testing"

	"pestle/faults"
	"pestle/internal/testsize"
)

const withAvoidable = `
name: avoiding
target: {kind: redis}
avoidable:
  - {name: crash, reason: It loses data., sets: {faults.end.kind: stop}}
  - {name: freeze, reason: It is slow., groups: [cold]}
faults:
  - {name: end, kind: kill, target: broker, for: 1s}
  - {group: cold, kind: pause, target: broker, for: 1s}
`

func TestAvoidSwitch(t *testing.T) {
	for settings, want := range map[string]string{
		"":                                 "faults kill pause, omitted .",
		"avoid=crash":                      "faults pause stop, omitted crash.",
		"avoid=[freeze]":                   "faults kill, omitted freeze.",
		"avoid=all":                        "faults stop, omitted crash freeze.",
		"faults.end.kind=pause avoid=all":  "faults pause, omitted crash freeze.",
		"avoid=crush":                      `did you mean "crash"?`,
		"avoid=all groups=cold":            "left out to avoid freeze",
		"avoid=all avoidable.1.groups=hot": "no entry of faults belongs to that group",
		"avoidable.1.name=crash":           "reserved or already in use",
		"avoidable.0.sets={}":              "changes nothing",
		"avoidable.0.sets=[a] avoid=all":   "must be a mapping",
		"avoidable.0.sets.avoid=all":       "cannot change avoid",
	} {
		var got string
		if s, err := Parse("a.yaml", []byte(withAvoidable), strings.Fields(settings)); err != nil {
			got = err.Error()
		} else {
			kinds, omitted := kindsAndOmissions(t, s)
			got = "faults " + kinds + ", omitted " + omitted + "."
		}
		if !strings.Contains(got, want) {
			t.Errorf("%q: got %q, want %q", settings, got, want)
		}
	}
}

func TestGatingScenariosCarryOutTheirFaults(t *testing.T) {
	testsize.Large(t)
	for _, system := range []string{"activemq", "kafka", "nats", "nsq", "rabbitmq", "redis"} {
		s, err := Load("targets/"+system, []string{"avoid=all"})
		if err != nil {
			t.Fatal(err)
		}
		for seed := uint64(1); seed <= testsize.Choose[uint64](5, 24); seed++ {
			p := expand(t, s, seed)
			for _, e := range rehearse(p) {
				if f := p.Faults[e.Ref-1]; e.Effective == faults.Never && !f.Maybe {
					t.Errorf("%s, seed %d: fault %d (%s) does not take effect: %s", system, seed, e.Ref, f.Kind, e.Note)
				}
			}
		}
	}
}

func TestTheSkippedTrialsOfAllAvoidedTriggersAddUp(t *testing.T) {
	s, err := Load("targets/redis-files", []string{"avoid=all"})
	if err != nil {
		t.Fatal(err)
	}
	if got := s.files().Skip; len(got) != 2 {
		t.Errorf("the patterns are %q, want one for each entry", got)
	}
}
