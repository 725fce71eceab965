package steps

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"pestle/faults/tracer"
)

// maxSampleCalls bounds the memory of a sample that is never ended.
const maxSampleCalls = 50_000

// Watcher watches all instances of a run. Its methods are safe for concurrent use, and never
// wait for an instance.
type Watcher struct {
	config   Config
	listener net.Listener
	running  sync.WaitGroup
	guesses  sync.Map // the names of the peers that the run does not know, by address

	mu        sync.Mutex
	closed    bool
	launchers map[*life]*launcher
	seen      map[string]bool // the inputs that some call has named
	idle      *background
	recording *sample // nil between samples
	samples   []sample
	model     *model
	armed     *trap
	held      *hold
	expected  *expectation
	activity  uint64 // see Activity

	learned    bool
	addresses  map[string]map[string]bool // the addresses of each peer, by its name
	refusal    *tracer.Order              // the order that each new launcher gets, or nil
	failure    *failure                   // nil unless a held call has been made to fail
	poison     *poison                    // nil unless the call of one input keeps failing
	malformed  *readCounter               // nil unless the reads of a malformed input are counted
	errorSteps shapes                     // the steps of error paths that have been noted
	asides     *asides
	routes     *routes
}

// trap waits for a step.
type trap struct {
	finder
	key     string
	reached func(Hit)
}

// finder picks the calls at which a trap may close.
type finder interface {
	// admit adds an input that no instance has seen before.
	admit(id string, at int64)
	// match takes the next call. It returns the step that the call is, or nil, and the input if known.
	match(c *call) (*pattern, string)
}

// hold is a thread that is stopped before a step.
type hold struct {
	launcher    *launcher
	tid         int
	step        *pattern // nil on an error path
	call        *call    // nil on an error path
	input       string   // "" if unknown
	at          int64    // when the thread reached the step
	othersWrote bool
	others      bystanders
}

// expectation finds the instances that handle a lone input without showing its id.
type expectation struct {
	*matcher
	input   string
	pending map[string]bool // the services that have yet to handle it
}

// Listen creates the socket to which the instances connect. The caller must call Close.
func Listen(config Config) (*Watcher, error) {
	listener, err := tracer.Listen(config.Dir)
	if err != nil {
		return nil, fmt.Errorf("create the socket for tracing in %s: %w; use a directory on a local file system", config.Dir, err)
	}
	w := newWatcher(config)
	w.listener = listener
	w.running.Go(w.acceptLaunchers)
	return w, nil
}

func newWatcher(config Config) *Watcher {
	return &Watcher{
		config: config, launchers: map[*life]*launcher{}, seen: map[string]bool{}, idle: newBackground(), model: &model{},
		addresses: map[string]map[string]bool{}, errorSteps: shapes{}, asides: newAsides(), routes: newRoutes(),
	}
}

// Close removes the socket, lets a held thread go on, and waits for the callbacks in progress.
// The instances keep running. Close may be called again.
func (w *Watcher) Close() error {
	w.mu.Lock()
	again := w.closed
	w.closed = true
	for _, l := range w.launchers {
		l.conn.Close()
	}
	w.mu.Unlock()
	if again {
		return nil
	}
	defer w.running.Wait()
	return errors.Join(w.listener.Close(), os.Remove(filepath.Join(w.config.Dir, tracer.SocketName)))
}

// Activity returns the number of calls so far that moved data, and that an idle service does not make.
func (w *Watcher) Activity() uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.activity
}

// BeginSample starts to record calls, and discards a sample that was not ended. The caller then
// sends at most one input to the otherwise idle service.
func (w *Watcher) BeginSample() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.recording = &sample{}
}

// EndSample keeps the calls since BeginSample as the handling of an input, or, if input is "",
// as what the service does when it is idle.
func (w *Watcher) EndSample(input string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.recording == nil || w.closed {
		return
	}
	s := sample{input: input, calls: w.recording.calls}
	w.recording = nil
	slices.SortStableFunc(s.calls, func(a, b *call) int { return cmp.Compare(a.At, b.At) })
	if input == "" {
		w.idle.addIdle(s.calls)
		return
	}
	w.samples = append(w.samples, s)
	for _, handler := range s.hiddenHandlers(w.idle) {
		if l := w.launchers[handler]; l != nil && l.markHandled(input) {
			w.running.Go(func() { w.config.Handled(handler.instance, input) })
		}
	}
}

// Learn returns the steps that most samples have, in order, across all services.
func (w *Watcher) Learn() (steps []Step) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.model = learn(w.idle, w.samples)
	w.learned = true
	for _, p := range w.model.patterns {
		steps = append(steps, p.Step)
	}
	return steps
}

// Expect says, after Learn, that a lone input is about to be sent. It lets Config.Handled and Hit
// name the input even if its id is hidden.
func (w *Watcher) Expect(input string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.expected = &expectation{matcher: newMatcher(w.model, w.idle), input: input, pending: map[string]bool{}}
	for _, p := range w.model.patterns {
		if p.ByPosition {
			w.expected.pending[p.Service] = true
		}
	}
}

// Arm holds the first thread that is about to make a step of the latest Learn, and then calls
// reached, once. Only inputs that no instance has seen yet count. If the service's bytes have
// changed since the samples, it takes up to four inputs. Arm ends an earlier hold.
func (w *Watcher) Arm(key string, reached func(Hit)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.endHold()
	w.setTrap(&trap{finder: newMatcher(w.model, w.idle), key: key, reached: reached})
}

// OthersWrote reports whether other threads of the held instance have written to a socket or a
// file since the hit.
func (w *Watcher) OthersWrote() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.held != nil && w.held.othersWrote
}

// KillProcess has the held thread's process killed. The held write never happens, even if Release
// follows at once.
func (w *Watcher) KillProcess() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.held == nil {
		return errors.New("kill the process at a step: no thread is held")
	}
	l := w.held.launcher
	if w.launchers[l.life] == nil {
		return fmt.Errorf("kill a process of %s at a step: %w", l.life.instance, os.ErrProcessDone)
	}
	l.send(tracer.Kill, w.held.tid)
	return nil
}

// Pass lets the held thread make its call, and holds it again as soon as the call returns.
func (w *Watcher) Pass() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.held != nil {
		w.held.launcher.send(tracer.Pass, w.held.tid)
	}
}

// Release disarms the Watcher, and lets a held thread go on if it is alive.
func (w *Watcher) Release() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.setTrap(nil)
	w.endHold()
}

func (w *Watcher) endHold() {
	if w.held != nil {
		w.held.launcher.send(tracer.Resume, w.held.tid)
		w.held = nil
	}
}

func (w *Watcher) setTrap(t *trap) {
	w.armed = t
	for _, l := range w.launchers {
		w.sendMode(l)
	}
}

// holdsSoon reports whether a step, or one of an error path, is armed, or a call is to fail again.
func (w *Watcher) holdsSoon() bool {
	return w.armed != nil || w.failure != nil && w.failure.holdAt > 0 || w.poison != nil
}

// sendMode makes an instance ask before each write for as long as a thread is to be held.
func (w *Watcher) sendMode(l *launcher) {
	if w.holdsSoon() {
		l.send(tracer.Ask, 0)
	} else {
		l.send(tracer.Report, 0)
	}
}
