package server

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"net/http"
	"sync"
	"sync/atomic"

	"pestle/broker/core"
	"pestle/broker/internal/peer"
	"pestle/broker/internal/poll"
	"pestle/broker/internal/queue"
	"pestle/broker/server/datadir"
	"pestle/broker/step"
)

// engine owns what the event loop runs on: its mailbox, the disk and the links to other nodes.
// Other goroutines reach the core only through it.
type engine struct {
	cfg      *Config
	external Loop // if it is not nil, it runs the core, and this package has no event loop

	mail     *queue.Queue[message]
	requests atomic.Uint64 // last RequestID assigned
	ready    chan struct{}
	ended    chan struct{} // closed when the loop accepts no more messages
	aborted  chan struct{} // closed on a fatal error; nothing more may be sent

	poller      *poll.Poller // nil on the portable path
	disk        *datadir.Disk
	diskWorkers sync.WaitGroup // waits for the disk goroutines
	segments    *segmentTimes
	watchdog    *watchdog
	peers       *peer.Transport

	unguarded atomic.Bool // the cluster has access rules, and this node has no access control
}

func newEngine(cfg *Config) *engine {
	mail := queue.New[message]()
	return &engine{
		cfg: cfg, mail: mail, disk: datadir.New(cfg.FS, diskCallback(mail)), segments: newSegmentTimes(), watchdog: newWatchdog(cfg.Log),
		ready: make(chan struct{}), ended: make(chan struct{}), aborted: make(chan struct{}),
	}
}

// recover migrates the journal if necessary, rebuilds the core from it, and returns an event
// loop for the core.
func (s *engine) recover(ctx context.Context, advertised step.Advertised, registration *registration) (*loop, error) {
	cfg := s.cfg.Core
	var salt [8]byte
	_, _ = rand.Read(salt[:]) // never fails
	cfg.Salt = binary.LittleEndian.Uint64(salt[:])
	if err := datadir.Migrate(ctx, s.cfg.FS, cfg, s.cfg.Log); err != nil {
		return nil, err
	}
	r := core.NewRecovery(cfg)
	if err := s.disk.Load(r); err != nil {
		return nil, err
	}
	l := &loop{
		clock: s.cfg.Clock, log: s.cfg.Log, mail: s.mail, poller: s.poller, disk: s.disk, peers: s.peers, ready: s.ready, segments: s.segments,
		conns: map[step.ConnID]*conn{}, replies: map[step.RequestID]chan<- step.Reply{}, watchdog: s.watchdog,
	}
	var err error
	if l.core, err = r.Finish(s.cfg.Clock.Now(), &l.fx); err == nil {
		l.core.Advertise(advertised)
		l.registration = registration
		l.access = &clusterAccess{guard: s.cfg.Access, log: s.cfg.Log, unguarded: &s.unguarded}
		l.access.observe(l.core)
	}
	return l, err
}

// deliverFrame puts a frame from another node into the event loop's queue.
func (s *engine) deliverFrame(f *peer.Frame) {
	s.mail.Put(message{event: step.Event{Kind: step.EvTold, Data: f.Data}, frame: f})
}

// reachedPeer reports to the event loop at which address another node has responded.
func (s *engine) reachedPeer(node uint64, address string) {
	s.mail.Put(message{event: step.Event{Kind: step.EvReached, Node: node, Text: address}})
}

// start starts the disk goroutines and the event loop. The channel receives the loop's result.
func (s *engine) start(l *loop) <-chan error {
	s.diskWorkers.Go(func() { s.disk.Change(s.disk.Changes, s.ended) })
	s.diskWorkers.Go(func() { s.disk.Change(s.disk.Making, s.ended) })
	s.diskWorkers.Go(func() { s.disk.Read(s.ended) })
	over := make(chan error, 1)
	go func() { over <- l.run() }()
	return over
}

// submit passes a request to the event loop and waits for the reply. Handlers call ask instead.
func (s *engine) submit(ctx context.Context, req step.Request) (step.Reply, error) {
	if s.external != nil {
		return s.submitExternally(req)
	}
	select {
	case <-s.ready:
	default:
		return step.Reply{}, &httpError{http.StatusServiceUnavailable, "NOT_READY", "recovery is not complete; try again in a moment"}
	}
	req.ID = step.RequestID(s.requests.Add(1))
	answer := make(chan step.Reply, 1)
	s.mail.Put(message{event: step.Event{Kind: step.EvRequest, Request: &req}, answer: answer})
	select {
	case r := <-answer:
		return r, replyError(r)
	case <-s.ended:
		select {
		case r := <-answer: // the event loop replied just before it stopped
			return r, replyError(r)
		default: // the event loop never saw the request: a graceful stop answers all that it accepted
			return step.Reply{}, refuse(http.StatusServiceUnavailable, "EXITING")
		}
	case <-ctx.Done():
		return step.Reply{}, &httpError{http.StatusServiceUnavailable, "NO_ANSWER", "the broker did not answer in time"}
	}
}

// inspect runs read on the event loop and returns its result.
func inspect[T any](ctx context.Context, s *engine, read func(*core.Core) T) (result T, err error) {
	if s.external != nil {
		s.external.Inspect(func(c *core.Core) { result = read(c) })
		return result, nil
	}
	select {
	case <-s.ready:
	default:
		return result, &httpError{http.StatusServiceUnavailable, "NOT_READY", "recovery is not complete; try again in a moment"}
	}
	answer := make(chan T, 1)
	s.mail.Put(message{call: func(c *core.Core, _ step.Time, _ *step.Effects) { answer <- read(c) }})
	select {
	case result = <-answer:
		return result, nil
	case <-s.ended:
		return result, refuse(http.StatusServiceUnavailable, "EXITING")
	case <-ctx.Done():
		return result, &httpError{http.StatusServiceUnavailable, "NO_ANSWER", "the broker did not answer in time"}
	}
}
