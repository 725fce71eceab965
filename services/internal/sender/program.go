package sender

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"pestle/history/stream"
	"pestle/internal/preload"
	"pestle/internal/processgroup"
	"pestle/internal/wait"
	"pestle/workload"
)

const (
	restartPause   = 100 * time.Millisecond
	maxSilentExits = 3 // exits after which a program that has never answered is given up
)

// program runs application.send.command. The program has one input at a time, however long it
// takes, so an answer can only belong to that input.
type program struct {
	Config
	within time.Duration
	log    io.Writer // gets the program's other output; it must be safe for concurrent use
	inputs chan input
	proven bool // the file Answered exists
}

type input struct {
	line   string
	answer chan answer // has room for the one answer
}

func (p *program) send(ctx context.Context, e workload.Effect) error {
	// Give up just before the deadline, at which the try would count as unknown.
	ctx, cancel := wait.WithTimeout(ctx, time.Duration(e.Deadline-stream.Now())*9/10)
	defer cancel()
	in := input{string(e.Sends[0].Body) + "\n", make(chan answer, 1)}
	select {
	case p.inputs <- in:
		return (<-in.answer).err()
	case <-ctx.Done():
		return answer{refused, "not sent: application.send.command has not answered an earlier line; it is blocked, or does not flush its output"}.err()
	}
}

// hasAnswered reports whether the program has ever answered in this run.
func (p *program) hasAnswered() bool {
	if !p.proven {
		_, err := os.Stat(p.Answered)
		p.proven = err == nil
	}
	return p.proven
}

// HungLine is written to the producer's log when its program has to be restarted.
const HungLine = "pestle: application.send.command has stopped answering, and is restarted"

// supervise keeps the program running until ctx is done. An error is a clause that says why the
// program cannot be used.
func (p *program) supervise(ctx context.Context) error {
	for exits := 1; ; exits++ {
		status, err := p.runOnce(ctx)
		if err != nil {
			return err
		}
		if !wait.Sleep(ctx, restartPause) {
			return nil
		}
		if exits >= maxSilentExits && !p.hasAnswered() {
			return fmt.Errorf("exited %d times without an answer (%s); it must keep reading lines, and answer each with accepted, refused or unknown", exits, status)
		}
	}
}

// runOnce starts the program, and serves inputs until it must be restarted. The program stays in
// the producer's process group, so it ends with the producer.
func (p *program) runOnce(ctx context.Context) (*os.ProcessState, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	output, stdout := io.Pipe()
	running, err := processgroup.Start(ctx, processgroup.Command{
		Args: p.Command.Args, Env: append(preload.Restore(os.Environ()), p.Command.Env...), Dir: p.Command.Dir, Scope: processgroup.CallersGroup,
		PipeStdin: true, Stdout: stdout, Stderr: p.log,
	})
	if err != nil {
		return nil, fmt.Errorf("cannot be started: %w", err)
	}
	go func() {
		<-running.Exited()
		_ = stdout.Close() // cannot fail
	}()
	answers := make(chan answer)
	go p.readAnswers(output, answers)
	err = p.serve(ctx, running.Stdin, answers)
	cancel()
	for open := true; open; {
		_, open = <-answers
	}
	return running.State(), err
}

// readAnswers separates the answers from other output, and closes the channel at its end.
func (p *program) readAnswers(output io.Reader, answers chan<- answer) {
	defer close(answers)
	lines := bufio.NewReader(output)
	for continued := false; ; {
		line, err := lines.ReadSlice('\n')
		if a, ok := parseAnswer(string(line)); ok && !continued {
			answers <- a
		} else {
			_, _ = p.log.Write(line) // the log is only for people
		}
		if continued = errors.Is(err, bufio.ErrBufferFull); err != nil && !continued {
			return
		}
	}
}

// serve passes inputs to one process, until that exits or hangs, or ctx is done.
func (p *program) serve(ctx context.Context, stdin io.Writer, answers <-chan answer) error {
	var waiting chan answer // nil while the program has no input
	var overdue <-chan time.Time
	var malformed bool
	defer func() {
		if waiting != nil {
			waiting <- answer{unknown, "application.send.command ended without an answer"}
		}
	}()
	for inputs := p.inputs; ; {
		select {
		case in := <-inputs:
			inputs = nil
			waiting = in.answer
			malformed = workload.IsMalformed([]byte(strings.TrimSuffix(in.line, "\n")))
			overdue = wait.After(p.within)
			go func() { _, _ = io.WriteString(stdin, in.line) }() // a failure shows as an exit or as silence
		case a, open := <-answers:
			if !open {
				return nil
			}
			if waiting == nil {
				return fmt.Errorf("answered %.100q when it had no input; print one answer for each line, and send other text that starts with this word to standard error", a.outcome+" "+a.reason)
			}
			waiting <- a
			inputs, waiting, overdue = p.inputs, nil, nil
			if !p.hasAnswered() {
				if err := os.WriteFile(p.Answered, nil, 0o644); err != nil {
					return fmt.Errorf("has answered, which cannot be recorded: %w", err)
				}
			}
		case <-overdue:
			if p.hasAnswered() {
				if !malformed { // a sender may ignore such a line
					fmt.Fprintln(p.log, HungLine)
				}
				return nil
			}
			return fmt.Errorf("did not answer its first input in %v; it must read line by line, print accepted, refused or unknown, and flush its output; if it only starts slowly, raise application.send.answer_within", p.within)
		case <-ctx.Done():
			return nil
		}
	}
}
