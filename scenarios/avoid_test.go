package scenarios

import (
	"slices"
	"strings"
	"testing"

	"pestle/faults"
	"pestle/internal/testsize"
	"pestle/systems/target"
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

// describeTriggers lists what the plans of some seeds do to the brokers, and what they omit.
func describeTriggers(t *testing.T, lines, avoid string) (words []string) {
	s := mustParse(t, lines, "avoid="+avoid)
	s.unprivileged = false
	for seed := range uint64(3) {
		plan := expand(t, s.In(WorldProcess), seed+1)
		for _, f := range plan.Faults {
			if f.OnBroker() {
				words = append(words, string(f.Kind), string(f.Kind)+"/"+f.Model+f.Action)
			}
		}
		for _, o := range plan.Omissions {
			words = append(words, "omits:"+o.Name)
		}
		for _, stall := range plan.Stalls {
			words = append(words, "stall:"+stall.Bug)
		}
		for _, topic := range plan.Workload.Topics {
			words = append(words, topic.Traits()...)
		}
		if plan.Files != nil {
			words = append(words, strings.Fields(strings.Join(plan.Files.Skip, " "))...)
		}
		words = append(words, "bindings="+plan.Target.Settings["bindings"])
	}
	return words
}

func TestAvoidLeavesOutKnownBugsInAnyScenario(t *testing.T) {
	const (
		redis    = "target: {kind: redis}\n"
		lostSync = "faults: [{kind: fsync-error, target: broker, count: 1, for: 1s}, {kind: power-loss, target: broker, for: 1s}]"
	)
	for _, c := range []struct{ lines, avoid, has, lacks string }{
		{redis, "[]", "fsync-error power-loss/posix", "omits:redis-failed-sync"},
		{redis, "all", "power-loss/total omits:redis-failed-sync omits:redis-torn-write", "fsync-error power-loss/posix omits:redis-directory-sync"},
		{redis, "redis-torn-write", "fsync-error omits:redis-torn-write", "power-loss/posix omits:redis-failed-sync"},
		{redis + lostSync, "all", "power-loss/untorn", "fsync-error power-loss/"},
		{redis + "faults: [{kind: fsync-error, target: broker, count: 1, for: 1s}]", "all", "fsync-error", "omits:redis-failed-sync"},
		{redis + "episodes: [{blow: power-loss, model: posix}, {blow: stop}]", "all", "stop omits:redis-torn-write", "power-loss"},
		{redis + "faults: files", "all", "torn-write omits:redis-torn-transaction", "omits:redis-failed-sync"},
		{redis + lostSync + "\navoidable: [{name: mine, reason: No sync fails (redis-failed-sync)., sets: {faults.0.chance: 0%}}]", "redis-failed-sync", "power-loss omits:mine", "fsync-error omits:redis-failed-sync"},
		{"target: {kind: beanstalkd}", "all", "power-loss/ kill", "fsync-error disk-full disk-write-short power-loss/total"},
		{"target: {kind: rabbitmq}", "[]", "fsync-error power-loss/total", "bindings=flushed"},
		{"target: {kind: rabbitmq}", "all", "power-loss/ bindings=flushed", "fsync-error power-loss/total"},
		{"target: {kind: nats, nodes: 3}\nworkload: {topics: 20}\nfaults: []", "all", "retention=limits", "retention=interest"},
		{"target: {kind: nats, nodes: 3, version: 2.11.0}", "all", "partition", "omits:nats-stuck-catchup"},
		{"target: {kind: nats, nodes: 3}", "[]", "partition", "stall:nats-stuck-catchup"},
		{"target: {kind: nats, nodes: 3}", "all", "partition omits:nats-stuck-catchup stall:nats-stuck-catchup", ""},
		{"target: {kind: nats, nodes: 3}\nepisodes: [{blow: kill}]", "all", "kill", "omits:nats-stuck-catchup stall:nats-stuck-catchup"},
		{"target: {kind: nats, nodes: 3}\nfaults: [{kind: partition, target: leader, shape: minority, for: 1s}]", "all", "omits:nats-stuck-catchup", "partition stall:nats-stuck-catchup"},
		{"target: {kind: beanstalkd}", "all", "omits:beanstalkd-silent-consumer stall:beanstalkd-silent-consumer", ""},
	} {
		words := describeTriggers(t, c.lines, c.avoid)
		missing := without(strings.Fields(c.has), words...)
		unwanted := without(strings.Fields(c.lacks), without(strings.Fields(c.lacks), words...)...)
		if len(missing)+len(unwanted) > 0 {
			t.Errorf("%s\nwith avoid=%s lacks %v, and has %v", c.lines, c.avoid, missing, unwanted)
		}
	}
}

func TestStaticTriggersNameRealPartsFaultsAndTrials(t *testing.T) {
	parts := slices.Concat(partNames(), secondBlows(), []string{faults.ModelPOSIX, faults.ModelUntorn, faults.ModelTotal})
	for _, kind := range target.Kinds() {
		for _, trigger := range target.TriggersOf(kind.Name) {
			if wrong := without(trigger.Parts, parts...); len(wrong) > 0 || len(trigger.Reason) > maxReason {
				t.Errorf("%s has the unknown parts %v, or its reason is too long", trigger.Bug, wrong)
			}
			for word := range strings.FieldsSeq(trigger.Faults + " " + strings.Join(trigger.Needs, " ")) {
				name, _, _ := strings.Cut(word, "/")
				if !slices.ContainsFunc(faults.Kinds(), func(spec faults.Spec) bool { return string(spec.Kind) == name }) {
					t.Errorf("%s names the unknown fault %s", trigger.Bug, word)
				}
			}
			if _, err := (&Files{Skip: strings.Split(trigger.Trials, ",")}).check(); err != nil && trigger.Trials != "" {
				t.Errorf("%s: %v", trigger.Bug, err)
			}
		}
	}
}

func TestStartersOmitNothing(t *testing.T) {
	for _, kind := range target.Kinds() {
		source, err := Draft(kind.Name, "mine")
		if err != nil {
			t.Fatal(err)
		}
		if s, err := Parse("mine.yaml", source, nil); err != nil || len(s.knownOmissions) > 0 || !s.hasHazardFaults() {
			t.Errorf("%s omits %v; %v", kind.Name, s.knownOmissions, err)
		}
	}
}
