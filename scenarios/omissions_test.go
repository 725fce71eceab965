package scenarios

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"pestle/faults"
	"pestle/internal/testsize"
)

const withOmissions = `
name: omitting
target: {kind: redis}
omits:
  - {name: crash, reason: It loses data., restores: {faults.end.kind: kill}}
  - {name: freeze, reason: It is slow., restores: {faults.freeze.chance: 100%, workload.producers.count: 2}}
faults:
  - {name: end, kind: stop, target: broker, for: 1s}
  - {name: freeze, kind: pause, target: broker, for: 1s, chance: 0%}
`

// kindsAndOmissions returns the sorted fault kinds and the names of the omissions of seed 1.
func kindsAndOmissions(t *testing.T, s Scenario) (kinds, omitted string) {
	t.Helper()
	p := expand(t, s, 1)
	if again, err := ParsePlan(p.Canonical()); err != nil || !reflect.DeepEqual(again.Omissions, p.Omissions) {
		t.Errorf("the saved plan has omissions %v and error %v, want %v", again.Omissions, err, p.Omissions)
	}
	var list, names []string
	for _, f := range p.Faults {
		list = append(list, string(f.Kind))
	}
	for _, o := range p.Omissions {
		names = append(names, o.Name)
	}
	slices.Sort(list)
	return strings.Join(list, " "), strings.Join(names, " ")
}

func TestRestoreSwitch(t *testing.T) {
	for _, c := range []struct {
		settings       []string
		kinds, omitted string
	}{
		{nil, "stop", "crash freeze"},
		{[]string{"restore=crash"}, "kill", "freeze"},
		{[]string{"restore=[freeze]"}, "pause stop", "crash"},
		{[]string{"restore=all"}, "kill pause", ""},
		{[]string{"faults.end.kind=pause", "restore=crash"}, "pause", "freeze"},
	} {
		s, err := Parse("a.yaml", []byte(withOmissions), c.settings)
		if err != nil {
			t.Fatal(err)
		}
		if kinds, omitted := kindsAndOmissions(t, s); kinds != c.kinds || omitted != c.omitted {
			t.Errorf("%q: got faults %q and omissions %q, want %q and %q", c.settings, kinds, omitted, c.kinds, c.omitted)
		}
	}
}

func TestMistakesInOmissions(t *testing.T) {
	for _, c := range []struct {
		settings []string
		want     string
	}{
		{[]string{"restore=crush"}, `restore names "crush", which the scenario does not omit; did you mean "crash"?`},
		{[]string{"omits.1.name=crash"}, "omits.1.name is crash, which is reserved or already in use"},
		{[]string{"omits.1.name=all"}, "omits.1.name is all, which is reserved"},
		{[]string{"omits.0.restores={}"}, "omits.0.restores is empty"},
		{[]string{"omits.0.restores=[a]", "restore=all"}, "omits.0.restores must be a mapping of key paths"},
		{[]string{"omits.0.restores={restore: all}", "restore=crash"}, "omits.0.restores cannot change restore"},
		{[]string{"omits.0.restores={faults.gone.kind: kill}", "restore=crash"}, `the index "gone" must be in 0..1, or the name of an item`},
		{[]string{"faults.0.otherwise=kill"}, "faults.0.otherwise applies only to a power-loss fault"},
	} {
		if _, err := Parse("a.yaml", []byte(withOmissions), c.settings); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: got error %v, want %q", c.settings, err, c.want)
		}
	}
}

// Each switch of a built-in scenario must change what some seed does, and its faults must take effect.
func TestBuiltInSwitchesChangeThePlan(t *testing.T) {
	testsize.Large(t)
	for _, name := range Names() {
		s, err := Load(name, nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, o := range s.knownOmissions {
			restored, err := Load(name, []string{"restore=" + o.Name})
			if err != nil {
				t.Errorf("%s: %v", name, err)
				continue
			}
			changed := false
			for seed := uint64(1); seed <= 6 && (seed <= testsize.Choose[uint64](2, 6) || !changed); seed++ {
				without, with := expand(t, s, seed), expand(t, restored, seed)
				without.Omissions, with.Omissions = nil, nil
				changed = changed || without.Hash() != with.Hash()
				for _, e := range rehearse(with) {
					if f := with.Faults[e.Ref-1]; e.Effective == faults.Never && !f.Maybe {
						t.Errorf("%s with %s, seed %d: fault %d (%s) does not take effect: %s", name, o.Name, seed, e.Ref, f.Kind, e.Note)
					}
				}
			}
			if !changed {
				t.Errorf("%s: restoring %s changes no plan", name, o.Name)
			}
		}
	}
}

func TestKillReplacesAnImpossiblePowerLoss(t *testing.T) {
	const file = `
name: outage
target: {kind: redis}
faults: [{kind: power-loss, target: broker, for: 1s, otherwise: kill}]
`
	const existing = "target.running=[{address: '127.0.0.1:1', kill: [k], start: [s]}]"
	for _, c := range []struct {
		world          string
		unprivileged   bool
		settings       []string
		kinds, omitted string
	}{
		{WorldProcess, false, nil, "power-loss", ""},
		{WorldProcess, true, nil, "kill", "power-loss"},
		{WorldDocker, false, nil, "kill", "power-loss"},
		{WorldDocker, true, []string{"compose.allow=power-loss"}, "power-loss", ""},
		{WorldDocker, true, []string{"compose.allow=[power-loss]"}, "power-loss", ""},
		{WorldProcess, true, []string{"compose.allow=power-loss"}, "kill", "power-loss"},
		{WorldProcess, false, []string{existing}, "kill", "power-loss"},
		{WorldDocker, true, []string{"target.kind=pestle"}, "power-loss", ""},
		{WorldSim, true, []string{"target.kind=pestle"}, "power-loss", ""},
	} {
		s, err := Parse("a.yaml", []byte(file), c.settings)
		if err != nil || !slices.Contains(s.Worlds, c.world) {
			t.Fatalf("%+v: got worlds %v and error %v", c, s.Worlds, err)
		}
		s.unprivileged = c.unprivileged
		if kinds, omitted := kindsAndOmissions(t, s.In(c.world)); kinds != c.kinds || omitted != c.omitted {
			t.Errorf("%+v: got faults %q and omissions %q", c, kinds, omitted)
		}
	}
}

// A scenario that claims to lose nothing either cuts the power or says that it does not.
func TestSafeScenariosCoverPowerLoss(t *testing.T) {
	for _, name := range Names() {
		if !strings.HasSuffix(name, "-safe") {
			continue
		}
		s, err := Load(name, nil)
		if err != nil {
			t.Fatal(err)
		}
		s.unprivileged = false
		if kinds, omitted := kindsAndOmissions(t, s); !strings.Contains(kinds+omitted, string(faults.PowerLoss)) {
			t.Errorf("%s has the faults %q, and omits %q", name, kinds, omitted)
		}
	}
}
