package server

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"pestle/broker/internal/access"
	"pestle/broker/step"
	"pestle/internal/brokerapi"
)

// statsTimeout is how long /ping, /healthz and /metrics wait for the event loop to provide
// statistics.
const statsTimeout = 2 * time.Second

// healthy is the value of step.Stats.Health on a healthy node.
const healthy = brokerapi.HealthOK

// plainError is an error response in plain text, as used by /ping and /healthz.
type plainError struct {
	status int
	text   string
}

// fetchStats returns the core's statistics, or the reason why they are unavailable.
func (s *httpAPI) fetchStats(ctx context.Context) (st *step.Stats, trouble string) {
	return s.askStats(ctx, step.Request{Kind: step.ReqStats})
}

// fetchHealth is like fetchStats, but omits the topics and clients, so that a health check
// costs the same under any load.
func (s *httpAPI) fetchHealth(ctx context.Context) (st *step.Stats, trouble string) {
	return s.askStats(ctx, step.Request{Kind: step.ReqStats, Brief: true})
}

func (s *httpAPI) askStats(ctx context.Context, request step.Request) (st *step.Stats, trouble string) {
	ctx, cancel := context.WithTimeout(ctx, statsTimeout)
	defer cancel()
	reply, err := s.ask(ctx, request)
	var known *httpError
	switch {
	case errors.As(err, &known) && known.Detail != "":
		return nil, known.Detail
	case err != nil:
		return nil, err.Error()
	}
	return reply.Stats, ""
}

// ping handles GET /ping, NSQ's health check for this node.
func (s *httpAPI) ping(r *http.Request) (any, error) {
	st, trouble := s.fetchHealth(r.Context())
	if trouble == "" {
		trouble = st.Health
	}
	if trouble != healthy {
		return plainError{http.StatusInternalServerError, "NOK - " + trouble}, nil
	}
	return "OK", nil
}

// healthz handles GET /healthz, which succeeds if publishes to every topic can be
// acknowledged.
func (s *httpAPI) healthz(r *http.Request) (any, error) {
	st, trouble := s.fetchHealth(r.Context())
	if trouble == "" {
		trouble = strings.Join(describeCluster(st).Troubles(), "\n")
	}
	if trouble == "" {
		trouble = st.Lag
	}
	if trouble == "" && s.cfg.Access.Broken() {
		trouble = access.ErrBrokenList.Error()
	}
	if trouble == "" && s.engine.unguarded.Load() {
		trouble = unguardedText
	}
	if trouble != "" {
		return plainError{http.StatusServiceUnavailable, trouble + "\n"}, nil
	}
	return "OK\n", nil
}
