package process

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"syscall"

	"pestle/faults"
	"pestle/faults/clock/vdso"
	"pestle/internal/processgroup"
	"pestle/internal/secret"
	"pestle/systems"
)

// child is one process of the run, across all its restarts.
type child struct {
	systems.Command // changes only when a broker is upgraded to another binary
	name            string
	pod             string        // name of the process whose network namespace this one uses
	log             string        // path of the log file
	companion       bool          // an auxiliary process of the system under test, not listed in the plan
	workload        bool          // a producer or consumer
	instance        bool          // an instance of the application
	crashedBy       *faults.Fault // the fault that has killed the process and has yet to change its files, or nil
	openFiles       int64         // limit on open files, or 0 for the harness's own limit
	cell            *cell         // the mount namespace that confines it, or nil
	clocks          vdso.Clocks

	underTracer func(systems.Command) systems.Command // nil unless the next start is traced

	process      *os.Process        // nil while the process is down
	commandPid   int                // the process that runs the command; 0 until it has been found below its tracer
	tree         *processgroup.Tree // the process and its descendants
	stdin        io.WriteCloser     // carries control commands; EOF tells the child that the harness is gone
	stopping     bool               // the tree has been asked to stop gracefully
	wrapped      bool               // at its latest graceful stop, the instance had a wrapper without a handler for the signal
	swallowed    bool               // see Host.SwallowedStop
	killed       bool               // the tree has been sent SIGKILL
	output       *processgroup.Log  // of the latest start
	logStart     int64              // the size of the log at the latest start
	incarnations int                // number of times that the process was started
}

// spawner starts all child processes from one locked OS thread. The kernel ties a child's
// parent-death signal to the thread that started it, so that thread must live as long as
// the harness.
type spawner struct {
	starts    chan func()
	isPrivate bool // the thread has a mount namespace of its own
}

func newSpawner() *spawner {
	n := &spawner{starts: make(chan func())}
	go func() {
		runtime.LockOSThread()
		for start := range n.starts {
			start()
		}
		// Returning without UnlockOSThread ends the thread, which would kill the children.
		// The spawner is closed only after they have exited.
	}()
	return n
}

func (n *spawner) close() { close(n.starts) }

// do runs a function on the spawner's thread and returns its error.
func (n *spawner) do(what func() error) error {
	done := make(chan error)
	n.starts <- func() { done <- what() }
	return <-done
}

// start starts or restarts c, with its output appended to its log. The caller must close
// c.tree after the program's exit.
func (n *spawner) start(c *child, at *bridge, secrets *secret.Hider) (*processgroup.Program, error) {
	if c.process != nil {
		return nil, fmt.Errorf("start %s: it is already running (pid %d)", c.name, c.process.Pid)
	}
	log, err := processgroup.OpenLog(c.log, secrets)
	if err != nil {
		return nil, fmt.Errorf("start %s: open its log: %w", c.name, err)
	}
	defer func() { _ = log.Close() }() // it buffers nothing
	c.output, c.logStart = log, log.Size()
	command := c.Command
	if c.underTracer != nil {
		command = c.underTracer(command)
	}
	program, err := processgroup.Start(context.Background(), processgroup.Command{
		Args: limited(command.Args, c.openFiles), Env: command.Env, Dir: command.Dir, User: command.User,
		Scope: processgroup.OwnTree, DiesWithThread: true,
		PipeStdin: true, Stdout: log.Input, Stderr: log.Input,
		Via: func(cmd *exec.Cmd) error {
			start := func() error { return c.cell.within(cmd.Start) }
			return n.do(func() error { return at.within(c.pod, start) })
		},
	})
	if err != nil {
		return nil, fmt.Errorf("start %s: %w", c.name, err)
	}
	c.stopping, c.killed = false, false
	if c.openFiles > 0 {
		awaitExec(program.Process.Pid)
	}
	c.process = program.Process
	c.commandPid = 0
	if c.underTracer == nil {
		c.commandPid = c.process.Pid
	}
	c.tree = program.Tree
	c.stdin = program.Stdin
	c.incarnations++
	return program, nil
}

// gone records that c's process has exited.
func (c *child) gone() {
	if c.stdin != nil {
		c.stdin.Close()
	}
	c.process, c.stdin = nil, nil
}

// signal sends sig to the child's process tree, so that it also reaches a broker that a
// script started, and a workload's client program. SIGTERM stands for the child's own stop
// signal. It returns os.ErrProcessDone if the tree has exited.
//
// A workload process alone gets SIGTERM. It still needs its client program to finish the
// open deliveries, and then stops the program itself. Of an application's instance, only the
// main process gets it, as in Docker and Kubernetes.
func (c *child) signal(sig syscall.Signal) error {
	if c.process == nil {
		return fmt.Errorf("send %v to %s: %w", sig, c.name, os.ErrProcessDone)
	}
	var err error
	switch {
	case sig != syscall.SIGTERM:
		err = c.tree.Signal(sig)
	case c.workload:
		err = c.process.Signal(sig)
	case c.instance:
		c.wrapped = hasDeafWrapper(c.process.Pid, cmp.Or(c.StopSignal, sig))
		err = c.tree.StopLeader(cmp.Or(c.StopSignal, sig))
	default:
		err = c.tree.Signal(cmp.Or(c.StopSignal, sig))
	}
	if err != nil {
		return fmt.Errorf("send %v to %s (pid %d): %w", sig, c.name, c.process.Pid, err)
	}
	c.stopping = c.stopping || !c.workload && sig == syscall.SIGTERM
	c.killed = c.killed || sig == syscall.SIGKILL
	return nil
}

// sendCommand writes one control command to the child's standard input.
func (c *child) sendCommand(line string) error {
	if c.stdin == nil {
		return fmt.Errorf("send the command %q to %s: the process is not running", line, c.name)
	}
	if _, err := io.WriteString(c.stdin, line+"\n"); err != nil {
		return fmt.Errorf("send the command %q to %s: %w", line, c.name, err)
	}
	return nil
}

// run runs a system command in the children's mount namespace and waits for it to exit.
func (n *spawner) run(args ...string) error {
	var output bytes.Buffer
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stdout, cmd.Stderr = &output, &output
	err := n.do(cmd.Start)
	if err == nil {
		err = cmd.Wait()
	}
	if err != nil {
		return fmt.Errorf("%q: %w: %s", args, err, bytes.TrimSpace(output.Bytes()))
	}
	return nil
}
