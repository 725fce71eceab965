package fleet

import (
	"strings"
	"testing"
	"time"

	"pestle/campaign/stored"
)

// notesOnMachine returns what a campaign says about runs whose brokers have waited for some seconds.
func notesOnMachine(c *capacity, runs uint64, waited, age time.Duration) (notes []string) {
	f := &fleet{capacity: c}
	f.Status = func(text string) { notes = append(notes, text) }
	for seed := range runs {
		run := stored.Run{Seed: seed + 1}
		f.activity.begin(run, time.Time{})
		f.activity.observe(run, pulse{CPUWait: cpuWait{Waited: waited * time.Second, Of: age * time.Second}})
	}
	f.warnOfSmallMachine(f.activity.list())
	f.warnOfSmallMachine(f.activity.list())
	return notes
}

func TestACampaignSaysOnceThatTheMachineIsTooSmall(t *testing.T) {
	for advice, notes := range map[string][]string{
		"more CPUs":        notesOnMachine(&capacity{peak: 1}, 1, 22, 30),
		"Lower --parallel": notesOnMachine(nil, 3, 22, 30),
	} {
		if len(notes) != 1 || !strings.Contains(notes[0], "waited for a CPU for 22 of 30 s") || !strings.Contains(notes[0], advice) {
			t.Errorf("the notes are %q, want one with %q", notes, advice)
		}
	}
}

func TestACampaignIsQuietOnAMachineThatIsLargeEnough(t *testing.T) {
	for name, notes := range map[string][]string{
		"a costly boot":            notesOnMachine(nil, 1, 12, 15),
		"short waits":              notesOnMachine(nil, 1, 24, 60),
		"runs that it let overlap": notesOnMachine(&capacity{peak: 2}, 2, 22, 30),
	} {
		if notes != nil {
			t.Errorf("after %s, the notes are %q", name, notes)
		}
	}
}

func TestACampaignSaysThatOtherWorkFillsTheMachine(t *testing.T) {
	if note := describeCrowdedMachine(30, 2); !strings.Contains(note, "15 for each CPU") {
		t.Errorf("with a load of 30 on 2 CPUs, the note is %q", note)
	}
	if note := describeCrowdedMachine(30, 16) + describeCrowdedMachine(0, 0); note != "" {
		t.Errorf("with a low or unknown load, the note is %q", note)
	}
}
