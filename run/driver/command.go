package driver

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/processgroup"
	"pestle/internal/rundir"
	"pestle/services/app"
	"pestle/systems"
)

// userCommand is an active command fault. One goroutine at a time uses it.
type userCommand struct {
	fault  faults.Fault
	kills  []func() // each kills what one program has left running
	idle   chan struct{}
	healed bool // the heal command has been started
}

// cannotRunCommands returns why the host cannot run a command fault, or "" if it can.
func (l *runner) cannotRunCommands() string {
	if l.runtime.FaultRunner() == nil {
		return "the selected --world cannot run your programs"
	}
	return ""
}

// runCommand starts a command fault. If its program fails, the fault is still healed, and the
// history has a note that keeps the run from passing.
func (l *runner) runCommand(f faults.Fault) {
	c := &userCommand{fault: f, idle: make(chan struct{})}
	if l.commands == nil {
		l.commands = map[int]*userCommand{}
	}
	l.commands[f.Ref] = c
	l.handleActuation(Actuation{Ref: f.Ref, On: []Link{{Process: f.Target}}, At: math.MaxInt64})
	go func(idle chan struct{}) {
		text, err := l.runProgram(l.ctx, c, f.Run)
		close(idle)
		l.post(func() {
			l.noteCommand(f, text, err)
			l.handleActuation(Actuation{Ref: f.Ref, Edge: Imposed, Evidence: text})
		})
	}(c.idle)
}

// healCommand ends a command fault. A heal command that fails ends the run, because the fault
// may still be active.
func (l *runner) healCommand(f faults.Fault) {
	c := l.commands[f.Ref]
	c.idle = make(chan struct{})
	go func(idle chan struct{}) {
		text, err := l.heal(c)
		close(idle)
		l.post(func() {
			if delete(l.commands, f.Ref); text != "" {
				l.noteCommand(f, text, err)
			}
			l.handleActuation(Actuation{Ref: f.Ref, Edge: Lifted, Err: err})
		})
	}(c.idle)
}

// heal runs the heal command, once, and then kills what the fault's programs left running. An
// interruption of the run does not cut the heal command short.
func (l *runner) heal(c *userCommand) (text string, err error) {
	if f := c.fault; len(f.Heal) > 0 && !c.healed {
		c.healed = true
		if text, err = l.runProgram(context.Background(), c, f.Heal); err != nil {
			err = fmt.Errorf("the heal command of fault %d failed, so the fault may still be active: %s; see %s", f.Ref, text, l.commandLog(f))
		}
	}
	for _, kill := range c.kills {
		kill()
	}
	return text, err
}

// healCommands heals the command faults that are still active when the run ends.
func (l *runner) healCommands() error {
	var errs []error
	for _, c := range l.commands {
		<-c.idle
		_, err := l.heal(c)
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

func (l *runner) noteCommand(f faults.Fault, text string, err error) {
	what := history.NoteCommand
	if err != nil {
		what = history.NoteCommandFailed
	}
	l.check(l.history.note(history.Event{Ev: history.Note, What: what, Target: f.Target, Ref: f.Ref, Text: text}))
}

func (l *runner) commandLog(f faults.Fault) string {
	return rundir.Log(l.Dir, "command-"+strconv.Itoa(f.Ref))
}

// runProgram runs one program of a command fault. It returns a description with the command
// line, the exit status and the end of the output.
func (l *runner) runProgram(ctx context.Context, c *userCommand, words []string) (text string, err error) {
	args, env := l.expandCommand(ctx, c.fault, words)
	line := l.Secrets.Quoted(strings.Join(args, " "))
	log, err := processgroup.OpenLog(l.commandLog(c.fault), l.Secrets)
	if err != nil {
		return err.Error(), err
	}
	defer func() { _ = log.Close() }() // it buffers nothing
	if _, err := fmt.Fprintf(log.Input, "running %q\n", args); err != nil {
		return err.Error(), err
	}
	log.Sync()
	from := log.Size() // if that is not known, the quoted output only starts earlier

	runFault := l.runtime.FaultRunner() // cannotRunCommands has checked that there is one
	kill, err := runFault(ctx, c.fault, systems.Command{Args: args, Env: env}, log.Input)
	log.Sync()
	c.kills = append(c.kills, kill)
	if _, described := errors.AsType[*app.CommandError](err); described {
		return err.Error(), err
	}
	status := "succeeded"
	if err != nil {
		status = "failed (" + err.Error() + ")"
	}
	text = fmt.Sprintf("%.200s %s", line, status)
	if output := lastOutput(l.commandLog(c.fault), from); output != "" {
		text += ": " + output
	}
	return text, err
}

// lastOutput returns the end of what was written to a log after an offset, on one line.
func lastOutput(path string, from int64) string {
	log, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer log.Close()
	end, _ := log.Seek(0, io.SeekEnd) // if the log cannot be read, nothing is quoted
	from = min(end, max(from, end-app.QuotedOutput))
	tail := make([]byte, end-from)
	n, _ := log.ReadAt(tail, from)
	return strings.Join(strings.Fields(strings.ToValidUTF8(string(tail[:n]), "")), " ")
}

// expandCommand replaces the placeholders in a command's words. It also returns their values
// as environment variables: {data_dir} is PESTLE_FAULT_DATA_DIR.
func (l *runner) expandCommand(ctx context.Context, f faults.Fault, words []string) (args, env []string) {
	n := l.node(f.Target)
	var addresses []string
	for _, member := range l.cluster.Members() {
		addresses = append(addresses, member.TCP)
	}
	// An empty pid makes kill(1) fail, whereas 0 would signal the program's own group.
	pid, dataDir := "", ""
	if id := l.Host.Pid(ctx, f.Target); id > 0 {
		pid = strconv.Itoa(id)
	}
	if len(l.Plan.Target.Running) == 0 {
		dataDir = filepath.Clean(rundir.Data(l.Dir, f.Target))
	}
	var ofProcesses [][2]string
	if l.app != nil {
		p, at, named := l.app.FaultScope(f.Target)
		ofProcesses = named
		if p.Name != "" {
			n = systems.Node{Name: p.Name, Number: p.Number, Endpoints: systems.Endpoints{TCP: at.Address}}
			dataDir = at.Dir
		}
	}
	values := [][2]string{
		{"node", n.Name}, {"number", strconv.Itoa(n.Number)}, {"address", n.TCP}, {"http", n.HTTP},
		{"addresses", strings.Join(addresses, ",")}, {"pid", pid}, {"data_dir", dataDir},
		{"topic", l.Plan.Workload.Topic}, {"run_dir", l.Dir},
	}
	for _, v := range values {
		env = append(env, "PESTLE_FAULT_"+strings.ToUpper(v[0])+"="+v[1])
	}
	replacer := app.Replacer(append(values, ofProcesses...))
	for _, word := range words {
		args = append(args, replacer.Replace(word))
	}
	return args, env
}
