package compat

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"pestle/internal/testsize"
	"pestle/run/vm"
	"pestle/sim/explore"
)

// verdict is the part of verdict.json that another build must agree with.
type verdict struct {
	ExitCode   int    `json:"exit_code"`
	PlanHash   string `json:"plan_hash"`
	World      string
	Totals     map[string]int64
	Properties []struct{ Slug, Status string }
}

func decode[T any](t *testing.T, text []byte) (v T) {
	t.Helper()
	if err := json.Unmarshal(text, &v); err != nil {
		t.Errorf("%v in %.200q", err, text)
	}
	return v
}

func readJSON[T any](t *testing.T, parts ...string) T {
	t.Helper()
	return decode[T](t, must(os.ReadFile(filepath.Join(parts...)))(t))
}

// checkRuns judges each of the release's run directories again, also the one in its pack. It replays and
// shrinks the simulated runs that are not part of a campaign.
func (r *release) checkRuns(t *testing.T) {
	dir := r.unpack(t, storedPart)
	if r.has("pack.tar.gz") {
		archive := must(readGzip(filepath.Join(dir, "pack.tar.gz")))(t)
		if err := unpack(bytes.NewReader(archive), filepath.Join(dir, "pack")); err != nil {
			t.Fatal(err)
		}
	}
	runs := findRuns(t, dir)
	if len(runs) == 0 {
		t.Fatal("the recording has no run")
	}
	for _, run := range runs {
		then := readJSON[verdict](t, dir, run, "verdict.json")
		r.checkStoredRun(t, dir, run)
		switch {
		case then.World != "sim" || strings.Contains(run, "/") || run == "planted":
		case then.ExitCode == fail:
			r.replay(t, dir, run, fail)
			r.run(dir, "shrink "+run+" --cpu 500ms --out small-"+run, pass)
		default: // a different build schedules events differently, so it may or may not hit the failure
			r.replay(t, dir, run, pass, inconclusive)
		}
	}
}

// findRuns returns the directories below dir that have a verdict and a history.
func findRuns(t *testing.T, dir string) (runs []string) {
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, _ fs.DirEntry, err error) error {
		if path.Base(name) == "verdict.json" && exists(filepath.Join(dir, path.Dir(name), "history")) {
			runs = append(runs, path.Dir(name))
		}
		return err
	})
	return must(runs, err)(t)
}

// checkShrunkReplay replays a shrunk run, and runs the scenario that pestle shrink wrote for it.
func (r *release) checkShrunkReplay(t *testing.T) {
	dir := r.unpack(t, storedPart)
	r.replay(t, dir, shrunkRun, fail)
	r.run(dir, "run "+shrunkRun+"/scenario.yaml --world process --shrink 0 --out again", fail)
}

func (r *release) checkProcessReplay(t *testing.T) {
	r.replay(t, r.unpack(t, storedPart), "process-pass", pass, inconclusive) // a busy machine may make it inconclusive
}

// checkApplicationReplay replays a run with the release's example service.
func (r *release) checkApplicationReplay(t *testing.T) {
	r.replayService(t, "process-application-pass", pass, inconclusive) // a busy machine may make it inconclusive
}

// checkStandardReplay replays the standard fault that made the example service lose an input.
func (r *release) checkStandardReplay(t *testing.T) {
	r.replayService(t, "process-standard-fail", fail)
}

// replayService replays a run of a service. The plan names the directory in which the service was
// recorded, so the test puts the present one there. It returns that directory.
func (r *release) replayService(t *testing.T, run string, codes ...int) (dir string) {
	dir = r.unpack(t, storedPart)
	file := filepath.Join(dir, run, "plan.json")
	recorded := readJSON[struct {
		Workload struct{ Application struct{ Dir string } }
	}](t, file).Workload.Application.Dir
	if err := writeFile(file, bytes.ReplaceAll(must(os.ReadFile(file))(t), []byte(recorded), []byte(dir))); err != nil {
		t.Fatal(err)
	}
	r.run(dir, "replay "+run+" --out replayed", codes...)
	return dir
}

