//go:build linux

package main

import (
	"context"
	"net"
	"time"
)

// This file has the defects that need a broken connection.

const (
	// longPoll is how long dropsUnsent lets a consumer wait for a job, in steps of pollPause.
	longPoll, pollPause = 100 * time.Millisecond, 2 * time.Millisecond
	// ghostAfter is the silence after which locksOutGhost takes a connection for a consumer's earlier one.
	ghostAfter = time.Second
)

// listen turns TCP's keepalive off for locksOutGhost, so that nothing ends a half-open connection.
func listen(address string, d defect) (net.Listener, error) {
	var config net.ListenConfig
	if d == locksOutGhost {
		config.KeepAlive = -1
	}
	return config.Listen(context.Background(), "tcp", address)
}

// awaitJob waits a little for a job that the session can reserve. The caller holds the queue's lock.
func (s *session) awaitJob() *job {
	q := s.queue
	j := q.reserve(s.watched, s)
	for waited := time.Duration(0); j == nil && q.defect == dropsUnsent && waited < longPoll; waited += pollPause {
		q.Unlock()
		time.Sleep(pollPause)
		q.Lock()
		j = q.reserve(s.watched, s)
	}
	return j
}

// dropUnsent handles an answer that could not be written.
func (s *session) dropUnsent() {
	q := s.queue
	q.Lock()
	defer q.Unlock()
	if q.defect == dropsUnsent && s.reserved != nil {
		q.change(record{ID: s.reserved.ID, Deleted: true})
	}
}

// isLockedOut reports whether the broker believes that the session's consumer is connected already. The protocol
// has no names, so it takes an earlier watcher of the tube that has fallen silent for the same consumer.
func (q *queue) isLockedOut(s *session) bool {
	if q.defect != locksOutGhost {
		return false
	}
	for _, earlier := range q.watchers[s.watched] {
		if earlier == s {
			break
		}
		if !earlier.closed && q.now().Sub(earlier.heardAt) > ghostAfter {
			return true
		}
	}
	return false
}
