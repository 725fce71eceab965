package evidence

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"pestle/internal/rundir"
	"pestle/internal/testsize"
	"pestle/systems"
)

const (
	second = int64(time.Second)
	origin = 1000 * second
)

// newRun returns a run of 100 s that began at 12:00:00 UTC and has the given files.
func newRun(t *testing.T, files map[string]string) Run {
	t.Helper()
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, rundir.LogsDir), 0o755); err != nil {
		t.Fatal(err)
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return Run{Dir: dir, Origin: origin, End: origin + 100*second, Ended: time.Date(2026, 5, 4, 12, 1, 40, 0, time.UTC).UnixNano()}
}

// outline returns one line for each group: severity, count, times, length of the trace, text.
func outline(t *testing.T, run Run) (lines []string) {
	t.Helper()
	logs, err := ReadLogs(run)
	if err != nil {
		t.Fatal(err)
	}
	if logs == nil {
		return nil
	}
	for _, g := range logs.Groups {
		lines = append(lines, fmt.Sprintf("%s x%d %v..%v +%d %s", g.Severity, g.Count, time.Duration(g.First), time.Duration(g.Last), len(g.Trace), g.Text))
	}
	return lines
}

func expect(t *testing.T, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("got:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

var formats = []struct {
	name, log string
	want      []string
}{
	{"Go logger in another time zone, and a panic", `[7] 2026/05/04 17:30:01.000000 [INF] Starting, no corruption found
[7] 2026/05/04 17:30:02.000000 [ERR] dial tcp 10.0.0.1:4162: connect: connection refused
[7] 2026/05/04 17:30:03.500000 [ERR] dial tcp 10.0.0.22:4172: connect: connection refused
[7] 2026/05/04 17:30:04.000000 [WRN] Snapshot corrupt, too short
panic: runtime error: index out of range

goroutine 5 [running]:
main.(*stream).store(0xc000, {0x1, 0x2})
	/src/stream.go:12 +0x1d
[9] 2026/05/04 17:30:09.000000 [INF] Starting
`, []string{
		"crash x1 4s..4s +3 panic: runtime error: index out of range",
		"serious x1 4s..4s +0 [WRN] Snapshot corrupt, too short",
		"expected x2 2s..3.5s +0 [ERR] dial tcp 10.0.0.1:4162: connect: connection refused",
	}},
	{"Erlang with colours, a zone and a repeated prefix", "\x1b[38;5;160m2026-05-04 05:00:07.000000-07:00 [error] <0.9.0> ** Generic server q terminating\x1b[0m\n" +
		"2026-05-04 05:00:07.000000-07:00 [error] <0.9.0> ** Reason ==\n2026-05-04 05:00:08.000000-07:00 [info] <0.9.0> an error is only mentioned\n",
		[]string{"error x1 7s..7s +1 [error] <0.9.0> ** Generic server q terminating"}},
	{"Java with error codes", `2026-05-04 12:00:01,250 WARN  [server] AMQ222001: slow
2026-05-04 12:00:02,000 WARN  [server] AMQ222002: slow
2026-05-04 12:00:03,000 ERROR [server] Failed to append
java.lang.RuntimeException: wrapped
	at a.B.c(B.java:1)
Caused by: java.lang.NullPointerException
	... 3 more
`, []string{
		"serious x1 3s..3s +4 ERROR [server] Failed to append",
		"warning x1 1.25s..1.25s +0 WARN  [server] AMQ222001: slow",
		"warning x1 2s..2s +0 WARN  [server] AMQ222002: slow",
	}},
	{"Redis", "5:M 04 May 2026 12:00:05.000 * Ready, no error\n5:M 04 May 2026 12:00:06.000 # Disk is slow\n", []string{"warning x1 6s..6s +0 # Disk is slow"}},
	{"key=value", `time=2026-05-04T12:00:09.000Z level=WARN msg=late error=none` + "\n", []string{"warning x1 9s..9s +0 level=WARN msg=late error=none"}},
	{"JSON", `{"level":"error","ts":"2026-05-04T14:00:09+02:00","msg":"no"}` + "\n", []string{`error x1 9s..9s +0 {"level":"error","ts":"2026-05-04T14:00:09+02:00","msg":"no"}`}},
	{"no stamps or levels", "listening\nserver: cannot write 17 bytes\nserver: cannot write 4 bytes", []string{"error x2 0s..0s +0 server: cannot write 17 bytes"}},
	{"simulation", "1002.500000 recovered\n1003.000000 exiting: a sync failed\n", []string{"error x1 3s..3s +0 exiting: a sync failed"}},
	{"nothing to report", "2026/05/04 12:00:01 INFO: fine\n", nil},
}

func TestLogFormats(t *testing.T) {
	for _, c := range formats {
		t.Run(c.name, func(t *testing.T) {
			expect(t, outline(t, newRun(t, map[string]string{"logs/broker-1.log": c.log})), c.want...)
		})
	}
}

func TestRareEntriesComeFirstAndBrokersShareAGroup(t *testing.T) {
	run := newRun(t, map[string]string{
		"logs/broker-1.log":       "2026/05/04 12:00:05 ERROR often 1\n2026/05/04 12:00:05 ERROR often 3\n2026/05/04 12:00:06 ERROR once\n",
		"logs/sentinel.log":       "2026/05/04 12:00:02 ERROR often 2\n",
		"logs/producer-1.log":     "ERROR of a client\n",
		"logs/broker-1.agent.log": "ERROR of the harness\n",
	})
	expect(t, outline(t, run), "error x1 6s..6s +0 ERROR once", "error x3 2s..5s +0 ERROR often 2")
}

func TestPatternsOfTheSystem(t *testing.T) {
	run := newRun(t, map[string]string{"logs/broker-1.log": "INFO Flushing old data\nWARN banner\nERROR peer abc left\nERROR peer xyz left\nINFO odd\n"})
	run.Patterns = systems.LogPatterns{
		Serious: []string{"flushing"}, Ignore: []string{"banner"}, Expected: []string{"left$"}, Error: []string{"odd"}, Variable: []string{`peer \w+`},
	}
	expect(t, outline(t, run), "serious x1 0s..0s +0 INFO Flushing old data", "error x1 0s..0s +0 INFO odd", "expected x2 0s..0s +0 ERROR peer abc left")
	for _, bad := range []string{"(", "a*", "a)(b"} {
		run.Patterns.Serious = []string{bad}
		if _, err := ReadLogs(run); err == nil || !strings.Contains(err.Error(), "serious pattern") {
			t.Errorf("pattern %q: got the error %v", bad, err)
		}
	}
}

func TestClockJumpIsRemovedFromTimeStamps(t *testing.T) {
	run := newRun(t, map[string]string{"logs/broker-1.log": "2026/05/04 12:00:01 WARN before\n2026/05/04 13:00:15 WARN during\n2026/05/04 12:00:30 WARN after\n"})
	run.Jumps = []Jump{{Process: "broker-1", From: origin + 10*second, To: origin + 20*second, Offset: 3600 * second}}
	expect(t, outline(t, run), "warning x1 1s..1s +0 WARN before", "warning x1 15s..15s +0 WARN during", "warning x1 30s..30s +0 WARN after")
}

func TestUptimeCountsFromTheRestart(t *testing.T) {
	run := newRun(t, map[string]string{"logs/broker-1.log": "9000 [main] WARN first\n3000 [Fetcher [id=1] x] ERROR second\n"})
	run.Restarts = map[string][]int64{"broker-1": {origin + 40*second}}
	expect(t, outline(t, run), "error x1 43s..43s +0 [Fetcher [id=1] x] ERROR second", "warning x1 9s..9s +0 [main] WARN first")
}

func TestRecordedGrowthOverridesAWrongClock(t *testing.T) {
	lines := []string{"2026/05/04 12:00:04.950 WARN right\n", "2026/05/04 12:00:05.000 WARN frozen\n", "panic: unstamped\n"}
	times := fmt.Sprintf(`{"t":%d,"wall":%d}`+"\n", origin, time.Date(2026, 5, 4, 12, 0, 0, 0, time.UTC).UnixNano())
	for i, at := range []int64{5, 30, 60} {
		times += fmt.Sprintf(`{"t":%d,"log":"broker-1","size":%d}`+"\n", origin+at*second, len(strings.Join(lines[:i+1], "")))
	}
	run := newRun(t, map[string]string{"logs/broker-1.log": strings.Join(lines, ""), rundir.LogTimesName: times + `{"t":1`})
	run.Ended = 0
	expect(t, outline(t, run), "crash x1 1m0s..1m0s +0 panic: unstamped", "warning x1 4.95s..4.95s +0 WARN right", "warning x1 30s..30s +0 WARN frozen")
}

func TestRecordGrowthMeasuresOnceMoreAtTheEnd(t *testing.T) {
	run := newRun(t, map[string]string{"logs/broker-1.log": "last words\n"})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := RecordGrowth(ctx, run.Dir); err != nil {
		t.Fatal(err)
	}
	text, _ := os.ReadFile(filepath.Join(run.Dir, rundir.LogTimesName))
	if g := parseGrowth(strings.NewReader(string(text))); g.anchor.Wall == 0 || len(g.byLog["broker-1"]) != 1 || g.byLog["broker-1"][0].Size != 11 {
		t.Errorf("recorded %s", text)
	}
}

func TestAFloodOfErrorsDoesNotHideAPanic(t *testing.T) {
	var log strings.Builder
	const errors = maxTracked + 100
	for i := range errors {
		fmt.Fprintf(&log, "ERROR %c%c%c\n", 'a'+i%26, 'a'+i/26%26, 'a'+i/676)
	}
	log.WriteString("panic: " + strings.Repeat("x", 100_000) + "\n" + strings.Repeat("\tframe\n", 1000))
	logs, err := ReadLogs(newRun(t, map[string]string{"logs/broker-1.log": log.String()}))
	if err != nil {
		t.Fatal(err)
	}
	first := logs.Groups[0]
	if first.Severity != Crash || len(first.Text) != maxLineBytes || len(first.Trace) != maxEntryLines+1 || first.Sources[0].Line != errors+1 {
		t.Errorf("the first group is %s with %d bytes and %d more lines, from %+v", first.Severity, len(first.Text), len(first.Trace), first.Sources)
	}
	if len(logs.Groups) != maxGroups || logs.Counts[Error] != errors || logs.Omitted != errors-(maxGroups-1) {
		t.Errorf("got %d groups, counts %v and %d omitted entries", len(logs.Groups), logs.Counts, logs.Omitted)
	}
}

func TestTheMiddleOfAHugeLogIsSkipped(t *testing.T) {
	log := "ERROR start\n" + strings.Repeat("INFO fine\n", 50) + "ERROR middle\n" + strings.Repeat("INFO fine\n", 50) + "ERROR end\n"
	d := newDigest(&Run{}, classifier{})
	if err := d.read(strings.NewReader(log), int64(len(log)), 100, &clock{run: d.run}); err != nil {
		t.Fatal(err)
	}
	if logs := d.result(); logs.Counts[Error] != 2 || logs.SkippedBytes != int64(len(log))-100 {
		t.Errorf("got %+v", logs)
	}
}

func FuzzLog(f *testing.F) {
	testsize.LimitMinimizing(f)
	for _, c := range formats {
		f.Add(c.log, `{"t":5,"wall":7}`+"\n"+`{"t":9,"log":"a","size":30}`)
	}
	f.Fuzz(func(t *testing.T, log, times string) {
		d := newDigest(&Run{End: second}, classifier{})
		samples := parseGrowth(strings.NewReader(times)).byLog["a"]
		if err := d.read(strings.NewReader(log), int64(len(log)), 4096, &clock{run: d.run, samples: samples}); err != nil {
			t.Fatal(err)
		}
		logs := d.result()
		if logs == nil {
			return
		}
		for _, g := range logs.Groups {
			if g.First < 0 || g.Last < g.First || g.Last > second || len(g.Text) > 3*maxLineBytes || len(g.Trace) > maxEntryLines+6 {
				t.Errorf("group out of bounds: %+v", g)
			}
		}
	})
}

func TestErrorsOfTheTeardownAreExpected(t *testing.T) {
	run := newRun(t, map[string]string{"logs/broker-1.log": "2026/05/04 12:01:20 ERROR no quorum\n2026/05/04 12:01:31 ERROR no quorum\n2026/05/04 12:01:32 WARN corrupt file\npanic: closed\n"})
	run.Teardown = origin + 90*second
	expect(t, outline(t, run), "crash x1 1m32s..1m32s +0 panic: closed", "serious x1 1m32s..1m32s +0 WARN corrupt file",
		"error x1 1m20s..1m20s +0 ERROR no quorum", "expected x1 1m31s..1m31s +0 ERROR no quorum")
}

func TestExcerptKeepsWhatMatters(t *testing.T) {
	var log strings.Builder
	var times string
	for i := 1; i <= 20_000; i++ {
		if i == 5000 {
			log.WriteString("WARN corrupt block\n")
			continue
		}
		if fmt.Fprintf(&log, "INFO line %d\n", i); i == 12_000 {
			times = fmt.Sprintf(`{"t":%d,"log":"broker-1","size":%d}`, origin, log.Len())
		}
	}
	run := newRun(t, map[string]string{"logs/broker-1.log": log.String(), rundir.LogTimesName: times})
	logs, err := ReadLogs(run)
	if err != nil {
		t.Fatal(err)
	}
	const limit = 40_000
	text, whole, err := Excerpt(run.Dir, "broker-1", logs, origin+1, limit)
	if err != nil || whole || len(text) > limit {
		t.Fatalf("got %d bytes, whole %v, error %v", len(text), whole, err)
	}
	for line, want := range map[string]bool{"1: INFO line 1\n": true, "\n5000: WARN corrupt block\n": true, "line 12000\n": true, "line 20000\n": true, "line 9000\n": false} {
		if strings.Contains(string(text), line) != want {
			t.Errorf("the excerpt contains %q: %v", line, !want)
		}
	}
}
