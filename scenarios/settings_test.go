package scenarios

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/systems/target"
)

const withDrawnSettings = `
name: drawn
target:
  kind: kafka
  settings: {group_protocol: [classic, consumer, share], transactions: ["no", "yes"], idempotence: auto}
application: {builtin: copier, effects: {topic: copies}}
features: {batches: 50%}
`

func TestSettingsAreDrawnWhereTheyArePossible(t *testing.T) {
	for version, want := range map[string]string{"3.9.1": "classic", "4.0.0": "classic consumer", "4.10.0": "classic consumer share"} {
		s, err := Parse("drawn.yaml", []byte(withDrawnSettings), []string{"target.version=" + version})
		if err != nil {
			t.Fatal(err)
		}
		drawn := map[string]bool{}
		for seed := range uint64(20) {
			p, err := Expand(s, seed)
			if err == nil {
				p, err = ParsePlan(p.Canonical())
			}
			if err != nil {
				t.Fatal(err)
			}
			drawn[p.Target.Settings["group_protocol"]] = true
			if p.Workload.Idempotent != (p.Target.Settings["transactions"] == "no") || !slices.Contains(p.Properties, checker.NoRepeatedEffects) {
				t.Errorf("seed %d has settings %v, idempotence %v and properties %v", seed, p.Target.Settings, p.Workload.Idempotent, p.Properties)
			}
		}
		if got := strings.Join(slices.Sorted(maps.Keys(drawn)), " "); got != want {
			t.Errorf("%s draws %s, want %s", version, got, want)
		}
	}
}

func TestImpossibleSettingsAreRefused(t *testing.T) {
	for settings, want := range map[string]string{
		"target.version=4.1.0 target.settings.group_protocol=share": "needs kafka 4.2 or later, but target.version is 4.1.0",
		"workload.delivery=idempotent":                              "target.settings.transactions to be no",
		"workload.delivery=idempotent target.settings.acks=leader":  "target.settings.acks to be all or synced",
		"application.command=[ls]":                                  "cannot be used with application.builtin",
		"application={} application.effects.topic=copies":           "needs the key command",
		"target={} target.kind=nsq":                                 "has no copier",
	} {
		if _, err := Parse("drawn.yaml", []byte(withDrawnSettings), strings.Fields(settings)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v; want an error with %q", settings, err, want)
		}
	}
}

func TestThresholdsApplyOnlyToInstalledBrokers(t *testing.T) {
	for keys, want := range map[string]bool{"nodes: 1": true, "running: [{address: '127.0.0.1:1'}]": false} {
		s := mustParse(t, "target: {kind: redis, settings: {thresholds: low}, "+keys+"}\nfaults: [{kind: kill, target: consumer, for: 1s}]")
		if got := expand(t, s, 1).Target.LowThresholds(); got != want {
			t.Errorf("with %s, the thresholds are low: %t", keys, got)
		}
	}
}

func TestOnlyExactThresholdsMakeMessagesFillFiles(t *testing.T) {
	for keys, want := range map[string]int{
		"kind: nats, settings: {thresholds: exact}": 31_933,
		"kind: nsq, settings: {thresholds: exact}":  262_114,
		"kind: nsq, settings: {thresholds: low}":    0,
	} {
		s := mustParse(t, "workload: {topic: orders}\ntarget: {"+keys+"}")
		if got := expand(t, s, 1).Workload.Producers[0].FillSize; got != want {
			t.Errorf("with %s, a filling body has %d bytes, want %d", keys, got, want)
		}
	}
}

func TestAnExistingClusterIsNeverPurged(t *testing.T) {
	s := mustParse(t, "target: {kind: nats, settings: {purges: finished}, running: [{address: '127.0.0.1:1'}]}\nfaults: [{kind: kill, target: consumer, for: 1s}]")
	if value, set := expand(t, s, 1).Target.Settings["purges"]; set {
		t.Errorf("the plan has purges=%s", value)
	}
}

func TestAnUnknownSettingListsOnlyThoseOfItsSystem(t *testing.T) {
	for _, name := range []string{"min.insync.replicas", "appendfsync"} {
		_, err := Parse("s.yaml", []byte("name: s\ntarget: {kind: kafka, settings: {"+name+": always}}"), nil)
		if text := fmt.Sprint(err); !strings.Contains(text, "target.flags") || !strings.Contains(text, "group_protocol") || strings.Contains(text, "sync_interval") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestASyncIntervalCanBeAnyDuration(t *testing.T) {
	for value, valid := range map[string]bool{"10s": true, "[always, 500ms, 1m30s]": true, "0s": false, "often": false} {
		_, err := Parse("s.yaml", []byte("name: s\ntarget: {kind: nats, settings: {sync_interval: "+value+"}}"), nil)
		if (err == nil) != valid {
			t.Errorf("%s: got %v", value, err)
		}
	}
	late := Target{Kind: "nats", Settings: map[string]string{"sync_interval": "10s"}}
	if hints := late.LossySettings(target.PowerWasLost); len(hints) != 1 || !strings.Contains(hints[0], "sync_interval=10s") {
		t.Errorf("the hints for a power loss are %q", hints)
	}
}
