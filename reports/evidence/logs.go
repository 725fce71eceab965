// Package evidence collects what the brokers themselves say about a run: the important
// lines of their logs, and their answers about their own state.
//
// It reads and writes files in a run directory. It contacts no broker and decides no
// verdict. The same files always give the same result.
//
//	go evidence.RecordGrowth(ctx, dir) // during the run
//	logs, err := evidence.ReadLogs(evidence.Run{Dir: dir, Origin: first, End: last})
//	for _, group := range logs.Groups { … } // the most important first
//
// # What a report reads
//
// A system file can rank entries with the phrases under log. Entries are placed by the growth of
// the log, to within 100 ms, so a wrong clock does not move them.
//
// A report lists at most 40 groups, and reads only the start and the end of a log above 64 MiB. The
// summary of a simulated run shows log entries only with --verbose. The logs of an existing cluster
// are not read.
//
// # The brokers' own view
//
// With real processes, Pestle asks every broker about its queues, consumers and replicas at the end
// of the run. It also asks, up to 6 times, when a broker does not come back or progress stops. The
// page shows the answers, and broker-state.json has the complete responses.
//
// A node has 15 s to answer, or 5 s when a broker has not come back. A node of a system file is
// asked only for its readiness and backlog. The quorum status of RabbitMQ is not available for a
// cluster that is already running.
//
// After the drain, Pestle compares the replicas that the system itself considers up to date. A
// queue is empty by then, so another check reads its messages earlier. A difference counts only if
// it stays the same in 6 comparisons over 10 s.
//
//   - NATS: each stream's last sequence, first sequence and message count; each consumer's ack
//     floor.
//   - Kafka: each partition's log end offset; a checksum of its record batches, if it starts at
//     offset 0 and has at most 64 MiB.
//   - RabbitMQ: each quorum queue's commit index; each stream's offset.
//   - Redis: the replication offset; the stream's length and last ID; each group's last delivered
//     ID and pending count.
//   - any other: nothing; for Pestle's own broker, the drain checks that the nodes catch up.
//
// A lasting difference has one of these results:
//
//   - Different content at the same position, in a Kafka partition, a Redis stream, or a NATS
//     stream with file storage, limits retention and no limits: The run fails: invariants, cause
//     same-state.
//   - The same, if the copies differ only on brokers whose stored data a fault has damaged or
//     erased: A warning. A power loss, a disk error, a command or a fault that had no effect is no
//     such fault.
//   - Different positions, or different content of anything else, such as a NATS interest stream: A
//     warning.
package evidence

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/internal/rundir"
	"pestle/systems"
)

// Limits that keep the time, memory and output bounded however much a broker logs.
const (
	maxLogBytes  = 64 << 20 // bytes read of one log: a quarter from its start and the rest from its end
	maxTemplates = 20_000   // distinct entries whose severity is remembered
	maxTracked   = 500      // groups counted for each severity
	maxGroups    = 40       // groups reported
	maxExpected  = 10       // groups of expected entries reported
	timeCells    = 150      // a group records at most one time in each of this many parts of the run
)

// Run describes a finished run for ReadLogs. Times are on the history's clock, in ns.
type Run struct {
	Dir         string
	Origin, End int64 // times of the first and the last event
	Patterns    systems.LogPatterns

	// Teardown is when the harness began to stop all brokers at once, or 0 if it is not known.
	// The errors that this causes are expected.
	Teardown int64

	// The remaining fields place the lines of a run that has no log-times.ndjson.
	Ended    int64              // wall time of End, in ns since the Unix epoch
	Restarts map[string][]int64 // times at which each process was restarted
	Jumps    []Jump
}

// Logs summarises the warnings and errors in the logs of the system under test.
type Logs struct {
	Counts map[Severity]int64 `json:"counts"` // number of entries of each severity
	Groups []Group            `json:"groups"` // ordered by severity, and then with the rarest first

	Omitted      int64 `json:"omitted,omitempty"`       // entries that are counted but in no group
	SkippedBytes int64 `json:"skipped_bytes,omitempty"` // bytes in the middle of very large logs that were not read
	Approximate  bool  `json:"approximate,omitempty"`   // the times rest on the logs' own time stamps, and may be off by a second or more
}

