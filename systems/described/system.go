// Package described runs a system under test that a system file describes. It fills in the
// file's placeholders to start the nodes, and sends every other request to the file's client
// program through package external. It never passes a command to a shell.
//
//	system := described.New(plan.Target) // plan.Target.Description is not nil
//	_, err := system.StartAdmin(ctx, nodes, topic, log)
//	defer system.StopAdmin()
//	command, err := system.Command(node, site)
//	ready, apart := system.Ready(ctx, node)
//
// # The nodes
//
// A template under files that begins with #! is written as an executable, so start can name it. Faults
// do not reach the directory of those files. With target.running, only the client is used, and no node
// starts.
//
// Signals reach a node's descendants. Pestle recognises one by its parent, its session, or the variable
// PESTLE_PROCESS_TREE. A daemon that drops all three is out of reach.
package described

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"pestle/checker"
	"pestle/internal/setup"
	"pestle/systems"
	"pestle/systems/external"
	"pestle/systems/target"
	"pestle/workload"
)

// prepareWithin is the timeout of the prepare command for one node.
const prepareWithin = 2 * time.Minute

// System is a system that a system file describes.
type System struct {
	target target.Target
	file   *target.Description
	admin  external.Admin // set by StartAdmin

	consumers map[string][]string // the names of each channel's consumers

	mu        sync.Mutex
	turns     map[string]chan struct{} // see ask
	readiness map[string]readiness     // the latest answer to ready, by node name
}

var (
	_ systems.System          = (*System)(nil)
	_ systems.Scripted        = (*System)(nil)
	_ systems.Keeper          = keeper{}
	_ systems.GracefulStopper = (*System)(nil)
)

// New returns the system of a valid target that has a Description.
func New(t target.Target) *System {
	return &System{target: t.Complete(), file: t.Description, turns: map[string]chan struct{}{}, readiness: map[string]readiness{}}
}

// Promises implements systems.System.
func (s *System) Promises() systems.Promises {
	p := s.file.Promises
	not := map[string]string{checker.FlowControl: "a client program does not report how many messages it has in flight"}
	if !p.Punctual {
		not[checker.Punctual] = "the system file does not set promises.punctual"
	}
	if !p.CountsAttempts {
		not[checker.AttemptsTruthful] = "the system file does not set promises.counts_attempts"
	}
	maps.Copy(not, p.Not)
	for _, hazard := range target.FragileHazards() {
		delete(not, hazard)
	}
	return systems.Promises{Order: checker.Order(p.Order), Available: p.Available, Not: not, AtomicBatches: p.AtomicBatches, UniquePositions: p.UniquePositions}
}

// GracefulExitCodes implements systems.GracefulStopper. A shell or a JVM that a signal ends exits
// with 128 plus the signal's number.
func (s *System) GracefulExitCodes() []int {
	return append([]int{128 + int(s.stopSignal())}, s.file.StopCodes...)
}

func (s *System) stopSignal() syscall.Signal {
	return unix.SignalNum(cmp.Or(s.file.StopSignal, "SIGTERM"))
}

// Companions implements systems.System. A system file has none.
func (*System) Companions(systems.Site) ([]systems.Companion, error) { return nil, nil }

// Replace implements systems.System. A plan for a system file cannot have this fault.
func (s *System) Replace(context.Context, []systems.Node, systems.Node, systems.Node) error {
	return fmt.Errorf("%w: %s cannot replace a node", systems.ErrRefused, s.target.Kind)
}

// Command implements systems.System.
func (s *System) Command(n systems.Node, at systems.Site) (systems.Command, error) {
	c, err := s.nodeCommand("start", s.file.Start, n, at)
	c.Args = append(c.Args, s.target.Flags...)
	return c, err
}

func (s *System) nodeCommand(key string, words []string, n systems.Node, at systems.Site) (systems.Command, error) {
	values := s.placeholders(n, at)
	c, err := s.locate(key, values.arguments(words))
	if c.StopSignal = s.stopSignal(); err == nil {
		err = s.setUser(&c)
	}
	for _, name := range slices.Sorted(maps.Keys(s.file.Env)) {
		c.Env = append(c.Env, name+"="+values.text(s.file.Env[name]))
	}
	return c, err
}

// Prepare implements systems.System. It writes each node's files, gives the node's directories to
// its user, and runs the prepare command.
func (s *System) Prepare(ctx context.Context, at systems.Site) error {
	for _, n := range at.Nodes {
		if err := s.writeFiles(n, at); err != nil {
			return fmt.Errorf("write the files of %s: %w", n.Name, err)
		}
		if err := s.handOver(at.Data(n), filesOf(n, at)); err != nil {
			return err
		}
	}
	for i := 0; i < len(at.Nodes) && s.file.Prepare != nil; i++ {
		if err := s.runPrepare(ctx, at.Nodes[i], at); err != nil {
			return err
		}
	}
	return nil
}

func (s *System) writeFiles(n systems.Node, at systems.Site) error {
	dir, values := filesOf(n, at), s.placeholders(n, at)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for name, template := range s.file.Files {
		mode := os.FileMode(0o644)
		if strings.HasPrefix(template, "#!") {
			mode = 0o755
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(values.text(template)), mode); err != nil {
			return err
		}
	}
	return nil
}

// runPrepare runs the prepare command for one node, and kills whatever it leaves running.
func (s *System) runPrepare(ctx context.Context, n systems.Node, at systems.Site) error {
	c, err := s.nodeCommand("prepare", s.file.Prepare, n, at)
	if err != nil {
		return err
	}
	log := filepath.Join(at.Dir, "logs", n.Name+".prepare.log")
	p, err := Start(c, log)
	if err != nil {
		return fmt.Errorf("%s: run the prepare command of %s: %w", target.SetupFailure, n.Name, err)
	}
	defer p.Kill()
	_ = p.program.Stdin.Close() // the command must not wait for input
	problem := ""
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(prepareWithin):
		problem = "did not exit within " + prepareWithin.String()
	case <-p.Exited():
		if p.State().Success() {
			return nil
		}
		problem = "failed (" + p.State().String() + ")"
	}
	return fmt.Errorf("%s: the prepare command of %s %s\n  the command: %s%s", target.SetupFailure, n.Name, problem, external.CommandLine(c.Args), LogEnd(log))
}

// Client returns the client program, and the options with which it is started.
func (s *System) Client() (external.Program, external.Options, error) {
	c, err := s.locate("client", s.commonPlaceholders(s.target.Size()).arguments(s.file.Client))
	login, unusable := external.AuthVariables(s.target)
	err = cmp.Or(err, setup.Error(setup.Target, unusable, "Provide it, or correct target.auth."))
	return external.Program{Command: c.Args, Dir: c.Dir, Env: append(c.Env, login...)},
		external.Options{System: s.target.Kind, Settings: s.target.Settings, Can: s.file.Kind().Can, CountsAttempts: s.file.Promises.CountsAttempts}, err
}

// Connect implements systems.System.
func (s *System) Connect(_ string, config workload.ClientConfig, report func(workload.Event)) (workload.Client, error) {
	program, options, err := s.Client()
	if err != nil {
		return nil, err
	}
	program.Stderr = os.Stderr
	client, err := external.Connect(context.Background(), program, options, config, report)
	if err != nil {
		return nil, err
	}
	return client, nil
}
