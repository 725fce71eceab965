package agent

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
)

// ErrGone is wrapped by the error of every call after the connection to the agent has
// ended.
var ErrGone = errors.New("the connection to the network agent was lost")

// RemoteError is an error that the agent returned in response to a request.
type RemoteError struct {
	Op   Op
	Text string
}

func (e *RemoteError) Error() string { return fmt.Sprintf("agent: %s: %s", e.Op, e.Text) }

// Client is the harness's connection to one agent. It is safe for concurrent use. It stops
// when the caller closes the stream.
type Client struct {
	onUnsolicited func(Answer)
	done          chan struct{} // closed when the stream ended

	writing sync.Mutex // serializes writes to stream
	stream  io.ReadWriter

	mu      sync.Mutex
	last    uint64                 // ID of the last request
	waiting map[uint64]chan Answer // pending calls by request ID; each channel has capacity 1
	report  Answer                 // the agent's initial report; set before reported is closed
	reports int
	err     error // why the stream ended; set before done is closed

	reported chan struct{}
}

// NewClient returns a Client that talks to an agent over stream until the stream ends. The
// callback gets the agent's unsolicited messages, except its initial report. It may be nil
// and must not block.
func NewClient(stream io.ReadWriter, onUnsolicited func(Answer)) *Client {
	c := &Client{
		onUnsolicited: onUnsolicited, stream: stream, waiting: make(map[uint64]chan Answer),
		done: make(chan struct{}), reported: make(chan struct{}),
	}
	go c.read()
	return c
}

// Report waits for the agent's first message, which signals that the agent is ready and
// lists the features of its kernel.
func (c *Client) Report(ctx context.Context) (Answer, error) {
	select {
	case <-c.reported:
		return c.report, nil
	case <-ctx.Done():
		return Answer{}, fmt.Errorf("wait for the agent's report: %w", ctx.Err())
	case <-c.done:
		return Answer{}, fmt.Errorf("wait for the agent's report: %w", c.err)
	}
}

// Call assigns r an ID, sends it and waits for the response. It returns a RemoteError if
// the request failed in the agent, ErrGone if the stream ended, or the context's error.
// After a context error the agent may still execute the request.
func (c *Client) Call(ctx context.Context, r Request) (Answer, error) {
	if err := r.Validate(); err != nil {
		return Answer{}, err
	}
	answered := make(chan Answer, 1)
	c.mu.Lock()
	c.last++
	r.ID = c.last
	c.waiting[r.ID] = answered
	c.mu.Unlock()
	defer c.forget(r.ID)

	if err := c.write(r); err != nil {
		return Answer{}, fmt.Errorf("agent: %s: %w", r.Op, err)
	}
	select {
	case a := <-answered:
		if a.Err != "" {
			return a, &RemoteError{r.Op, a.Err}
		}
		return a, nil
	case <-ctx.Done():
		return Answer{}, fmt.Errorf("agent: %s: %w", r.Op, ctx.Err())
	case <-c.done:
		return Answer{}, fmt.Errorf("agent: %s: %w", r.Op, c.err)
	}
}

// Done returns a channel that is closed when the agent's stream has ended.
func (c *Client) Done() <-chan struct{} { return c.done }

func (c *Client) forget(id uint64) {
	c.mu.Lock()
	delete(c.waiting, id)
	c.mu.Unlock()
}

func (c *Client) write(r Request) error {
	line, err := appendLine(r)
	if err != nil {
		return err
	}
	c.writing.Lock()
	defer c.writing.Unlock()
	if _, err := c.stream.Write(line); err != nil {
		return fmt.Errorf("%w: %w", ErrGone, err)
	}
	return nil
}

func (c *Client) read() {
	lines := bufio.NewScanner(c.stream)
	lines.Buffer(make([]byte, 0, 4096), MaxLine)
	var err error
	for err == nil && lines.Scan() {
		var a Answer
		if a, err = ParseAnswer(lines.Bytes()); err == nil {
			c.dispatch(a)
		}
	}
	if err == nil {
		err = lines.Err()
	}
	if err == nil {
		err = io.EOF
	}
	c.err = fmt.Errorf("%w: %w", ErrGone, err)
	close(c.done)
}

func (c *Client) dispatch(a Answer) {
	c.mu.Lock()
	answered := c.waiting[a.ID]
	delete(c.waiting, a.ID)
	first := a.ID == 0 && a.Op == Report && c.reports == 0
	if first {
		c.reports++
	}
	c.mu.Unlock()
	switch {
	case first:
		c.report = a
		close(c.reported)
	case answered != nil:
		answered <- a
	case a.ID == 0 && c.onUnsolicited != nil:
		c.onUnsolicited(a)
	}
}
