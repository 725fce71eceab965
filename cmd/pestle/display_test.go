package main

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pestle/campaign/fleet"
	"pestle/run"
	"pestle/run/driver"
)

func TestTheProgressLineCountsTheFaultInProgress(t *testing.T) {
	for _, test := range []struct {
		trial, failed string
		following     int
		want          string
	}{
		{"a crash", "", 3, "4 faults left, now a crash"},
		{"a crash", "", 0, "1 fault left, now a crash"},
		{"a crash", "no-lost-effects", 0, "FAILS no-lost-effects; 1 fault left, now a crash"},
		{"", "no-lost-effects", 0, "FAILS no-lost-effects"},
	} {
		progress := driver.Progress{Failed: test.failed}
		progress.Trial = test.trial
		progress.TrialsLeft = test.following
		if got := waitingFor(progress); got != test.want {
			t.Errorf("got %q, want %q", got, test.want)
		}
	}
}

func TestARunSaysOnceThatTheMachineIsBusy(t *testing.T) {
	var out strings.Builder
	d := newRunDisplay(&out, false)
	for _, busy := range []string{"", "broker-1 waited for a CPU for 10 of 20 s", "broker-1 waited for a CPU for 11 of 21 s"} {
		d.progress(driver.Progress{Busy: busy})
	}
	if got := out.String(); got != "note: the machine is busy: broker-1 waited for a CPU for 10 of 20 s\n" {
		t.Errorf("the output is %q", got)
	}
}

func TestACampaignListsItsRunsAtLeastEvery30Seconds(t *testing.T) {
	for _, terminal := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			d := newDisplay(&out)
			d.Terminal = terminal
			for began := time.Now(); time.Since(began) < 10*time.Minute; time.Sleep(time.Second) {
				d.campaign(fleet.Progress{Total: 4, Elapsed: time.Since(began), Runs: "seed 1, 9 s: chaos phase\nseed 2, 3 s: boot phase"})
			}
			if n := strings.Count(out.String(), "\n  seed 1, 9 s: chaos phase\n  seed 2, 3 s: boot phase\n"); n < 20 || n > 25 {
				t.Errorf("on a terminal: %t; the runs were listed %d times in 10 minutes", terminal, n)
			}
		})
	}
}

func TestEachFindingIsPrintedOnceWithItsReplay(t *testing.T) {
	var out strings.Builder
	show := newRunDisplay(&out, false)
	show.dir = "runs/app"
	loss := &driver.Finding{Fingerprint: "1", Text: "a crash loses an input", Trial: "kill/the broker/write/1"}
	phantom := &driver.Finding{Fingerprint: "2", Text: "an effect has no input", Earlier: loss}
	for _, found := range []*driver.Finding{nil, phantom, phantom, loss} {
		show.progress(driver.Progress{Found: found})
	}
	const want = `found      A crash loses an input.
           pestle replay runs/app --only 'kill/the broker/write/1'
           The run goes on. Ctrl-C ends it, and writes the report.
found      An effect has no input.
           pestle replay runs/app --all-faults
`
	if out.String() != want {
		t.Errorf("got\n%swant\n%s", &out, want)
	}
}

func TestASuspicionSaysThatItMayClear(t *testing.T) {
	var out strings.Builder
	show := newRunDisplay(&out, false)
	show.dir = "runs/app"
	show.progress(driver.Progress{Suspected: &driver.Finding{Fingerprint: "no-loss@crash", Text: "an effect is late", Trial: "kill/db"}})
	const want = `suspected  An effect is late. This may still clear in the replay. The fault does not count as passed.
           pestle replay runs/app --only kill/db
`
	if !strings.HasPrefix(out.String(), want) {
		t.Errorf("got\n%swant\n%s", &out, want)
	}
}

func TestALogNamesTheFirstLongWaitAndAMuchLongerOne(t *testing.T) {
	const minute = int64(time.Minute)
	var out strings.Builder
	show := newRunDisplay(&out, false)
	for i, minutes := range []int64{2, 2, 3, 65} {
		var progress driver.Progress
		for lasted := int64(1); lasted <= minutes; lasted++ {
			progress.Wait = run.Wait{Kind: "drain", For: fmt.Sprint("input ", i), Began: int64(i + 1), Lasted: lasted * minute, Limit: 65 * minute}
			show.progress(progress)
		}
		show.progress(driver.Progress{})
	}
	const want = `waiting    for input 0 (1 of up to 65 min)
waiting    for input 3 (6 of up to 65 min)
`
	if out.String() != want {
		t.Errorf("got\n%swant\n%s", &out, want)
	}
}

func TestALogGetsAViolationAtOnceAndProgressEachMinute(t *testing.T) {
	var out strings.Builder
	show := newRunDisplay(&out, false)
	show.dir = "runs/q"
	p := driver.Progress{Planned: 9}
	p.Phase, p.Faults, p.Activity = "chaos", 2, "between two faults"
	for ; p.Elapsed <= 2*time.Minute; p.Elapsed += time.Second {
		if p.Elapsed == 70*time.Second {
			p.Failed = "comes-back"
			p.Found = &driver.Finding{Property: p.Failed, Fingerprint: p.Failed, Text: "broker-1 crashed", OfBrokers: true}
		}
		show.progress(p)
	}
	const want = `chaos phase, 10 s elapsed, 2 of 9 planned faults; between two faults
chaos phase, 60 s elapsed, 2 of 9 planned faults; between two faults
found      comes-back: broker-1 crashed
           The run goes on. Ctrl-C ends it, and writes the report.
chaos phase, 120 s elapsed, 2 of 9 planned faults; FAILS comes-back; between two faults
`
	if out.String() != want {
		t.Errorf("got\n%swant\n%s", &out, want)
	}
}

func TestACampaignPrintsAViolationOnceAndAtOnce(t *testing.T) {
	var out strings.Builder
	show := newDisplay(&out)
	show.campaign(fleet.Progress{Runs: "seed 1, 9 s: chaos phase"})
	out.Reset()
	for range 2 {
		show.campaign(fleet.Progress{Runs: "seed 1, 10 s: chaos phase; FAILS comes-back\nfound: seed 1: comes-back: broker-1 crashed"})
	}
	if want := "found      seed 1: comes-back: broker-1 crashed\n"; out.String() != want {
		t.Errorf("got\n%swant\n%s", &out, want)
	}
}
