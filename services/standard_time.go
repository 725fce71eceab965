package services

import (
	"fmt"
	"slices"

	"pestle/internal/form"
)

// This file handles the key standard.time, and the long waits that skipped time makes affordable.

// The values of Standard.Time and of the key standard.time.
const (
	TimeSkipped = "skip"
	TimeExact   = "exact"
	TimeReal    = "real"
)

// LongWaits says to which lengths a run extends its waits, in ns. A length of 0 extends nothing,
// because the scenario has set that wait. A run that cannot skip time leaves the extensions out.
type LongWaits struct {
	Outage   int64 `json:"outage,omitempty"`   // Length of a long outage.
	Hold     int64 `json:"hold,omitempty"`     // Longest hold. A hold ends earlier if its input is delivered again.
	Recovery int64 `json:"recovery,omitempty"` // Time in which each instance must work again.
	Drain    int64 `json:"drain,omitempty"`    // Length of the wait for an effect that is missing, or that may be repeated.

	Brief bool `json:"brief,omitempty"` // The run only repeats a failure, so a deadline gets little real time.
}

const (
	longOutage = 15 * minute
	// outlastsLease is longer than a lease of an hour, with the time that a queue takes to notice its end.
	outlastsLease = hour + 5*minute
)

func timeModes() []string { return []string{TimeSkipped, TimeExact, TimeReal} }

func timeKey() form.Key {
	return form.Key{
		Path: "standard.time", Shape: form.Choice, Choices: timeModes(), Default: TimeSkipped,
		About: "With skip, the clock jumps whenever every process of the run sleeps. With exact, no jump makes a timer late, which is slower. With real, time passes normally, and each wait has its short default.",
	}
}

// SkipsTime reports whether the plan asks for a clock that skips idle time.
func (p Plan) SkipsTime() bool {
	return p.Standard != nil && p.Standard.Time != "" && p.Standard.Time != TimeReal
}

// WithTime returns the plan with another value of Standard.Time, and the same waits. It returns p
// if p does not skip time.
func (p Plan) WithTime(mode string) Plan {
	if !p.SkipsTime() {
		return p
	}
	changed := *p.Standard
	changed.Time = mode
	p.Standard = &changed
	return p
}

// addTime gives a plan with standard faults its clock, and extends each wait that the scenario has
// not set.
func (s scenario) addTime(p *Plan) {
	p.Standard.Time = s.File.Text("standard.time")
	unlessSet := func(key string, length int64) int64 {
		if s.hasKey(key) && !s.IsDefault(key) {
			return 0
		}
		return length
	}
	long := LongWaits{
		Outage:   unlessSet("standard.outage", longOutage),
		Recovery: unlessSet("standard.recover_within", outlastsLease),
		Drain:    unlessSet("phases.drain", outlastsLease),
	}
	if p.RepeatsCount() {
		long.Hold = unlessSet("standard.hold", max(outlastsLease, p.Workload.MsgTimeout+second))
	}
	switch {
	case p.Standard.Time != TimeReal:
		p.Standard.Long = long
	case long != LongWaits{}:
		p.Omissions = append(slices.Clone(p.Omissions), Omission{
			Name: "long-waits", Reason: "Time passes normally, so no outage, hold or drain outlasts a long timeout or lease.", Switch: "--set standard.time=skip",
		})
	}
}

// describeWait returns the length of a wait that the plan may extend.
func (p Plan) describeWait(usual, long int64) string {
	if long <= usual || !p.SkipsTime() {
		return form.FormatDuration(max(usual, long))
	}
	return form.FormatDuration(long) + " (" + form.FormatDuration(usual) + " if time cannot be skipped)"
}

func (s *Standard) validateTime() error {
	if s.Time != "" && !slices.Contains(timeModes(), s.Time) {
		return fmt.Errorf("standard.time: must be skip, exact or real, not %.40q", s.Time)
	}
	lengths := []int64{s.Long.Outage, s.Long.Hold, s.Long.Recovery, s.Long.Drain}
	if slices.Min(lengths) < 0 || slices.Max(lengths) > longestTrial {
		return fmt.Errorf("standard.long: each wait must be in 0..%d ns", longestTrial)
	}
	return nil
}
