package artemis

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/Azure/go-amqp"

	"pestle/systems"
	"pestle/systems/internal/deadletter"
	"pestle/systems/internal/secure"
)

// This file looks for an application's inputs among its dead letters.

// Locate implements systems.Locator. It finds only dead letters.
func (System) Locate(ctx context.Context, n systems.Node, idsIn func([]byte) []string) (found []systems.Location, err error) {
	queues, err := listQueues(ctx, n)
	if err != nil {
		return nil, err
	}
	unattended := map[string]queue{}
	for _, q := range queues {
		if q.Consumers == "0" && q.Left != "0" {
			unattended[q.Name] = q
		}
	}
	search := deadletter.Search{Place: "the queue %.120q of ActiveMQ", IDsIn: idsIn}
	return search.In(slices.Sorted(maps.Keys(unattended)), func(name string) ([]string, error) { return peek(ctx, n, unattended[name]) })
}

// peek receives the messages of a queue and releases them, which does not count as a failed delivery.
func peek(ctx context.Context, n systems.Node, q queue) (bodies []string, err error) {
	count, err := q.Left.Int64()
	if err != nil {
		return nil, err
	}
	count = min(count, deadletter.MostMessages)
	l, err := dial(ctx, deadletter.Reader, secure.Node(n))
	if err != nil {
		return nil, err
	}
	defer l.Close()
	const manualCredit = -1 // otherwise a released message would come again
	from, err := l.session.NewReceiver(ctx, q.Address+"::"+q.Name, &amqp.ReceiverOptions{Credit: manualCredit})
	if err != nil {
		return nil, err
	}
	if err := from.IssueCredit(uint32(count)); err != nil {
		return nil, err
	}
	var held []*amqp.Message
	for range count {
		m, err := from.Receive(ctx, nil)
		if err != nil {
			return bodies, err
		}
		held = append(held, m)
		text, _ := m.Value.(string) // the body of a JMS text message
		bodies = append(bodies, cmp.Or(text, string(m.GetData())))
	}
	for _, m := range held {
		err = errors.Join(err, from.ReleaseMessage(ctx, m))
	}
	return bodies, errors.Join(err, from.Close(ctx))
}
