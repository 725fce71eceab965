package main

import (
	"testing"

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
