// Package sweep runs one trial of a sweep of a broker's file operations. It takes one node through
// the steps of filepoint.Script until the trial's fault happens. It then kills the node, restarts it
// twice with new messages in between, and consumes everything. A trial without a fault records
// every point.
//
// The package only writes the history; the checker decides whether the broker kept its promises. The
// steps run one at a time and in this process, so that the points repeat and a trial takes little
// longer than the broker's starts.
//
//	outcome, err := sweep.Run(ctx, sweep.Options{Plan: plan, Dir: dir, Host: host})
//
// A sweep does not use the state machine of a run. These packages share the work:
//
//   - faults/tracer stops the broker before each call in its data directory, and fails or shortens
//     the call on request.
//   - run/internal/sweep/fileops answers the tracer, and takes back unsynced writes.
//   - internal/filepoint names points and trials, orders them, and holds the script.
//   - run/internal/sweep runs one trial with the system's usual clients, and writes its history.
//   - campaign/fleet turns the points of the runs without a fault into further runs.
//
// Only the start of the broker that has the trial's point is traced. The history has a note for
// each operation up to the fault, so the points, the diagnosis and the verdict all come from the
// history.
//
// # Limits of a trial
//
// A sweep tests one node in the process world, with one fault in each trial and one request at a time.
// A system skips the steps that it does not have, so one from a system file only publishes and consumes
// on one topic. Every fourth message stays unfinished if the system allows that, so the broker must
// keep or move old data.
//
// No step follows the one with the fault, because it could repair the damage. After each restart, the
// broker has phases.recovery plus twice its slowest start to acknowledge a message. One that
// acknowledges and delivers is usable, whatever its health check says.
//
// If a scenario lists several values for a setting, the sweep learns its points with at most six
// combinations of them.
//
// # Limits of a sweep
//
//   - No fault meets a requeue, and no consumer holds a message during the graceful stop.
//   - torn-write cuts at any byte, and fsync-retry drops exact bytes, whereas Linux works in pages.
//   - Only the first 100 repeats of an operation on one path in one step are tried. Random file
//     names of fewer than twelve letters are not recognised.
//   - Each shard records the operations itself, so one that only some shards see may miss some
//     faults.
//   - A finding is one cause after one kind of fault in one file, so one bug can give two findings,
//     and two bugs one.
package sweep

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"pestle/history"
	"pestle/internal/filepoint"
	"pestle/internal/gap"
	"pestle/internal/processgroup"
	"pestle/internal/rundir"
	"pestle/internal/setup"
	"pestle/run/driver"
	"pestle/run/internal/sweep/fileops"
	"pestle/scenarios"
	"pestle/systems"
	"pestle/systems/catalog"
)

// Host starts the broker.
type Host interface {
	driver.Host
	driver.FileTracer
}

// Options configures Run.
type Options struct {
	Plan     scenarios.Plan
	Dir      string                // absolute path of the run directory
	Host     Host                  // Run closes it
	Progress func(driver.Progress) // may be nil
}

// trial is the state of one call of Run.
type trial struct {
	Options
	log     *recorder
	aim     *aim
	broker  *broker
	clients *clients
	version string
}

// Run runs the trial of a plan that has Files. An error is a failure of the harness or the setup.
func Run(ctx context.Context, o Options) (outcome driver.Outcome, err error) {
	t := &trial{Options: o}
	cleanUp, err := t.prepare(ctx)
	if err == nil {
		stopWatching := t.watch(ctx)
		err = t.run(ctx)
		stopWatching()
		outcome = t.outcome()
	}
	if ctx.Err() != nil {
		outcome.Interrupted = true
		err = nil
	}
	err = errors.Join(err, o.Host.Close())
	for _, release := range slices.Backward(cleanUp) {
		err = errors.Join(err, release())
	}
	return outcome, err
}

// prepare sets up all but the broker's process. Its first result must be called even after an error.
func (t *trial) prepare(ctx context.Context) (cleanUp []func() error, err error) {
	process := scenarios.Cast(t.Plan)[0]
	for _, dir := range []string{rundir.HistoryDir, rundir.LogsDir, rundir.StateDir, filepath.Join(rundir.DataDir, process.Name)} {
		if err := os.MkdirAll(filepath.Join(t.Dir, dir), 0o755); err != nil {
			return nil, fmt.Errorf("create the run directory: %w", err)
		}
	}
	system, err := catalog.Open(t.Plan.Target)
	if err != nil {
		return nil, err
	}
	secrets := t.Plan.Hider(t.Plan.SecretsOfFiles()...)
	if err := t.Host.Prepare(ctx, driver.Layout{Plan: t.Plan, Dir: t.Dir, Processes: []scenarios.Process{process}, Secrets: secrets}); err != nil {
		return nil, err
	}
	node := systems.Node{
		Name: process.Name, Number: 1, Endpoints: t.Host.Address(1),
		Certificates: systems.CertificateDir(t.Plan.Target, t.Dir), Auth: t.Plan.Target.Auth,
	}
	if aware, ok := system.(systems.ClusterAware); ok {
		aware.UseCluster(singleNode{t.Plan, systems.Site{Dir: t.Dir, Nodes: []systems.Node{node}}})
	}
	if scripted, ok := system.(systems.Scripted); ok {
		log, err := processgroup.OpenLog(rundir.Log(t.Dir, "admin"), secrets)
		if err != nil {
			return nil, fmt.Errorf("create the log of the client program: %w", err)
		}
		cleanUp = append(cleanUp, log.Close, func() error {
			defer scripted.StopAdmin()
			return scripted.AdminErr()
		})
		system, err = scripted.StartAdmin(ctx, []systems.Node{node}, t.Plan.Workload.Topic, log.Input)
		if err != nil {
			return cleanUp, err
		}
	}
	t.log = newRecorder(t.Dir, scenarios.Streams(t.Plan), secrets)
	t.broker = newBroker(t.Plan, t.Host, system, node, t.log)
	t.clients = newClients(t.Plan, t.broker, t.log)
	wanted, _ := filepoint.ParseTrial(t.Plan.Files.Only) // a pattern gives the trial without a fault
	t.aim = newAim(wanted, rundir.Data(t.Dir, node.Name), t.broker, t.log)
	cleanUp = append(cleanUp, t.log.close)
	watcher, err := fileops.Listen(t.Dir, t.aim.decide)
	if err != nil {
		return cleanUp, err
	}
	return append(cleanUp, watcher.Close, watcher.Untraced), nil
}

