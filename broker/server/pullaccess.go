package server

import (
	"context"
	"sync"
	"time"

	"pestle/broker/internal/access"
	"pestle/broker/nsq"
	"pestle/broker/step"
)

// A client that consumes over HTTP has no connection to close when it loses its permission. Its
// credentials are therefore watched for as long as it may wait for messages or hold any.

// pullerWatches holds the watched clients.
type pullerWatches struct {
	mu  sync.Mutex
	all map[pullerName]*pullerWatch
}

type pullerName struct {
	secret, certificate string
	expires             int64 // of the certificate
	topic, channel      string
}

type pullerWatch struct {
	caller uint64    // see step.Pull
	until  time.Time // when its last lease ends at the latest; guarded by pullerWatches.mu
}

// watchPuller starts or prolongs the watch over the client of a pull, and returns its step.Pull.Caller.
func (s *httpAPI) watchPuller(ctx context.Context, topic, channel string) uint64 {
	c, protected := ctx.Value(callKey{}).(call)
	if !protected {
		return 0
	}
	certificate, expires := c.credentials.CommonName()
	name := pullerName{c.credentials.Secret, certificate, expires.Unix(), topic, channel}
	s.pullers.mu.Lock()
	defer s.pullers.mu.Unlock()
	w := s.pullers.all[name]
	if w == nil {
		if w = (&pullerWatch{caller: s.engine.requests.Add(1)}); s.pullers.all == nil {
			s.pullers.all = map[pullerName]*pullerWatch{}
		}
		s.pullers.all[name] = w
		go s.runPullerWatch(context.WithValue(context.Background(), callKey{}, c), access.From(ctx), name, w)
	}
	w.until = time.Now().Add(time.Duration(step.Nanos(2*nsq.MaxPullWaitMS) + step.Nanos(s.limits.MaxMsgTimeoutMS))) // a pull may first wait for its channel
	return w.caller
}

// runPullerWatch ends the client's pulls and leases as soon as it may no longer consume.
func (s *httpAPI) runPullerWatch(ctx context.Context, last *access.Identity, name pullerName, w *pullerWatch) {
	var retry time.Duration
	for {
		changed := s.cfg.Access.Changed() // before the check, so that no change is missed
		who, err := s.recheck(ctx, last, name.topic, name.channel)
		s.pullers.mu.Lock()
		left := time.Until(w.until)
		if err != nil || left <= 0 {
			delete(s.pullers.all, name)
		}
		s.pullers.mu.Unlock()
		switch {
		case err != nil:
			_, _ = s.engine.submit(ctx, step.Request{Kind: step.ReqCancelPull, Topic: name.topic, Channel: name.channel, Pull: &step.Pull{Caller: w.caller}}) // fails only if the broker has stopped
			return
		case left <= 0:
			return
		case who == last: // the hook has failed
			retry = nextHookRetry(retry)
			left = min(left, retry)
		case !who.Expires.IsZero():
			retry = 0
			left = min(left, time.Until(who.Expires))
		}
		last = who
		select {
		case <-changed:
		case <-time.After(left):
		case <-s.engine.ended:
			return
		}
	}
}