// Group is a log entry and its repeats, which differ only in numbers and IDs. Times are in
// ns since the run's first event.
type Group struct {
	Severity Severity `json:"severity"`
	Text     string   `json:"text"`            // the earliest entry's first line, without its time stamp
	Trace    []string `json:"trace,omitempty"` // its other lines, such as a stack trace
	Count    int64    `json:"count"`           // number of entries
	First    int64    `json:"first"`           // time of the first entry, in ns since the start of the run
	Last     int64    `json:"last"`            // time of the last entry
	Sources  []Source `json:"sources"`         // ordered by First
}

// repeats returns the highest count of any one process. What each broker logs once is as rare
// as what one broker logs once.
func (g *Group) repeats() int64 {
	return slices.MaxFunc(g.Sources, func(a, b Source) int { return cmp.Compare(a.Count, b.Count) }).Count
}

// Source is the part of a Group that one process logged.
type Source struct {
	Process string `json:"process"`
	Count   int64  `json:"count"`          // number of entries in this process's log
	First   int64  `json:"first"`          // time of the first entry, in ns since the start of the run
	Last    int64  `json:"last"`           // time of the last entry
	Line    int    `json:"line,omitempty"` // line of the first entry in the process's log; 0 if unknown

	Times []int64 `json:"-"` // enough of the entries' times to draw them
}

// SystemLogs returns the sorted names of the brokers and auxiliary processes that have a
// log in a run directory.
func SystemLogs(dir string) []string { return logsOf(dir, "", faults.Broker) }

// ProjectLogs is like SystemLogs for all containers of a Compose project.
func ProjectLogs(dir string) []string {
	return logsOf(dir, faults.Broker, faults.Application, faults.Service)
}

func logsOf(dir string, roles ...faults.Role) (names []string) {
	entries, _ := os.ReadDir(filepath.Join(dir, rundir.LogsDir)) // a run may have no logs
	for _, e := range entries {
		name, isLog := strings.CutSuffix(e.Name(), ".log")
		role, _ := faults.RoleOf(name)
		auxiliary := strings.HasSuffix(name, ".agent") || strings.Contains(name, ".") && role != faults.Service
		if isLog && e.Type().IsRegular() && !auxiliary && slices.Contains(roles, role) {
			names = append(names, name)
		}
	}
	return names
}

// ReadLogs summarises the logs of a run. The result is nil if they hold no warning or error.
// If a log cannot be read, ReadLogs returns the summary of the others with the error.
func ReadLogs(run Run) (*Logs, error) {
	c, err := newClassifier(run.Patterns)
	if err != nil {
		return nil, err
	}
	var recorded growth
	if file, err := os.Open(filepath.Join(run.Dir, rundir.LogTimesName)); err == nil {
		recorded = parseGrowth(file)
		file.Close()
	}
	epoch := run.Ended - run.End
	if recorded.anchor.Wall != 0 {
		epoch = recorded.anchor.Wall - recorded.anchor.T
	}
	d := newDigest(&run, c)
	var errs []error
	for _, name := range SystemLogs(run.Dir) {
		times := &clock{run: &run, process: name, samples: recorded.byLog[name], epoch: epoch, last: run.Origin}
		if err := d.readFile(rundir.Log(run.Dir, name), times); err != nil {
			errs = append(errs, fmt.Errorf("read the log of %s: %w", name, err))
		}
	}
	return d.result(), errors.Join(errs...)
}

// digest groups the entries of a run's logs.
type digest struct {
	Logs
	run        *Run
	classifier classifier
	severities map[string]Severity // by template
	groups     map[string]*Group   // by template
	tracked    map[Severity]int    // number of groups
}

