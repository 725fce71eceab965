package client

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// The rules for a node that refuses publishes because it is busy; see the package comment.

const (
	codeBusy = "REFUSED"

	// searchInterval is the time after which a route looks again for a node that is not busy.
	searchInterval = time.Minute

	// The bounds of the time that a retry must have left after a refusal. A broker responds to
	// every publish within the longer one.
	minResponseTime = 100 * time.Millisecond
	maxResponseTime = 5 * time.Second
)

var errTooLateToRetry = fmt.Errorf("too little time is left for another attempt: %w", context.DeadlineExceeded)

// search counts the busy nodes that a route has left. A move holds up all publishes, and gains
// nothing if every node is busy.
type search struct {
	began time.Time
	moves int
}

// mayMove reports whether the search may try another of the nodes, and counts the move if so.
func (s *search) mayMove(nodes int) bool {
	if time.Since(s.began) >= searchInterval {
		*s = search{began: time.Now()}
	}
	if s.moves >= nodes-1 {
		return false
	}
	s.moves++
	return true
}

// noteRefusal records how much time a retry needs after the refusal of the latest attempt.
func (p *publish) noteRefusal(err *BrokerError) {
	if err.Code != codeBusy {
		p.needs = 0
		return
	}
	expected := minResponseTime + 2*time.Since(p.sentAt)
	p.needs = max(p.needs, min(expected, maxResponseTime))
}

// isTooLateToRetry reports whether a busy node would probably respond after the deadline. That
// would turn a sure refusal into an unknown outcome.
func (p *publish) isTooLateToRetry() bool {
	if p.needs == 0 || p.maybeStored {
		return false
	}
	deadline, ok := p.ctx.Deadline()
	return ok && time.Until(deadline) < p.needs
}

// whyOffline explains the missing connection of a route that has not failed at every node.
func (r *route) whyOffline() error {
	if refusal, ok := errors.AsType[*BrokerError](r.leaving); ok && refusal.Code == codeBusy {
		return fmt.Errorf("%w: leaving a busy node: %w", ErrUnavailable, refusal)
	}
	return ErrUnavailable
}
