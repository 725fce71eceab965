package compat

import (
	"path/filepath"
	"runtime"
	"slices"
	"testing"
)

// corrections lists, for each release, the differences that are meant: today's build reads the same
// data, and corrects what the release concluded from it.
var corrections = map[string][]string{
	"0.1.0": {
		// 0.2.0 gave these causes other fingerprints. The old ones still work in waivers and in history.
		"fingerprint 139fe18d", "fingerprint 165865a8",
		// This history misses the recovery bound only without the boot time, which the bound includes.
		"cause 9e2466e1",
		// A target that had an occasion to duplicate a message, and did not, has passed.
		"stored verdict delivery-guarantee from inconclusive to pass in *",
	},
	"0.2.0": {
		// The property also covers queues.
		"stored verdict position-consistency from not-applicable to pass in *",
	},
	"0.3.0": {
		// Today's checker cannot judge these side topics, so a new check is inconclusive.
		"stored pestle check sim-side-topics --json",
	},
	"0.4.0": {higherMaxKeys}, "0.5.0": {higherMaxKeys}, "0.9.0": {higherMaxKeys}, "0.10.0": {higherMaxKeys},
}

// A topics file without max_keys gets today's default when it is applied. A stored topic keeps its number.
const higherMaxKeys = "deduplication node 1 defaults .deduplication.max_keys"

// TestStoredData opens what each recorded release has stored.
func TestStoredData(t *testing.T) {
	program := needSuite(t)
	var releases []*release
	for _, r := range must(listReleases(source))(t) {
		releases = append(releases, openRelease(t, r.Number, program))
	}
	t.Run("computed", func(t *testing.T) { runChecks(t, releases, false) })
	t.Parallel()
	t.Run("timed", func(t *testing.T) { runChecks(t, releases, true) })
	for _, r := range releases {
		t.Run(r.name, func(t *testing.T) { report(t, r.differences, corrections[r.name]) })
	}
}

// check opens one kind of stored data.
type check struct {
	name  string
	run   func(*testing.T)
	needs string // a file or directory in stored.tar
	timed bool   // it mostly waits for real processes, which must meet deadlines
}

// checks returns the checks for which the release's recording has data.
func (r *release) checks() []check {
	list := []check{
		{name: "runs", run: r.checkRuns, needs: "."},
		{name: "fingerprints", run: r.checkFingerprints, needs: "every-cause"},
		{name: "broker data", run: r.checkBrokerData, needs: "broker-data"},
		{name: "campaigns", run: r.checkCampaigns, needs: "campaigns"},
		{name: "history", run: r.checkHistory, needs: "campaigns"},
		{name: "vm image", run: r.checkImage, needs: "vm-fail"},
		{name: "schedules", run: r.checkSchedules, needs: "schedules"},
		{name: "subject", run: r.checkSubject, needs: "labelled"},
		{name: "promises", run: r.checkPromises, needs: promisesRun},
		{name: "learned scenario", run: r.checkLearned, needs: learnedPlan},
		{name: "sweep", run: r.checkSweep, needs: sweepCampaign},
		{name: "effects", run: r.checkEffects, needs: effectsRun},
		{name: "hazards", run: r.checkHazards, needs: hazardsCampaign},
		{name: "twin", run: r.checkTwin, needs: twinRun},
		{name: "configuration file", run: r.checkConfig, needs: configRun},
		{name: "secret replay", run: r.checkSecretReplay, needs: secretRun, timed: true},
		{name: "sweep replay", run: r.checkSweepReplay, needs: sweepCampaign, timed: true},
		{name: "effects replay", run: r.checkEffectsReplay, needs: effectsRun, timed: true},
		{name: "promises replay", run: r.checkPromisesReplay, needs: promisesRun, timed: true},
		{name: "process replay", run: r.checkProcessReplay, needs: "process-pass", timed: true},
		{name: "process shrink", run: r.checkProcessShrink, needs: "process-fail", timed: true},
		{name: "shrunk replay", run: r.checkShrunkReplay, needs: shrunkRun, timed: true},
		{name: "application replay", run: r.checkApplicationReplay, needs: "process-application-pass", timed: true},
		{name: "standard replay", run: r.checkStandardReplay, needs: "process-standard-fail", timed: true},
	}
	list = slices.DeleteFunc(list, func(c check) bool { return !r.has(c.needs) })
	for _, reader := range r.dataReaders() {
		run := func(t *testing.T) { r.checkContents(t, r.unpack(t, filesPart), reader) }
		list = append(list, check{name: "files " + reader, run: run})
	}
	return list
}

// has reports whether the release's stored.tar has a file or directory.
func (r *release) has(name string) bool { return exists(filepath.Join(r.stored, name)) }

// dataReaders returns the readers of stored data with which the release was recorded.
func (r *release) dataReaders() (names []string) {
	for name := range readers {
		isProgram := name == systemReader || slices.Contains(clientReaders, name)
		if !isProgram && len(r.contentsOf(name)) > 0 {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// runChecks runs either the timed checks with two on each core, or the others with one. A timed check also
// computes, and a service that is starved for a minute fails its warm-up.
func runChecks(t *testing.T, releases []*release, timed bool) {
	atOnce := runtime.GOMAXPROCS(0)
	if timed {
		atOnce *= 2
	}
	places := make(chan struct{}, atOnce)
	for _, r := range releases {
		for _, c := range r.checks() {
			if c.timed != timed {
				continue
			}
			t.Run(r.name+"/"+c.name, func(t *testing.T) {
				t.Parallel()
				places <- struct{}{}
				defer func() { <-places }()
				c.run(t)
			})
		}
	}
}
