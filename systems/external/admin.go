package external

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"pestle/history"
	"pestle/systems"
	"pestle/workload"
)

// Admin is a client program in the admin role. It answers the harness's questions about a
// system that Pestle has no adapter for.
type Admin struct{ *Pipe }

// StartAdmin starts a program in the admin role, in a process group of its own. Only
// System, Topic and Settings of the options are used.
func StartAdmin(ctx context.Context, program Program, o Options, nodes []systems.Node) (Admin, error) {
	program.OwnGroup = true
	hello := &Hello{Role: RoleAdmin, Name: RoleAdmin, System: o.System, Brokers: NodesOf(nodes), Settings: o.Settings}
	pipe, err := Start(ctx, program, Request{Hello: hello, Topic: o.Topic}, nil)
	return Admin{pipe}, err
}

// Readiness is the answer to ready.
type Readiness struct {
	Ready   bool
	Apart   string // why the node responds but takes no part in its cluster; "" if it does
	Version string // the node's version; "" if the program does not give it
}

// Ready asks whether a node has finished starting.
func (a Admin) Ready(ctx context.Context, n systems.Node) (Readiness, error) {
	answer, err := a.Call(ctx, Request{Op: OpReady, Node: new(NodeOf(n))})
	if err != nil {
		return Readiness{}, err
	}
	return Readiness{*answer.Ready, excerpt([]byte(answer.Apart)), excerpt([]byte(answer.Version))}, nil
}

// Create creates a topic or, if channel is not "", a channel of the topic. The error wraps
// systems.ErrRefused if the program says that retrying cannot help.
func (a Admin) Create(ctx context.Context, n systems.Node, topic, channel string) error {
	return a.CreateFor(ctx, n, topic, channel, nil)
}

// CreateFor is like Create, and also names the consumers that will read the channel.
func (a Admin) CreateFor(ctx context.Context, n systems.Node, topic, channel string, consumers []string) error {
	_, err := a.Call(ctx, Request{Op: OpCreate, Node: new(NodeOf(n)), Topic: topic, Channel: &channel, Consumers: consumers})
	if answer, ok := errors.AsType[*CallError](err); ok && answer.Refused {
		return fmt.Errorf("%w: %w", systems.ErrRefused, err)
	}
	return err
}

// Survey asks for the topic's leader and for the number of unfinished messages in each
// channel.
func (a Admin) Survey(ctx context.Context, nodes []systems.Node, topic string) (history.Survey, error) {
	answer, err := a.Call(ctx, Request{Op: OpSurvey, Nodes: NodesOf(nodes), Topic: topic})
	if err != nil {
		return history.Survey{}, err
	}
	for _, name := range append([]string{answer.Leader}, answer.Behind...) {
		known := slices.Contains(a.brokers, name) || slices.ContainsFunc(nodes, func(n systems.Node) bool { return n.Name == name })
		if name != "" && !known {
			return history.Survey{}, a.Fail(answer, fmt.Sprintf(`its answer to survey names the node %.40q; use the "name" of a node in the request`, name))
		}
	}
	return history.Survey{Leader: answer.Leader, Metadata: answer.Leader, Left: answer.Left, Behind: answer.Behind}, nil
}

// Kept implements systems.Keeper. Call it only if the program can do OpKept.
func (a Admin) Kept(ctx context.Context, nodes []systems.Node, topic string, each func(id, position string)) error {
	for from := ""; ; {
		answer, err := a.Call(ctx, Request{Op: OpKept, Nodes: NodesOf(nodes), Topic: topic, From: &from})
		if err != nil {
			return err
		}
		for i, body := range answer.Bodies {
			m, _, err := workload.Decode(topic, "", body)
			if err != nil {
				continue // a damaged message does not count as kept
			}
			position := ""
			if answer.Positions != nil {
				position = answer.Positions[i]
			}
			each(m.ID.String(), position)
		}
		if answer.Next == "" {
			return nil
		}
		if answer.Next == from {
			return a.Fail(answer, `"next" in its answer to kept equals "from"; leave "next" out at the end of the topic`)
		}
		from = answer.Next
	}
}