func newDigest(run *Run, c classifier) *digest {
	return &digest{
		Logs: Logs{Counts: map[Severity]int64{}}, run: run, classifier: c,
		severities: map[string]Severity{}, groups: map[string]*Group{}, tracked: map[Severity]int{},
	}
}

func (d *digest) readFile(path string, times *clock) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	return d.read(file, info.Size(), maxLogBytes, times)
}

// read adds the entries of one log, of which it reads at most limit bytes.
func (d *digest) read(log io.ReaderAt, size, limit int64, times *clock) error {
	add := func(e *entry) { d.add(e, times) }
	if size <= limit {
		return scan(io.NewSectionReader(log, 0, size), 0, add)
	}
	head, tail := limit/4, limit-limit/4
	d.SkippedBytes += size - limit
	return errors.Join(scan(io.NewSectionReader(log, 0, head), 0, add), scan(io.NewSectionReader(log, size-tail, tail), size-tail, add))
}

func (d *digest) add(e *entry, times *clock) {
	t := times.timeOf(e) - d.run.Origin // for every entry, because each one advances the clock
	key := d.classifier.template(e)
	severity, known := d.severities[key]
	if !known || len(e.more) > 1 { // the template does not cover a whole stack trace
		if severity = d.classifier.severity(e); len(d.severities) < maxTemplates && len(e.more) <= 1 {
			d.severities[key] = severity
		}
	}
	if severity == "" {
		return
	}
	if d.run.Teardown > 0 && d.run.Origin+t > d.run.Teardown && severity != Crash && !seriousWords.MatchString(e.text) {
		severity = Expected
	}
	d.Counts[severity]++
	d.Approximate = d.Approximate || len(times.samples) == 0 && e.kind != stampVirtual
	key = string(severity) + key
	g := d.groups[key]
	if g == nil {
		if d.tracked[severity] == maxTracked {
			d.Omitted++
			return
		}
		d.tracked[severity]++
		g = &Group{Severity: severity}
		d.groups[key] = g
	}
	if g.Count == 0 || t < g.First {
		g.Text, g.Trace, g.First = e.text, e.more, t
		if e.omitted > 0 {
			g.Trace = append(g.Trace, fmt.Sprintf("(%d lines omitted)", e.omitted))
		}
	}
	g.Count, g.Last = g.Count+1, max(g.Last, t)
	if n := len(g.Sources); n == 0 || g.Sources[n-1].Process != times.process {
		g.Sources = append(g.Sources, Source{Process: times.process, First: t, Line: e.line})
	}
	s := &g.Sources[len(g.Sources)-1]
	s.Count, s.First, s.Last = s.Count+1, min(s.First, t), max(s.Last, t)
	if n := len(s.Times); n == 0 || t-s.Times[n-1] > (d.run.End-d.run.Origin)/timeCells {
		s.Times = append(s.Times, t)
	}
}

// result ranks the groups and keeps the most important ones.
func (d *digest) result() *Logs {
	if len(d.Counts) == 0 && d.SkippedBytes == 0 {
		return nil
	}
	var all []*Group
	for _, g := range d.groups {
		slices.SortStableFunc(g.Sources, func(a, b Source) int { return cmp.Compare(a.First, b.First) })
		all = append(all, g)
	}
	slices.SortFunc(all, func(a, b *Group) int {
		return cmp.Or(cmp.Compare(a.Severity.rank(), b.Severity.rank()), cmp.Compare(a.repeats(), b.repeats()), cmp.Compare(a.First, b.First),
			cmp.Compare(a.Text, b.Text), slices.Compare(a.Trace, b.Trace), cmp.Compare(a.Sources[0].Process, b.Sources[0].Process))
	})
	d.Groups = []Group{}
	expected := 0
	for _, g := range all {
		if g.Severity == Expected {
			expected++
		}
		if len(d.Groups) == maxGroups || expected > maxExpected {
			d.Omitted += g.Count
			continue
		}
		d.Groups = append(d.Groups, *g)
	}
	return &d.Logs
}
