package external

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"
)

const (
	// maxParallel caps the number of open requests, whatever a program asks for.
	maxParallel = 1024

	// watchEvery is the interval at which a program's silence is measured.
	watchEvery = 100 * time.Millisecond
)

// Pipe is a running client program that has answered hello. It is safe for concurrent use.
type Pipe struct {
	program Program
	process *process
	brokers []string // names of the brokers
	onEvent func(Answer)
	hello   Answer

	places  chan struct{} // holds one element for each open request
	lines   chan []byte   // requests, on their way to the program
	drained chan struct{} // closed when the program's output has ended
	failed  chan struct{} // closed when err is set
	closed  chan struct{} // closed when Close has ended the program
	closer  sync.Once

	mu      sync.Mutex
	lastID  int64
	open    map[int64]*call // unanswered requests, including those that nobody waits for any more
	silent  time.Duration   // how long the program has written nothing while a caller was waiting
	waiting int             // number of callers that wait for the program
	newest  int64           // the highest ID that has been answered
	greeted bool            // the program has answered hello
	ending  bool            // the program is being ended, so its exit is expected
	err     error
}

// call is a request that waits for its answer.
type call struct {
	expectation
	take   func(Answer) error // see Pipe.call; may be nil
	answer chan Answer

	within  time.Duration // how long the request itself allows the program to wait for the system
	skipped time.Duration // how long a response to a delivery has been open after a later request was answered
}

// Start starts a program and waits for its answer to the hello request, which must have its
// Hello set. onEvent, which may be nil, receives the events that the program writes. The
// error is a *ProtocolError unless ctx is done.
func Start(ctx context.Context, program Program, hello Request, onEvent func(Answer)) (*Pipe, error) {
	process, err := startProcess(program)
	if err != nil {
		return nil, NotStarted(program.Command, err)
	}
	p := &Pipe{
		program: program, process: process, onEvent: onEvent, open: map[int64]*call{},
		places: make(chan struct{}, 1), lines: make(chan []byte),
		drained: make(chan struct{}), failed: make(chan struct{}), closed: make(chan struct{}),
	}
	fields := *hello.Hello
	fields.Protocol = Protocol
	if fields.Settings == nil {
		fields.Settings = map[string]string{}
	}
	for _, b := range fields.Brokers {
		p.brokers = append(p.brokers, b.Name)
	}
	hello.Op, hello.Hello = OpHello, &fields
	go p.read()
	go p.write()
	go p.watch()
	p.hello, err = p.Call(ctx, hello)
	if refusal, ok := errors.AsType[*CallError](err); ok {
		err = p.Fail(p.hello, "it answered hello with an error: "+refusal.Text)
	}
	if err != nil {
		_ = p.Close() // err says what went wrong
		return nil, err
	}
	p.places = make(chan struct{}, min(max(p.hello.Parallel, 1), maxParallel))
	return p, nil
}

// Version returns the version that the program gave in its answer to hello.
func (p *Pipe) Version() string { return excerpt([]byte(p.hello.Version)) }

// Can reports whether the program listed a word under "can" in its answer to hello.
func (p *Pipe) Can(word string) bool { return slices.Contains(p.hello.Can, word) }

// Call writes a request and waits for its answer, which is checked against the protocol. It
// first waits until fewer requests are open than the program can handle.
//
// The error is a *CallError if the program answered with an error, and a *ProtocolError if
// the program has broken the protocol. It wraps ErrNotSent if ctx was done before the request
// was written. An answer that arrives after ctx is done is dropped.
func (p *Pipe) Call(ctx context.Context, r Request) (Answer, error) {
	return p.call(ctx, ctx, func() Request { return r }, nil)
}