// checkImage reads the records of a vm run as a replay does. A replay itself would need QEMU, and
// the tens of megabytes that the image lists.
func (r *release) checkImage(t *testing.T) {
	const key, recordedNoise = "stored vm image ", "7"
	dir := filepath.Join(r.unpack(t, storedPart), "vm-fail")
	image, hash, err := vm.ReadImage(dir)
	if err != nil {
		r.broken(key+"opens", "%v", err)
		return
	}
	r.compareJSON(t, key, must(os.ReadFile(filepath.Join(dir, "vm.json")))(t), must(json.Marshal(image))(t))
	then := readJSON[struct{ VM map[string]any }](t, dir, "verdict.json").VM
	for field, now := range map[string]string{"image_hash": hash, "history_hash": must(vm.HashHistory(dir))(t)} {
		if then[field] != now {
			r.broken(key+field, "was %v and is now %s", then[field], now)
		}
	}
	if noise := image.Noise(); fmt.Sprint(noise) != recordedNoise {
		r.broken(key+"noise", "was %s and is now %d", recordedNoise, noise)
	}
}

// checkSchedules draws and replays the schedules that pestle explore saved. The failing one passes
// now, because this build lacks its planted bug.
func (r *release) checkSchedules(t *testing.T) {
	dir := r.unpack(t, storedPart)
	for _, name := range []string{"default", "lost-frame", "explore-1/vote-sent-before-it-is-durable"} {
		saved := "schedules/" + name
		if name != "default" && !r.has(saved) {
			continue
		}
		then := must(os.ReadFile(filepath.Join(dir, saved, "schedule.json")))(t)
		// A change of the broker may renumber the choice points, which only deviations refer to.
		out := r.now.Run(dir, "replay "+saved)
		if out.Code != pass && (name == "default" || !strings.Contains(out.Stderr, explore.ErrImpossible.Error())) {
			r.broken("stored pestle replay "+saved, "%v", out)
		}
		if out, ok := r.run(dir, "report "+saved+" --json", 0); ok {
			r.compareJSON(t, "stored "+saved+" ", then, out.JSON())
		}
	}
}

// compareJSON notes each value of a stored document that was lost or changed by reading it.
func (r *release) compareJSON(t *testing.T, key string, stored, read []byte) {
	then, now := Facts{}, Facts{}
	if err := errors.Join(then.addValues(key, stored), now.addValues(key, read)); err != nil {
		t.Fatal(err)
	}
	r.compare(then, now)
}

// checkProcessShrink also shows that the failing run still fails, because pestle shrink
// repeats it first. The small CPU budget then stops the search. The runs of earlier releases are
// shrunk only at full size, because so many processes at once would starve each other.
func (r *release) checkProcessShrink(t *testing.T) {
	const latestWithThisRun = "0.10.0"
	if r.name != latestWithThisRun {
		testsize.Full(t)
	}
	r.run(r.unpack(t, storedPart), "shrink process-fail --cpu 100ms --times 3 --accept 1 --out small", pass)
}

func (r *release) replay(t *testing.T, dir, run string, codes ...int) {
	out, ok := r.run(dir, "replay "+run+" --out replayed-"+run+" --json", codes...)
	if ok && decode[verdict](t, out.JSON()).PlanHash != readJSON[verdict](t, dir, run, "verdict.json").PlanHash {
		r.broken("stored plan "+run, "the replay ran another plan")
	}
}

func (r *release) compareVerdicts(run string, then, now verdict) {
	statuses := map[string]string{}
	for _, p := range now.Properties {
		statuses[p.Slug] = p.Status
	}
	for _, p := range then.Properties {
		if statuses[p.Slug] != p.Status {
			r.broken(fmt.Sprintf("stored verdict %s from %s to %s in %s", p.Slug, p.Status, statuses[p.Slug], run), "pestle check judges it differently")
		}
	}
	for name := range now.Totals {
		if _, ok := then.Totals[name]; !ok {
			delete(now.Totals, name)
		}
	}
	if then.PlanHash != now.PlanHash || !reflect.DeepEqual(then.Totals, now.Totals) {
		r.broken("stored totals "+run, "was plan %s with %v, and is now plan %s with %v", then.PlanHash, then.Totals, now.PlanHash, now.Totals)
	}
}

// checkBrokerData starts a broker on the release's data directory and reads its messages.
func (r *release) checkBrokerData(t *testing.T) {
	const key = "stored broker data"
	s, err := r.now.start(filepath.Join(r.unpack(t, storedPart), "broker-data"), brokerCommand)
	if err != nil {
		r.broken(key, "%v", err)
		return
	}
	defer func() {
		if err := s.stop(); err != nil {
			t.Error(err)
		}
	}()
	c := must(subscribe(s.tcp, "kept", "waiting", false))(t)
	defer c.Close()
	if err = c.send("RDY 3\n"); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"one", "two", "three"} {
		if m, err := c.receive(); err != nil || string(m.Body) != want {
			r.broken(key, "want the message %q, got %q, %v", want, m.Body, err)
			return
		}
	}
}
