package rabbitmq

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/rabbitmq/amqp091-go"

	"pestle/systems"
)

// ViewCluster implements systems.ClusterViewer.
func (s *System) ViewCluster(ctx context.Context, n systems.Node) string {
	if !s.ServesHTTP() {
		return s.viewByAMQP(ctx, n)
	}
	var members []struct {
		Name    string `json:"name"`
		Running bool   `json:"running"`
	}
	err := getAPI(ctx, n, "/api/nodes", &members)
	if errors.Is(err, systems.ErrRefused) { // only a monitoring user sees the nodes
		return s.viewByAMQP(ctx, n)
	}
	if err != nil || len(members) == 0 {
		return ""
	}
	var names []string
	for _, m := range members {
		if !m.Running {
			m.Name += " (down)"
		}
		names = append(names, m.Name)
	}
	slices.Sort(names)
	return "has the members " + strings.Join(names, ", ")
}

// viewByAMQP asks a node for an exclusive queue of the first node, which goes with its connection.
func (s *System) viewByAMQP(ctx context.Context, n systems.Node) (view string) {
	if s.cluster == nil || s.Kind == "rabbitmq-stream" {
		return ""
	}
	first := s.cluster.Site().Nodes[0]
	_ = s.withChannel(ctx, first, func(c *amqp091.Channel) error { // after an error, the view is unknown
		queue, err := c.QueueDeclare("", false, true, true, false, nil)
		if err != nil {
			return err
		}
		err = s.withChannel(ctx, n, func(c *amqp091.Channel) error {
			_, err := c.QueueDeclarePassive(queue.Name, false, true, true, false, nil)
			return err
		})
		if hasCode(err, amqp091.ResourceLocked) {
			view = "has the queues of " + first.TCP
		} else if hasCode(err, amqp091.NotFound) {
			view = "lacks the queues of " + first.TCP
		}
		return nil
	})
	return view
}