// call is like Call, but gives up an unwritten request when queued is done. It builds the
// request when its turn has come. take, if not nil, gets the answer before any later line is
// read, even after ctx is done; its error breaks the protocol.
func (p *Pipe) call(ctx, queued context.Context, build func() Request, take func(Answer) error) (Answer, error) {
	select {
	case p.places <- struct{}{}:
		defer func() { <-p.places }()
	case <-queued.Done():
		return Answer{}, fmt.Errorf("%w: the client program was busy with earlier requests", ErrNotSent)
	case <-p.failed:
		return Answer{}, p.Err()
	case <-p.closed:
		return Answer{}, errClosed
	}
	if err := queued.Err(); err != nil {
		return Answer{}, fmt.Errorf("%w: %w", ErrNotSent, err)
	}
	r := build()
	c := p.begin(&r, take)
	defer p.endWait()
	line, err := json.Marshal(r)
	if err != nil {
		return Answer{}, fmt.Errorf("%w: %w", ErrNotSent, err)
	}
	line = append(line, '\n')
	for lines, unsent := p.lines, queued.Done(); ; {
		var expired <-chan struct{}
		if lines == nil {
			expired = ctx.Done()
		}
		select {
		case lines <- line:
			lines, unsent = nil, nil
		case <-unsent:
			return Answer{}, fmt.Errorf("%w: the client program is not reading its input", ErrNotSent)
		case <-expired:
			return Answer{}, fmt.Errorf("the client program did not answer %s in time: %w", r.Op, ctx.Err())
		case a := <-c.answer:
			if a.Error != nil {
				return a, &CallError{Text: cmp.Or(excerpt([]byte(*a.Error)), "an error without a text"), Refused: a.Refused, Cause: a.Cause}
			}
			return a, nil
		case <-p.failed:
			return Answer{}, p.Err()
		case <-p.closed:
			return Answer{}, errClosed
		}
	}
}

// begin gives a request its ID and registers it as open.
func (p *Pipe) begin(r *Request, take func(Answer) error) *call {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lastID++
	p.waiting++
	r.ID = p.lastID
	c := &call{
		expectation: expectation{r.Op, max(len(r.Bodies), r.Most)}, take: take, answer: make(chan Answer, 1),
		within: time.Duration(r.WithinMS) * time.Millisecond,
	}
	p.open[r.ID] = c
	return c
}

func (p *Pipe) endWait() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiting--
}

// write copies requests to the program. It ignores errors: a program that has closed its
// input either exits or stays silent, and both are reported.
func (p *Pipe) write() {
	for {
		select {
		case line := <-p.lines:
			_, _ = p.process.stdin.Write(line)
		case <-p.closed:
			return
		}
	}
}

// read handles the program's output until it ends or breaks the protocol.
func (p *Pipe) read() {
	defer close(p.drained)
	output := bufio.NewReaderSize(p.process.stdout, 64<<10)
	for {
		line, err := readLine(output)
		if errors.Is(err, bufio.ErrTooLong) {
			_ = p.Fail(Answer{line: excerpt(line) + " …"}, fmt.Sprintf("it wrote a line of more than %d MiB", MaxLine>>20))
		}
		if err != nil {
			return
		}
		line = bytes.TrimPrefix(line, []byte("\ufeff")) // .NET starts UTF-8 output with a byte order mark
		if len(line) == 0 {
			continue
		}
		a, err := parse(line)
		if err == nil {
			err = p.dispatch(a)
		}
		if err != nil {
			_ = p.Fail(a, err.Error())
			return
		}
	}
}

// readLine returns the next complete line, without the space around it. If the line is longer
// than MaxLine, readLine returns its start and bufio.ErrTooLong.
func readLine(r *bufio.Reader) ([]byte, error) {
	var parts [][]byte
	for size := 0; ; {
		part, err := r.ReadSlice('\n')
		parts = append(parts, bytes.Clone(part))
		switch size += len(part); {
		case size > MaxLine:
			return parts[0][:min(len(parts[0]), maxQuoted)], bufio.ErrTooLong
		case !errors.Is(err, bufio.ErrBufferFull):
			return bytes.TrimSpace(bytes.Join(parts, nil)), err
		}
	}
}

// dispatch passes an answer to its caller, or an event to the callback.
func (p *Pipe) dispatch(a Answer) error {
	if a.ID == nil {
		if p.onEvent != nil {
			p.onEvent(a)
		}
		return nil
	}
	c, err := p.end(*a.ID)
	if err == nil {
		err = c.check(a, p.brokers)
	}
	if err == nil && c.take != nil {
		err = c.take(a)
	}
	if err == nil {
		c.answer <- a
	}
	return err
}

// end removes an answered request from the open ones, and returns it.
func (p *Pipe) end(id int64) (*call, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	c := p.open[id]
	switch {
	case c == nil && id >= 1 && id <= p.lastID:
		return nil, fmt.Errorf("it answered request %d twice", id)
	case c == nil:
		return nil, fmt.Errorf("it answered request %d, which Pestle never sent", id)
	}
	delete(p.open, id)
	p.silent, p.greeted, p.newest = 0, true, max(p.newest, id)
	return c, nil
}

