package server

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"pestle/broker/core"
	"pestle/broker/internal/access"
	"pestle/broker/internal/stopcheck"
	"pestle/broker/step"
	"pestle/internal/brokerapi"
)

// This file answers a supervisor's three questions: whether the process is alive, whether clients
// should be sent to it, and whether it may be stopped.

// isProbe reports whether a path is for a supervisor, which has neither a token nor a certificate.
func isProbe(path string) bool {
	return slices.Contains([]string{"/healthz", "/livez", "/readyz", "/can-stop"}, path)
}

// livez handles GET /livez, which fails only if the event loop does not respond. A restart helps
// with nothing else, such as a long recovery or a lost majority.
func (s *httpAPI) livez(r *http.Request) (any, error) {
	ctx, cancel := context.WithTimeout(r.Context(), statsTimeout)
	defer cancel()
	if _, err := inspect(ctx, s.engine, (*core.Core).Ready); err != nil && ctx.Err() != nil {
		return plainError{http.StatusServiceUnavailable, fmt.Sprintf("the event loop has not responded for %v\n", statsTimeout)}, nil
	}
	return "OK\n", nil
}

// readyz handles GET /readyz, which succeeds if the node serves clients and has caught up with
// every group once since its start.
func (s *httpAPI) readyz(r *http.Request) (any, error) {
	ctx, cancel := context.WithTimeout(r.Context(), statsTimeout)
	defer cancel()
	trouble, err := inspect(ctx, s.engine, (*core.Core).Unready)
	switch {
	case err != nil:
		trouble = withDetail(err).Error()
	case trouble != "":
	case !s.caughtUp.Load():
		trouble = "this node has not caught up with its cluster since it started"
	case s.cfg.Access.Broken():
		trouble = access.ErrBrokenList.Error()
	case s.engine.unguarded.Load():
		trouble = unguardedText
	default:
		return "OK\n", nil
	}
	return plainError{http.StatusServiceUnavailable, trouble + "\n"}, nil
}

const (
	// standingInterval is the pause between two checks whether a starting node has caught up.
	standingInterval = 50 * time.Millisecond
	// fullDiskInterval replaces it after a barrier has failed while a disk is full, because barriers
	// use the space that is reserved for finishing messages.
	fullDiskInterval = 30 * time.Second
)

// awaitCatchUp sets s.caughtUp once the node has had, in each group, everything that the group had
// committed. A follower cannot see that in its leader's heartbeats, so it commits a barrier.
func (s *httpAPI) awaitCatchUp() {
	select {
	case <-s.engine.ready:
	case <-s.engine.ended:
		return
	}
	ctx := context.Background() // both calls return when the event loop ends
	for group := uint32(0); ; {
		st, err := inspect(ctx, s.engine, func(c *core.Core) core.Standing { return c.Standing(group) })
		if err != nil {
			return
		}
		current, pause := st.Leads, standingInterval
		if st.Follows && !current {
			_, err := s.engine.submit(ctx, step.Request{Kind: step.ReqBarrier, Range: step.Range{Group: group}})
			if current = err == nil; st.DiskFull {
				pause = fullDiskInterval
			}
		}
		if current {
			if group++; group == st.Groups {
				s.caughtUp.Store(true)
				return
			}
			continue
		}
		select {
		case <-s.engine.ended:
			return
		case <-time.After(pause):
		}
	}
}

// canStop handles GET /can-stop?node=, which succeeds if every group keeps a working majority
// without the node. The default is this node.
func (s *httpAPI) canStop(r *http.Request) (any, error) {
	values, err := parameters(r)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), 3*statsTimeout)
	defer cancel()
	var check stopcheck.Check
	if values.Has("node") {
		if check.Node, err = nodeOf(values, "node"); err != nil {
			return nil, err
		}
	}
	type start struct {
		node, tick  uint64
		known, idle bool
	}
	asked := check.Node
	at, err := inspect(ctx, s.engine, func(c *core.Core) start {
		if asked != 0 && asked != c.Config.Node {
			return start{asked, c.Ticks, c.Meta.Member(asked) != nil, false}
		}
		return start{c.Config.Node, c.Ticks, true, c.Quarantined() != "" || c.Meta.Groups == 0}
	})
	switch {
	case err != nil:
		return nil, err
	case !at.known:
		return nil, &httpError{http.StatusNotFound, "UNKNOWN_NODE", fmt.Sprintf("node %d is not a member of this node's cluster", asked)}
	case at.idle: // the node takes part in no group
		return "OK\n", nil
	}
	check.Node = at.node
	err = check.Await(ctx, func() ([]step.Progress, error) { return s.survey(ctx, at.tick) })
	if refused, ok := errors.AsType[*brokerapi.Error](err); ok {
		err = (*httpError)(refused)
	}
	return "OK\n", err
}

// survey returns the progress that the members have reported since the given tick.
func (s *httpAPI) survey(ctx context.Context, after uint64) ([]step.Progress, error) {
	return inspect(ctx, s.engine, func(c *core.Core) []step.Progress { return c.Survey(after) })
}
