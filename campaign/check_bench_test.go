package campaign

import (
	"bufio"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"pestle/checker"
	"pestle/history"
	"pestle/internal/rundir"
	"pestle/reports"
	"pestle/scenarios"
)

// BenchmarkCheck checks a healthy run of the scenario "first-light" with b.N events.
// BenchmarkReport writes that run's reports.
//
//	go test -run '^$' -bench 'Check|Report' -benchtime 10000000x ./campaign
func BenchmarkCheck(b *testing.B) {
	measure(b, func(dir string, _ scenarios.Plan) (Result, error) { return Check(dir) })
}

func BenchmarkReport(b *testing.B) {
	measure(b, func(dir string, plan scenarios.Plan) (Result, error) {
		return conclude(Options{World: WorldProcess, Dir: dir}, reports.Run{}, plan, checker.Verdict{}, nil)
	})
}

func measure(b *testing.B, do func(dir string, plan scenarios.Plan) (Result, error)) {
	dir := b.TempDir()
	plan := longRun(b, dir, b.N)
	before := used(b)
	b.ResetTimer()
	result, err := do(dir, plan)
	b.StopTimer()
	if err != nil || result.Outcome != reports.Inconclusive || result.File.Totals.Attempts != int64(b.N/6) {
		b.Fatalf("%d attempts, outcome %s, %s (%v)", result.File.Totals.Attempts, result.Outcome, result.Verdict.Reason, err)
	}
	after := used(b)
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "events/s")
	b.ReportMetric(float64(after.Utime.Nano()+after.Stime.Nano()-before.Utime.Nano()-before.Stime.Nano())/1e9, "cpu-s")
	b.ReportMetric(float64(after.Maxrss)/1e3, "MB")
}

// used returns this process's resource usage so far.
func used(tb testing.TB) (u syscall.Rusage) {
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		tb.Fatal(err)
	}
	return u
}

// recorder writes a run's history as real processes do, with one file per process.
type recorder struct {
	testing.TB
	files map[string]*bufio.Writer
	lines map[string]uint64
	line  []byte
}

func (r *recorder) add(src string, t int64, e history.Event) {
	r.lines[src]++
	e.Src, e.Seq, e.T = src, r.lines[src], t
	r.line = history.AppendLine(r.line[:0], e)
	if _, err := r.files[src].Write(r.line); err != nil {
		r.Fatal(err)
	}
}

// longRun saves a synthetic run of the scenario "first-light" with the given number of
// events. The broker is killed once, near the start, and fault-free periods follow. Each
// message produces six events.
func longRun(tb testing.TB, dir string, events int) scenarios.Plan {
	const ms = int64(1e6)
	scenario, err := scenarios.Load("first-light", nil)
	if err != nil {
		tb.Fatal(err)
	}
	plan, err := scenarios.Expand(scenario, 1)
	if err != nil {
		tb.Fatal(err)
	}
	if err := os.Mkdir(filepath.Join(dir, "history"), 0o755); err != nil {
		tb.Fatal(err)
	}
	r := &recorder{TB: tb, files: map[string]*bufio.Writer{}, lines: map[string]uint64{}}
	for _, name := range scenarios.Streams(plan) {
		file, err := os.Create(rundir.History(dir, name))
		if err != nil {
			tb.Fatal(err)
		}
		defer file.Close()
		r.files[name] = bufio.NewWriter(file)
		defer func() {
			if err := r.files[name].Flush(); err != nil {
				tb.Error(err)
			}
		}()
	}
	tell := func(t int64, e history.Event) { r.add(scenarios.Harness, t, e) }
	phase := func(t int64, name string) { tell(t, history.Event{Ev: history.Phase, What: name}) }
	load := plan.Workload
	interval := load.Producers[0].Interval / int64(len(load.Producers))
	phase(0, history.PhaseBoot)
	phase(0, history.PhaseWarmUp)
	var t int64
	for n := range events / 6 {
		t = int64(n+1) * interval
		switch {
		case n == 300:
			phase(t, history.PhaseChaos)
		case n == 400:
			for _, edge := range []string{history.EdgeEffective, history.EdgeEnded} {
				tell(t, history.Event{Ev: history.Fault, What: "kill", Target: "broker-1", Edge: edge, Ref: 1})
			}
		case n > 400 && n%20_000 == 10_000:
			phase(t, history.PhaseQuiet)
		case n > 400 && n%20_000 == 15_000:
			phase(t, history.PhaseQuietEnd)
		case n%40 == 0:
			tell(t, history.Event{Ev: history.Note, What: history.NoteTick})
		}
		producer := load.Producers[n%len(load.Producers)].Name
		e := history.Event{ID: fmt.Sprintf("%s-%d", producer, n/len(load.Producers)+1), Topic: load.Topic}
		sent, came := e, e
		sent.Ev, sent.Try = history.Attempt, 1
		content := sha256.Sum256([]byte(e.ID))
		sent.Size, sent.Sum = 100+int(content[0])*999/255, hex.EncodeToString(content[:])
		r.add(producer, t, sent)
		sent.Ev, sent.Size, sent.Sum = history.Ack, 0, ""
		r.add(producer, t+2*ms, sent)
		came.Pos, came.Target = fmt.Sprintf("00001%011x", n), "broker-1"
		for _, i := range []int{0, 1 + n%2} {
			by := load.Consumers[i]
			came.Channel, came.Consumer = by.Channel, by.Name
			consumed := came
			consumed.Ev, consumed.Attempts, consumed.Held = history.Consume, 1, 1
			consumed.Size, consumed.Sum = 100+int(content[0])*999/255, hex.EncodeToString(content[:])
			r.add(by.Name, t+2*ms+int64(i)*ms/4, consumed)
			came.Ev = history.Finish
			r.add(by.Name, t+2*ms+int64(i)*ms/4, came)
		}
	}
	phase(t+10*ms, history.PhaseEnd)
	if err := scenarios.WritePlan(rundir.Plan(dir), plan); err != nil {
		tb.Fatal(err)
	}
	return plan
}
