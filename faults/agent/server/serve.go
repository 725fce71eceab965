//go:build linux

package server

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"

	"pestle/faults/agent"
	"pestle/history/stream"
)

// Serve runs the agent. It sends the initial report, executes requests until the input ends
// or ctx is cancelled, and then heals all faults. It returns an error if setup, cleanup or
// I/O on the streams fails. The failure of a single request is reported in its response.
func Serve(ctx context.Context, in io.Reader, out io.Writer, options Options) (err error) {
	s, err := open(options)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.close()) }()

	w := &writer{out: out}
	defer w.relays.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // runs before the deferred wait for the relays
	if err := w.write(agent.Answer{Op: agent.Report, Abilities: s.abilities}, nil); err != nil {
		return err
	}
	return s.serve(ctx, in, w)
}

func (s *server) serve(ctx context.Context, in io.Reader, w *writer) error {
	lines := make(chan []byte)
	ended := make(chan error, 1)
	go func() { ended <- scan(ctx, in, lines) }()
	for {
		var lost <-chan struct{} // stays nil, and so blocks forever, if the netfilter queue is unavailable
		if s.pump != nil {
			lost = s.pump.done
		}
		select {
		case line := <-lines:
			if err := s.answer(ctx, line, w); err != nil {
				return err
			}
		case <-lost:
			if err := w.write(agent.Answer{Op: agent.Trouble}, s.handlePumpFailure()); err != nil {
				return err
			}
		case err := <-ended:
			return err
		case <-ctx.Done():
			return nil
		}
	}
}

// scan sends each line of the input to the channel, until EOF or until ctx is cancelled.
func scan(ctx context.Context, in io.Reader, lines chan<- []byte) error {
	scanner := bufio.NewScanner(in)
	scanner.Buffer(make([]byte, 0, 4096), agent.MaxLine)
	for scanner.Scan() {
		line := append([]byte(nil), scanner.Bytes()...)
		select {
		case lines <- line:
		case <-ctx.Done():
			return nil
		}
	}
	if err := scanner.Err(); err != nil {
		return fmt.Errorf("read requests from the harness: %w", err)
	}
	return nil
}

func (s *server) answer(ctx context.Context, line []byte, w *writer) error {
	r, err := agent.ParseRequest(line)
	a := agent.Answer{ID: r.ID, Op: r.Op}
	if err == nil && r.Op == agent.Control {
		// Forward the HTTP request in the background: the broker may block on a stuck disk,
		// and that must not delay the healing of faults.
		w.relays.Add(1)
		go func() {
			defer w.relays.Done()
			var err error
			a.Reply, err = relay(ctx, *r.Relay)
			_ = w.write(a, err) // the main loop notices a broken stream too
		}()
		return nil
	}
	if err == nil {
		err = s.execute(r, &a)
	}
	return w.write(a, err)
}

// writer serializes the responses to the harness.
type writer struct {
	relays sync.WaitGroup // relay goroutines that have yet to write their response

	mu  sync.Mutex
	out io.Writer
}

// write adds the timestamp and any error text to a response, and sends it.
func (w *writer) write(a agent.Answer, failed error) error {
	a.At = stream.Now()
	if failed != nil {
		a.Err = failed.Error()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := agent.WriteAnswer(w.out, a); err != nil {
		return fmt.Errorf("write a response to the harness: %w", err)
	}
	return nil
}
