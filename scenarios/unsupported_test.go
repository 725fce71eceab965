package scenarios

import (
	"slices"
	"strings"
	"testing"

	"pestle/faults"
	"pestle/internal/gap"
	"pestle/internal/testsize"
)

// plansInDocker returns the first plans of a built-in scenario in the docker world.
func plansInDocker(t *testing.T, name, release string, settings ...string) (plans []Plan) {
	t.Helper()
	s, err := Load(name, settings)
	if err == nil {
		s, err = s.In(WorldDocker).OnRelease(release)
	}
	if err == nil {
		err = s.RunsIn(WorldDocker)
	}
	if err != nil {
		t.Fatal(err)
	}
	for seed := range uint64(12) {
		plans = append(plans, expand(t, s, seed+1))
	}
	return plans
}

func kindsIn(plans []Plan) map[faults.Kind]bool {
	kinds := map[faults.Kind]bool{}
	for _, p := range plans {
		for _, f := range p.Faults {
			kinds[f.Kind] = true
		}
	}
	return kinds
}

func valuesIn(plans []Plan, setting string) (values []string) {
	for _, p := range plans {
		values = append(values, p.Target.Settings[setting])
	}
	slices.Sort(values)
	return slices.Compact(values)
}

func TestGeneralScenariosRunInDocker(t *testing.T) {
	testsize.Large(t)
	for _, name := range strings.Fields("kafka kafka-alone nats nats-alone rabbitmq rabbitmq-classic redis nsq activemq") {
		for _, settings := range [][]string{nil, {"target.image=ours"}, {"target.image=ours", "compose.allow=power-loss", "avoid=all", "restore=all"}} {
			t.Run(name+" "+strings.Join(settings, " "), func(t *testing.T) {
				for _, p := range plansInDocker(t, "targets/"+name, "", settings...) {
					if err := firstError(p.Validate(), p.RunsIn(WorldDocker)); err != nil {
						t.Errorf("seed %d: %v", p.Seed, err)
					}
				}
			})
		}
	}
}

func TestEachKindOfFaultRunsOrIsNamed(t *testing.T) {
	testsize.Large(t)
	for _, name := range strings.Fields("kafka nats rabbitmq redis") {
		for _, settings := range [][]string{nil, {"target.image=ours"}} {
			plans := plansInDocker(t, "targets/"+name, "", settings...)
			ran := kindsIn(plans)
			for _, f := range load(t, "targets/"+name+".yaml").faults {
				isNamed := slices.ContainsFunc(plans[0].Omissions, func(o Omission) bool { return o.Name == f.kind })
				if isSure := f.chance == 1000 && !f.atFilePoint(); isSure && ran[faults.Kind(f.kind)] == isNamed {
					t.Errorf("%s %v: %s faults ran: %v; they are named as omitted: %[4]v", name, settings, f.kind, isNamed)
				}
			}
		}
	}
}

func TestAnImageLosesPowerOnlyWithConsent(t *testing.T) {
	isReplaced := func(o Omission) bool { return o.Gap().Cause == gap.Replaced }
	for _, allowed := range []bool{false, true} {
		settings := []string{"target.image=ours"}
		if allowed {
			settings = append(settings, "compose.allow=power-loss")
		}
		plans := plansInDocker(t, "targets/redis", "", settings...)
		if got := kindsIn(plans)[faults.PowerLoss]; got != allowed {
			t.Errorf("with %v, the plans have power losses: %v", settings, got)
		}
		if got := slices.ContainsFunc(plans[0].Omissions, isReplaced); got == allowed {
			t.Errorf("with %v, the plan records a replaced fault: %v", settings, got)
		}
	}
}

func TestAGroupWithoutItsNewBrokerIsLeftOut(t *testing.T) {
	for _, p := range plansInDocker(t, "targets/nats", "", "target.image=ours") {
		if slices.Contains(p.Groups, "servers") {
			t.Errorf("seed %d removes a peer, although no server can replace it", p.Seed)
		}
	}
}

func TestSeedsDrawOnlyWhatTheImageHas(t *testing.T) {
	testsize.Large(t)
	for release, want := range map[string]string{"": "classic", "3.9.1": "classic", "4.1.0": "classic consumer", "4.2": "classic consumer share"} {
		plans := plansInDocker(t, "targets/kafka", release, "target.image=apache/kafka:9.9.9")
		if got := strings.Join(valuesIn(plans, "group_protocol"), " "); got != want {
			t.Errorf("release %q draws the protocols %s, want %s", release, got, want)
		}
		if got := valuesIn(plans, "controller"); !slices.Equal(got, []string{"brokers"}) {
			t.Errorf("release %q draws the controllers %v", release, got)
		}
	}
	_, err := load(t, "targets/kafka.yaml", "target.image=ours", "target.settings.group_protocol=share").OnRelease("4.1.0")
	if err == nil || !strings.Contains(err.Error(), "the image ours holds 4.1.0") {
		t.Errorf("a protocol that the image lacks gives %v", err)
	}
}

func TestASettingThatNeedsAProcessGetsItsDefault(t *testing.T) {
	if got := valuesIn(plansInDocker(t, "targets/nsq", "", "target.image=ours"), "discovery"); !slices.Equal(got, []string{"none"}) {
		t.Errorf("the seeds draw %v", got)
	}
}

func TestAnImageThatCannotSyncGetsANote(t *testing.T) {
	s, err := load(t, "targets/nats.yaml", "target.image=ours", "compose.allow=power-loss").OnRelease("2.9.25")
	if err != nil {
		t.Fatal(err)
	}
	if notes := strings.Join(s.Notes(), "\n"); !strings.Contains(notes, "kills in place of power losses") {
		t.Errorf("the notes are %s", notes)
	}
}

func TestWhatTheUserAsksForIsRefused(t *testing.T) {
	for setting, want := range map[string]string{
		"faults.2.kind=disk-full": "add power-loss to compose.allow",
		"faults.slow.chance=100%": "add power-loss to compose.allow",
		"faults.1.for=1s":         "add power-loss to compose.allow",
		"groups=corruption":       "cannot get the faults of the group corruption",
		"target.version=2.10.0":   "cannot be used with target.image",
		"unsupported=refuse":      "the feature needs an installed release",
	} {
		if _, err := Load("targets/nats", []string{"target.image=ours", setting}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("--set %s gives %v, want %q", setting, err, want)
		}
	}
}

func TestAFaultThatOnlyProcessesGetKeepsTheirWorld(t *testing.T) {
	s := load(t, "targets/nats.yaml", "faults.slow.chance=100%")
	if !slices.Equal(s.Worlds, []string{WorldProcess}) {
		t.Errorf("the worlds are %v", s.Worlds)
	}
}
