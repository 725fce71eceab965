package server

import (
	"errors"
	"net/http"
	"sync"
	"time"

	"pestle/broker/internal/lookupd"
	"pestle/broker/step"
)

// nsqadmin has one action for a single host: "tombstone", which ends with POST /topic/delete
// on that host. In a cluster that would delete the topic everywhere. The request is the same
// as when nsqadmin deletes a topic on purpose, so only the requests before it tell the two
// apart:
//
//	tombstone, always:      /info, /stats of all topics without clients, /topic/delete
//	delete, with lookupd:   /topic/delete
//	delete, without:        /stats of the topic, /info, /topic/delete
//
// Some of nsqadmin's pages make the same queries, and several people may use it at once. In
// doubt, a deletion is refused. Only requests with NSQ's Accept header are affected.

const (
	// tombstoneWindow is how long after the queries of a tombstone its deletion is expected,
	// in ns. nsqadmin sends it at once.
	tombstoneWindow = int64(30 * time.Second)

	// deletionQuiet is how long nsqadmin must stay silent during a doubtful deletion. If the
	// two queries before it belonged to a page, that page would send a third one meanwhile.
	deletionQuiet = 300 * time.Millisecond
)

// tombstoneText explains why a tombstone is refused.
const tombstoneText = "every node of a cluster holds every topic, so a topic cannot be taken off one node; nothing was changed. " +
	"To retire a node, use pestle cluster drain or pestle cluster remove. To delete the topic on all nodes, use pestle topic delete"

// nsqadminWatch follows the queries of NSQ's own programs. It is safe for concurrent use.
type nsqadminWatch struct {
	mu         sync.Mutex
	queries    uint64 // number of queries so far
	infoUntil  int64  // monotonic time until which the last /info may be a part of a tombstone
	tombstones int    // number of tombstones that may be in progress
	until      int64  // monotonic time at which tombstones is reset
	lastTopic  string // the topic of the last query, if that was a /stats of one topic
	located    string // the topic, if the last two queries were its /stats and /info
}

// note records a query.
func (w *nsqadminWatch) note(r *http.Request, now int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.queries++
	query, previous := r.URL.Query(), w.lastTopic
	w.lastTopic, w.located = "", ""
	switch {
	case r.URL.Path == "/info":
		w.infoUntil, w.located = now+tombstoneWindow, previous
	case query.Has("topic"):
		w.lastTopic = query.Get("topic")
	case now < w.infoUntil && query.Get("include_clients") == "false":
		if now >= w.until {
			w.tombstones = 0
		}
		w.tombstones++
		w.until = now + tombstoneWindow
	}
}

// isTombstone reports whether a request to delete a topic may be the end of a tombstone. It
// calls pause if it has to see whether further queries arrive.
func (w *nsqadminWatch) isTombstone(topic string, now int64, pause func()) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.tombstones == 0 || now >= w.until {
		return false
	}
	if before := w.queries; w.located == topic {
		w.located = ""
		w.mu.Unlock()
		pause()
		w.mu.Lock()
		if w.queries == before {
			return false
		}
	}
	w.tombstones = max(0, w.tombstones-1)
	return true
}

// watched returns a handler for /info or /stats that also records nsqadmin's queries.
func (s *httpAPI) watched(next handler) handler {
	return func(r *http.Request) (any, error) {
		data, err := next(r)
		if lookupd.AcceptsV1(r) {
			s.nsqadmin.note(r, s.cfg.Clock.Now().Mono)
		}
		return data, err
	}
}

// clusterWide returns a handler for /topic/delete or /channel/delete that protects a cluster
// from nsqadmin's tombstones. nsqadmin repeats a deletion at every node, so it gets no error
// for a topic or channel that is already gone.
func (s *httpAPI) clusterWide(next handler) handler {
	return func(r *http.Request) (any, error) {
		if !lookupd.AcceptsV1(r) {
			return next(r)
		}
		reply, err := s.ask(r.Context(), step.Request{Kind: step.ReqStats, Brief: true})
		if err != nil {
			return nil, err
		}
		if len(reply.Stats.Cluster) < 2 {
			return next(r)
		}
		topic := r.URL.Query().Get("topic")
		if r.URL.Path == "/topic/delete" && s.nsqadmin.isTombstone(topic, s.cfg.Clock.Now().Mono, func() { time.Sleep(deletionQuiet) }) {
			s.cfg.Log.Warn("refused to delete a topic, because the request looks like nsqadmin's tombstone for one host", "topic", topic, "from", r.RemoteAddr,
				"advice", "to delete the topic on all nodes, run pestle topic delete")
			s.registration.EndTombstone(topic) // while the leader is hidden, nsqadmin would show a depth of 0
			return s.tombstone(r)
		}
		data, err := next(r)
		if failed, ok := errors.AsType[*httpError](err); ok && failed.Status == http.StatusNotFound {
			return nil, nil
		}
		return data, err
	}
}

// tombstone handles POST /topic/tombstone, which nsqadmin sends if this node is its nsqlookupd.
func (s *httpAPI) tombstone(*http.Request) (any, error) {
	return nil, &httpError{http.StatusConflict, "TOMBSTONE_NOT_SUPPORTED", tombstoneText}
}
