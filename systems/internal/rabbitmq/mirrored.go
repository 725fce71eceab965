package rabbitmq

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"pestle/systems"
)

// This file handles mirrored classic queues, which RabbitMQ 4.0 removed.

func (s *System) mirrored() bool { return s.Settings["queues"] == "mirrored" }

// mirrorPolicy mirrors every queue on every node, and never promotes a mirror that lacks
// messages.
const mirrorPolicy = `{"ha-mode":"all","ha-sync-mode":"automatic","ha-promote-on-failure":"when-synced"}`

// mirrorQueues sets the policy that makes classic queues mirrored.
func (s *System) mirrorQueues(ctx context.Context, n systems.Node) error {
	switch version := s.Version(ctx, n); {
	case len(s.Running) > 0: // the policy of an existing cluster is its owner's choice
		return nil
	case !strings.HasPrefix(version, "unknown") && !systems.Before(version, "4.0"):
		return fmt.Errorf("%w: RabbitMQ %s has no mirrored queues; use a release before 4.0, or quorum queues", systems.ErrRefused, version)
	}
	return s.change(ctx, n, succeeds(`rabbit_policy:parse_set(<<"/">>, <<"mirrored">>, <<".*">>, `+erlangBinary(mirrorPolicy)+`, "0", <<"queues">>, <<"guest">>)`))
}

// unsynchronised returns the members that have no complete copy of one of the queues.
func (s *System) unsynchronised(ctx context.Context, members []systems.Node, queues []string) (list []systems.Lag, err error) {
	if len(s.Running) > 0 {
		return nil, nil
	}
	for _, queue := range queues {
		var complete []string
		if err := s.query(ctx, members, "Q = "+lookUp(queue)+", [node(P) || P <- [amqqueue:get_pid(Q) | amqqueue:get_sync_slave_pids(Q)]]", &complete); err != nil {
			return nil, fmt.Errorf("read the mirrors of queue %s: %w", queue, err)
		}
		for _, n := range members {
			if !slices.Contains(complete, nameOf(n)) {
				list = append(list, systems.Lag{Node: n.Name, Detail: "it has no synchronised mirror of queue " + queue})
			}
		}
	}
	return list, nil
}