func (t *trial) outcome() driver.Outcome {
	o := driver.Outcome{TargetVersion: t.version, Faults: t.log.journal(), WarmedUp: true}
	if t.aim.wanted.Fault != "" && !t.aim.hasFired() {
		o.AddGaps(gap.New(gap.NotReached, "unreached-point", filepoint.NotReached))
	}
	if t.aim.hasFired() {
		o.Notes = t.aim.reach.gaps()
	}
	if _, err := filepoint.ParseTrial(t.Plan.Files.Only); err != nil && t.Plan.Files.Only != "" {
		o.AddGaps(gap.Skip(fmt.Sprintf("no fault was tried, because files.only names no single trial (%v); a pattern needs pestle campaign", err)))
	}
	return o
}

// errRecorded ends a trial whose history already shows why it cannot go on.
var errRecorded = errors.New("the broker is unusable")

func (t *trial) run(ctx context.Context) error {
	t.log.phase(history.PhaseBoot)
	t.log.phase(history.PhaseChaos)
	err := t.runScript(ctx)
	if err == nil {
		err = t.checkRecovery(ctx)
	}
	t.clients.disconnect()
	t.broker.dismiss()
	if errors.Is(err, errRecorded) {
		err = nil
	}
	return cmp.Or(err, t.clients.broken)
}

// runScript runs the lives of the script, up to the one that has the trial's point.
func (t *trial) runScript(ctx context.Context) error {
	var err error
	for _, steps := range filepoint.Script() {
		if t.omitsLife(ctx, steps[0]) {
			break
		}
		t.Host.TraceFiles(t.broker.node.Name, t.aim.watches(steps))
		err = t.live(ctx, steps)
		err = cmp.Or(err, t.broker.kill(ctx))
		t.clients.disconnect()
		t.aim.endLife()
		if err != nil || slices.Contains(steps, t.aim.wanted.Step) {
			break
		}
	}
	t.Host.TraceFiles(t.broker.node.Name, false)
	err = cmp.Or(err, t.aim.complete())
	if err == nil && t.aim.wanted.Fault != "" {
		t.copyData(ctx)
	}
	return err
}

// copyData keeps the data directory as the fault left it, because the restarts change it.
func (t *trial) copyData(ctx context.Context) {
	data := filepath.Clean(rundir.Data(t.Dir, t.broker.node.Name))
	_ = exec.CommandContext(ctx, "cp", "-a", data, data+"-after-fault").Run() // the verdict does not need it; cp keeps a sparse file small
}

// live runs the steps of one life. After the step with the fault, it only publishes: the later steps
// could repair the damage, or remove the damaged messages.
func (t *trial) live(ctx context.Context, steps []filepoint.Step) error {
	for _, step := range steps {
		if !t.clients.supports(step) {
			continue
		}
		t.aim.enter(step)
		err := t.perform(ctx, step)
		t.aim.awaitRest(t.broker.life)
		t.aim.lookForMessages(steps)
		if t.aim.hasFired() {
			_ = t.clients.publishToAll(messagesAfterFault) // the broker may refuse
			t.aim.awaitRest(t.broker.life)
			return nil
		}
		if err != nil {
			return t.failedWithoutFault(ctx, step, err)
		}
	}
	return nil
}

// messagesAfterFault is the number of messages that each topic gets after the fault, and after each restart.
const messagesAfterFault = 2

func (t *trial) perform(ctx context.Context, step filepoint.Step) error {
	if step.Verb == filepoint.Rotate {
		if err := t.rotateKey(); err != nil {
			return err
		}
	}
	switch {
	case step.Verb.Starts():
		err := t.broker.start(ctx, t.broker.patience())
		t.askVersion()
		return err
	case step.Verb == filepoint.Stop:
		t.clients.disconnect()
		return t.broker.stop()
	}
	return t.clients.perform(step)
}

func (t *trial) askVersion() {
	if t.version == "" && t.broker.isReady && !t.broker.impaired.Load() {
		t.version = t.broker.system.Version(t.broker.life, t.broker.node)
	}
}

// failedWithoutFault handles a step that failed before the trial's fault. A broker that has never
// been restarted, or that declines a chore, has violated nothing.
func (t *trial) failedWithoutFault(ctx context.Context, step filepoint.Step, err error) error {
	isChore := slices.Contains(t.clients.chores, string(step.Verb))
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case t.broker.starts == 1 || isChore && t.broker.isRunning():
		cause := fmt.Errorf("the step %s failed without a fault: %s", step.Name(), t.broker.explain(err))
		return setup.Error(setup.Target, cause, "Check the target's version and settings. The broker's log is in the run directory.")
	}
	return t.recordUnusable(err)
}
