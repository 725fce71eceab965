package process

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"pestle/internal/processgroup"
	"pestle/internal/rundir"
	"pestle/internal/secret"
	"pestle/scenarios"
)

const (
	// commandWithin is the timeout for a user-supplied command that controls an external
	// broker.
	commandWithin = time.Minute

	// failWithin is how long to wait, after a start command has failed, for an outside
	// supervisor to start the broker.
	failWithin = 5 * time.Second

	// pollEvery is the pause between checks of whether a broker is listening, and
	// dialTimeout is the timeout of one check.
	pollEvery   = 50 * time.Millisecond
	dialTimeout = time.Second
)

// brokerCommand is a user-supplied command that controls an external broker. The start and
// resume commands also serve to restore the broker when the run ends.
type brokerCommand struct {
	Broker  string
	Address string   // for a start command, the address on which the broker will listen; otherwise ""
	Key     string   // the command's key in the scenario file
	Args    []string // the command line; empty if there is nothing to restore
	Dir     string   // the run directory, in which the broker's log receives the command's output

	secrets *secret.Hider
	ended   <-chan struct{} // closed when nobody needs the output any more
}

// run runs the command. A start command succeeds as soon as the broker listens. The command
// itself may still be running, or may have failed because a supervisor restarted the broker
// first.
func (d brokerCommand) run(ctx context.Context) error {
	ended, err := d.start()
	if err != nil {
		return err
	}
	starts, end := d.Address != "", time.Now().Add(commandWithin)
	for {
		select {
		case err = <-ended:
			if err == nil || !starts {
				return err
			}
			end = time.Now().Add(failWithin)
		case <-time.After(pollEvery):
		case <-ctx.Done():
			return ctx.Err()
		}
		switch late := time.Now().After(end); {
		case starts && listens(d.Address):
			return nil
		case late && !starts:
			return fmt.Errorf("%s %q did not finish within %v", d.Key, d.Args, commandWithin)
		case late:
			return err
		}
	}
}

// start starts the command in its own session, so that it is detached from the terminal and
// its children outlive this process.
func (d brokerCommand) start() (ended <-chan error, err error) {
	path := rundir.Log(d.Dir, d.Broker)
	log, err := processgroup.OpenDetachedLog(path, d.secrets, d.ended)
	if err != nil {
		return nil, err
	}
	defer func() { _ = log.Close() }() // it buffers nothing
	from := log.Size()
	program, err := processgroup.Start(context.Background(), processgroup.Command{Args: d.Args, Scope: processgroup.Detached, Stdout: log.Input, Stderr: log.Input})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", d.Key, err)
	}
	done := make(chan error, 1)
	go func() {
		err := program.Wait()
		log.Sync()
		if err != nil {
			output, _ := os.ReadFile(path) // if the log is unreadable, the error simply quotes no output
			err = fmt.Errorf("%s %q: %w: %.300s", d.Key, d.Args, err, bytes.TrimSpace(output[min(int(from), len(output)):]))
		}
		done <- err
	}()
	return done, nil
}

func listens(address string) bool {
	conn, err := net.DialTimeout("tcp", address, dialTimeout)
	if err == nil {
		conn.Close()
	}
	return err == nil
}

// PayDebts restarts or resumes external brokers after a run, however the run ended. The
// harness sends it JSON lines, each of which sets or clears one broker's start or resume
// command. When the stream ends, PayDebts executes the commands that are still set.
func PayDebts(run io.Reader) error {
	pending := map[string]brokerCommand{}
	for lines := json.NewDecoder(run); ; {
		var d brokerCommand
		if err := lines.Decode(&d); err != nil { // end of the stream, possibly in the middle of a line
			break
		}
		pending[d.Broker] = d
	}
	ended := make(chan struct{})
	defer close(ended)
	var all sync.WaitGroup
	var mu sync.Mutex
	var errs []error
	for _, d := range pending {
		if len(d.Args) == 0 {
			continue
		}
		plan, _ := scenarios.ReadPlan(rundir.Plan(d.Dir)) // without it, the environment's secrets are still hidden
		d.secrets, d.ended = plan.Hider(), ended
		all.Go(func() {
			if err := d.run(context.Background()); err != nil {
				mu.Lock()
				defer mu.Unlock()
				errs = append(errs, fmt.Errorf("could not restore %s after a fault; start or resume it yourself: %w", d.Broker, err))
			}
		})
	}
	all.Wait()
	return errors.Join(errs...)
}
