package scenarios

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"pestle/checker"
)

const twoChannels = `workload: {channels: [{name: single, consumers: 1}, {name: shared, consumers: 2}]}
properties: [no-data-loss, message-ordering]
`

// A seed that draws a work queue keeps one channel, and its faults hit only that channel.
func TestWorkQueueKeepsOneChannel(t *testing.T) {
	for faults, want := range map[string][]string{
		"[{kind: kill, target: consumer, times: 3, for: 1s}]":                                                {"interest shared single", "workqueue shared", "workqueue single"},
		"[{kind: kill, target: consumer-shared, for: 1s}]":                                                   {"interest shared single", "workqueue shared"},
		"[{kind: kill, target: consumer-shared-2, for: 1s}, {kind: kill, target: consumer-single, for: 1s}]": {"interest shared single", "workqueue shared", "workqueue single"},
	} {
		s := mustParse(t, "target: {kind: nats, settings: {retention: [interest, workqueue]}}\n"+twoChannels+"faults: "+faults)
		var drawn []string
		for seed := range uint64(30) {
			p, err := Expand(s, seed)
			if err == nil {
				err = p.Validate()
			}
			if err != nil {
				t.Fatalf("%s, seed %d: %v", faults, seed, err)
			}
			channels := slices.Sorted(slices.Values(p.Workload.channels()))
			drawn = append(drawn, p.Target.Settings["retention"]+" "+strings.Join(channels, " "))
			if ordered := slices.Contains(p.Properties, checker.MessageOrdering); ordered != slices.Contains(channels, "single") {
				t.Errorf("seed %d has the channels %v and requires %v", seed, channels, p.Properties)
			}
		}
		slices.Sort(drawn)
		if drawn = slices.Compact(drawn); !slices.Equal(drawn, want) {
			t.Errorf("with %s the seeds draw %q, want %q", faults, drawn, want)
		}
	}
}

func TestWorkQueueFromTheCommandLineWarns(t *testing.T) {
	s := mustParse(t, "target: {kind: nats}\n"+twoChannels+"faults: []", "target.settings.retention=workqueue")
	if notes := s.Notes(); len(notes) != 1 || !strings.Contains(notes[0], "uses only one of them") {
		t.Errorf("the notes are %q", notes)
	}
}

func TestPlanWithTwoChannelsOfAWorkQueueIsUnsupported(t *testing.T) {
	p, err := Expand(mustParse(t, "target: {kind: nats}\n"+twoChannels+"faults: []"), 1)
	if err != nil {
		t.Fatal(err)
	}
	if len(p.Target.Settings) != 4 {
		t.Errorf("the plan lists the settings %v; one that is new must not change existing plans", p.Target.Settings)
	}
	p.Target.Settings["retention"] = "workqueue"
	if err := p.Supported(); !errors.Is(err, ErrUnsupported) {
		t.Errorf("Supported returns %v", err)
	}
}