// watch reports a program that exits or stays silent.
func (p *Pipe) watch() {
	// Count ticks instead of reading the clock, so that a pause of this process, which
	// also pauses the program, is not held against the program.
	ticks := time.NewTicker(watchEvery)
	defer ticks.Stop()
	for {
		select {
		case <-ticks.C:
			if problem := p.measureSilence(); problem != "" {
				_ = p.Fail(Answer{}, problem)
				return
			}
			continue
		case <-p.drained:
		case <-p.process.Exited():
			closedWithin(p.drained, outputWithin) // a bad last line explains more than the exit
		}
		problem := "it closed its standard output"
		if p.process.exitsWithin(2 * outputWithin) {
			problem = "it exited before Pestle closed its standard input (" + p.process.State().String() + ")"
		}
		_ = p.Fail(Answer{}, problem)
		return
	}
}

// measureSilence counts one interval, and describes the problem if the program has been
// silent for too long.
func (p *Pipe) measureSilence() (problem string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.waiting > 0 {
		p.silent += watchEvery
	}
	// The history records a response to a delivery when it is requested. If the program dropped
	// one, the target would be blamed for the redelivery.
	for id, c := range p.open {
		if id < p.newest && (c.op == OpFinish || c.op == OpRequeue || c.op == OpTouch) {
			c.skipped += watchEvery
		}
	}
	if limit := cmp.Or(p.program.HelloWithin, DefaultHelloWithin); !p.greeted && p.silent >= limit {
		return fmt.Sprintf("it did not answer hello within %v; end each answer with a newline and flush standard output", limit)
	}
	return p.describeSilence(cmp.Or(p.program.SilentWithin, DefaultSilentWithin))
}

// describeSilence describes the problem if the program has answered nothing for the given
// time beyond what its open requests allow, or has skipped a request for that long. The caller holds p.mu.
func (p *Pipe) describeSilence(limit time.Duration) (problem string) {
	var allowed time.Duration
	for id, c := range p.open {
		if allowed = max(allowed, c.within); c.skipped >= limit {
			return fmt.Sprintf("it did not answer request %d (%s) for %v, although it answered later ones; answer every request, with an error if it fails", id, c.op, limit)
		}
	}
	if limit += allowed; p.greeted && p.silent >= limit && len(p.open) > 0 {
		id := slices.Max(slices.Collect(maps.Keys(p.open)))
		return fmt.Sprintf("it answered nothing for %v, and request %d (%s) is open; give every call to the broker a timeout, and answer with an error when it expires", limit, id, p.open[id].op)
	}
	return ""
}

// Fail records that the program broke the protocol with the given answer, and kills it.
// problem is a clause. Only the first problem counts, and none after Close was called. Fail
// returns the error that calls get from then on.
func (p *Pipe) Fail(a Answer, problem string) error {
	p.mu.Lock()
	first := !p.ending
	p.ending = true
	p.mu.Unlock()
	if first {
		p.process.kill() // also waits for the rest of its standard error
		p.mu.Lock()
		p.err = &ProtocolError{Command: p.program.Command, Problem: problem, Line: a.line, Stderr: p.process.stderr.lines()}
		p.mu.Unlock()
		close(p.failed)
	}
	select {
	case <-p.failed:
		return p.Err()
	default:
		return errClosed
	}
}

// Failed returns a channel that is closed when the program has broken the protocol.
func (p *Pipe) Failed() <-chan struct{} { return p.failed }

// Err returns the *ProtocolError after Failed is closed, and nil before.
func (p *Pipe) Err() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.err
}

// Close closes the program's standard input and waits for it to exit. A program that does
// not exit gets SIGTERM and then SIGKILL. Close returns the same error as Err.
func (p *Pipe) Close() error {
	p.closer.Do(func() {
		// A program that hangs near the end of a run must not look like a broker that hangs.
		p.mu.Lock()
		problem := p.describeSilence(cmp.Or(p.program.SilentWithin, DefaultSilentWithin) / 2)
		p.mu.Unlock()
		if problem != "" {
			_ = p.Fail(Answer{}, problem)
		}
		p.mu.Lock()
		failing := p.ending
		p.ending = true
		p.mu.Unlock()
		if failing {
			<-p.failed
		} else {
			p.process.stop()
			closedWithin(p.drained, outputWithin) // the program may have written last events
			p.process.kill()
		}
		close(p.closed)
	})
	return p.Err()
}
