package adminui

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"pestle/internal/brokerapi"
)

// This file fetches the statistics of all nodes. A node with many topics may need seconds, and a frozen one
// never answers. Only its cluster can tell the two apart, so a survey keeps asking that while it waits.

// mostSurveys bounds the attempts for one view. The last one waits for every node.
const mostSurveys = 3

// errOutdated ends the calls of an attempt.
var errOutdated = errors.New("a node has fallen silent")

// survey finds the brokers and fetches their statistics. query returns the parameters of
// GET /stats for a node.
func (v *visit) survey(query func(*node) brokerapi.StatsQuery) (*fleet, error) {
	return v.surveyAnd(query, func(*visit, *fleet) {})
}

// surveyAnd is like survey, and calls fetchMore once it has the statistics. If a node falls silent
// during that call, the statistics are outdated too, and all is repeated.
func (v *visit) surveyAnd(query func(*node) brokerapi.StatsQuery, fetchMore func(*visit, *fleet)) (*fleet, error) {
	var lost []string // the node that gives the members may notice a loss later than another
	for attempt := 1; ; attempt++ {
		f, err := v.findBrokers()
		if err != nil {
			return nil, err
		}
		for _, n := range f.nodes() {
			n.member.Serving = n.member.Serving && !slices.Contains(lost, n.key)
		}
		newlyLost, isOutdated := v.fetchAll(f, query, fetchMore, attempt < mostSurveys)
		lost = append(lost, newlyLost...)
		if !isOutdated {
			return f, f.refusal()
		}
	}
}

// fetchAll sets the statistics of the nodes, and calls fetchMore. If it may give up, it does so once a
// cluster has lost a node meanwhile or fetchMore has met a silent one, and then reports that all answers are outdated.
// lost has the keys of the nodes that a cluster has lost.
func (v *visit) fetchAll(f *fleet, query func(*node) brokerapi.StatsQuery, fetchMore func(*visit, *fleet), mayGiveUp bool) (lost []string, isOutdated bool) {
	ctx, cancel := context.WithCancelCause(v.request.Context())
	attempt := &visit{Handler: v.Handler, request: v.request.WithContext(ctx), trusted: v.trusted}
	var watcher sync.WaitGroup
	if mayGiveUp {
		watcher.Go(func() {
			lost = attempt.awaitLoss(f)
			if len(lost) > 0 {
				cancel(errOutdated)
			}
		})
	}
	inParallel(f.nodes(), func(n *node) *node {
		n.stats, n.err = attempt.fetchStats(n, query(n))
		return n
	})
	sequel := *attempt
	sequel.onTimeout = func(address string) {
		isSilent := attempt.probeWithin(suspectTimeout, address).err != nil // otherwise only that call is slow
		if isSilent {
			cancel(errOutdated)
		}
	}
	fetchMore(&sequel, f)
	cancel(nil)
	watcher.Wait()
	return lost, mayGiveUp && errors.Is(context.Cause(ctx), errOutdated)
}

// awaitLoss returns the keys of the first nodes that stop serving before the visit ends.
func (v *visit) awaitLoss(f *fleet) (lost []string) {
	for len(lost) == 0 {
		select {
		case <-v.request.Context().Done():
			return nil
		case <-time.After(briefTimeout):
		}
		lost = slices.Concat(inParallel(f.clusters, v.lostNodes)...)
	}
	return lost
}

// lostNodes returns the keys of the members that served when the cluster was found, and of which any node says
// that they no longer do.
func (v *visit) lostNodes(c *cluster) []string {
	lostTo := func(witness *node) (keys []string) {
		var status brokerapi.ClusterStatus
		isAsked := len(c.nodes) > 1 && witness.located && witness.member.Serving
		if !isAsked || v.getWithin(briefTimeout, witness.address, "/cluster", nil, &status) != nil {
			return nil
		}
		for _, m := range status.Members {
			n := c.node(m.ID)
			if n != nil && n.member.Serving && !m.Serving {
				keys = append(keys, n.key)
			}
		}
		return keys
	}
	return slices.Concat(inParallel(c.nodes, lostTo)...)
}

// refusal returns the error of a survey. Only the answer of the node that serves the UI is sure to be meant
// for this visitor.
func (f *fleet) refusal() error {
	for _, c := range f.clusters {
		if n := c.entry; n.err != nil && (n.address == local || len(f.clusters) == 1 && denied(n.err)) {
			return n.err
		}
	}
	return nil
}

// timeoutFor returns how long to wait for a node. It is short if the node's cluster does not hear from it.
func (v *visit) timeoutFor(n *node) time.Duration {
	if n.member.ID != 0 && !n.member.Serving && !n.answered {
		return min(v.cfg.Timeout, briefTimeout)
	}
	return v.cfg.Timeout
}

func (v *visit) fetchStats(n *node, query brokerapi.StatsQuery) (*brokerapi.Stats, error) {
	if !n.located && n.member.HTTPAddress != "" {
		return nil, fmt.Errorf("it does not answer at %s, which another cluster advertises too; give pestle admin an address of this node", n.member.HTTPAddress)
	}
	if !n.located {
		return nil, errors.New("it has not announced its HTTP address")
	}
	stats := &brokerapi.Stats{}
	if err := v.getWithin(v.timeoutFor(n), n.address, "/stats", query.Values(), stats); err != nil {
		return nil, err
	}
	if stats.Node != n.member.ID {
		return nil, fmt.Errorf("another broker answers at %s; correct the node's --broadcast-address", n.address)
	}
	return stats, nil
}
