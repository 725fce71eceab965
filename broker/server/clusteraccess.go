package server

import (
	"context"
	"log/slog"
	"strings"
	"sync/atomic"
	"time"

	"pestle/broker/core"
	"pestle/broker/internal/access"
	"pestle/broker/state"
	"pestle/broker/step"
)

// catchUpRetry is the pause between two attempts to catch up with the metadata group.
const catchUpRetry = 100 * time.Millisecond

// unguardedText says why a node with engine.unguarded refuses its clients.
const unguardedText = "the cluster has access rules, which this node cannot enforce without access control; start it with --access-file"

// clusterAccess passes the cluster's access rules to the guard. Only the event loop uses it.
type clusterAccess struct {
	guard     *access.Guard // nil without access control
	log       *slog.Logger
	unguarded *atomic.Bool // engine.unguarded

	caughtUp bool // the node has applied an entry that it proposed after its start

	// What the guard was last given.
	loaded, current bool
	revision        uint64
}

// observe is called in each turn of the event loop before any output, so that a node enforces a
// rule before it confirms the rule to anybody. It does nothing on a nil clusterAccess.
func (a *clusterAccess) observe(c *core.Core) {
	if a == nil {
		return
	}
	if a.guard == nil {
		a.observeUnguarded(c.MayHaveAccessRules())
		return
	}
	rules, current := &c.Meta.Access, a.caughtUp && c.Quarantined() == ""
	if a.loaded && rules.Revision == a.revision && current == a.current {
		return
	}
	a.loaded, a.revision, a.current = true, rules.Revision, current
	var entries []*access.Entry
	for _, r := range rules.List {
		if e, err := entryOf(r); err != nil {
			a.log.Error("an access rule of the cluster cannot be read, so its clients are refused", "name", r.Name, "error", err)
		} else {
			entries = append(entries, e)
		}
	}
	a.guard.SetCluster(entries, current)
}

func (a *clusterAccess) observeUnguarded(hasRules bool) {
	if hasRules == a.unguarded.Load() {
		return
	}
	a.unguarded.Store(hasRules)
	if hasRules {
		a.log.Error("refusing new clients", "reason", unguardedText)
	}
}

func storedRule(e *access.Entry) state.AccessRule {
	rule := state.AccessRule{Certificate: e.Kind == access.Certificate, Name: e.Name, Grants: strings.Join(e.GrantTexts(), " ")}
	if !rule.Certificate {
		rule.Hash = string(e.Hash[:])
	}
	if !e.Expires.IsZero() {
		rule.Expires = e.Expires.Unix()
	}
	return rule
}

// entryOf is the inverse of storedRule.
func entryOf(r state.AccessRule) (*access.Entry, error) {
	e := &access.Entry{Kind: access.Token, Name: r.Name}
	if copy(e.Hash[:], r.Hash); r.Certificate {
		e.Kind = access.Certificate
	}
	if r.Expires != 0 {
		e.Expires = time.Unix(r.Expires, 0).UTC()
	}
	for text := range strings.FieldsSeq(r.Grants) {
		grant, err := access.ParseGrant(text)
		if err != nil {
			return nil, err
		}
		e.Grants = append(e.Grants, grant)
	}
	return e, nil
}

// catchUpOnAccess lets the cluster's rules take effect once this node has all changes that were
// made while it was down. Until then, it could accept a revoked token.
func (s *engine) catchUpOnAccess(a *clusterAccess) {
	if a.guard == nil {
		return
	}
	select {
	case <-s.ready:
	case <-s.ended:
		return
	}
	for {
		if _, err := s.submit(context.Background(), step.Request{Kind: step.ReqBarrier}); err == nil {
			s.mail.Put(message{call: func(*core.Core, step.Time, *step.Effects) { a.caughtUp = true }})
			return
		}
		select {
		case <-time.After(catchUpRetry):
		case <-s.ended:
			return
		}
	}
}
