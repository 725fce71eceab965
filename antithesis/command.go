package antithesis

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"

	"pestle/history/stream"
	"pestle/reports/sdk"
)

// ErrViolation means that the system under test violated a property or an invariant.
var ErrViolation = errors.New("violation")

// Command is one executable of the Antithesis test template. The prefix of its name
// determines when the composer runs it.
type Command struct {
	Name  string
	Short string // one-line description for the help text
	work  func(*commandEnv, context.Context) error
}

// Commands returns the commands of the template.
func Commands() []Command {
	return []Command{
		{"first_topic", "Create the topic and its channels", (*commandEnv).makeTopic},
		{"parallel_driver_produce", "Publish messages for a few seconds", watching((*commandEnv).produce)},
		{"parallel_driver_consume", "Consume messages for a few seconds", watching((*commandEnv).consume)},
		{"anytime_health", "Check /stats, and every few minutes stop the faults to check progress", (*commandEnv).monitor},
		{"eventually_drained", "After the drivers are killed, check progress, drain and the history", (*commandEnv).conclude},
		{"finally_verdict", "After the drivers finish, check progress, drain and the history", (*commandEnv).conclude},
	}
}

// Setup is the entry point of the workload's container. It waits until every broker
// responds, signals that setup is complete, and blocks until ctx is done.
func Setup(ctx context.Context, s Settings) error {
	return Command{Name: "setup", work: (*commandEnv).setUp}.Run(ctx, s)
}

// Run executes the command. Canceling ctx stops it gracefully.
func (c Command) Run(ctx context.Context, s Settings) (err error) {
	g, err := open(s, c.Name)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, g.close()) }()
	if err := c.work(g, ctx); err != nil {
		return fmt.Errorf("%s: %w", c.Name, err)
	}
	return nil
}

// commandEnv holds the settings and the assertion log of one running command.
type commandEnv struct {
	Settings
	assertions *sdk.Log
	sightings  *stream.Writer // nil until a broker has answered; see noteInstances
}

func (g *commandEnv) close() error {
	if g.sightings == nil {
		return g.assertions.Close()
	}
	return errors.Join(g.assertions.Close(), g.sightings.Close())
}

// open creates the shared directories and the command's assertion log.
func open(s Settings, command string) (*commandEnv, error) {
	for _, sub := range []string{"actors", "state", "history", "sdk"} {
		if err := os.MkdirAll(filepath.Join(s.State, sub), 0o755); err != nil {
			return nil, fmt.Errorf("create the workload's state directory: %w; set %s to a writable directory", err, VariableState)
		}
	}
	own, err := os.CreateTemp(filepath.Join(s.State, "sdk"), command+"-*.jsonl")
	if err != nil {
		return nil, fmt.Errorf("create the assertion log: %w", err)
	}
	if err := own.Close(); err != nil {
		return nil, fmt.Errorf("create the assertion log: %w", err)
	}
	version := sdk.Version{Pestle: s.Release, Go: runtime.Version()}
	log, err := sdk.Open(version, assertions(), own.Name(), sdk.Platform())
	if err != nil {
		return nil, err
	}
	return &commandEnv{Settings: s, assertions: log}, nil
}
