package artemis

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"pestle/systems"
)

var _ systems.Inventory = System{}

// queue is a row of the broker's list of queues.
type queue struct {
	Name        string      `json:"name"`
	Address     string      `json:"address"`
	Consumers   json.Number `json:"consumerCount"`
	Left        json.Number `json:"messageCount"` // messages in the queue, including those in flight
	AutoCreated any         `json:"autoCreated"`  // a boolean or a string, depending on the release
}

// maxQueues is how many queues listQueues returns at most.
const maxQueues = 1000

func listQueues(ctx context.Context, n systems.Node) ([]queue, error) {
	var answer string
	if err := manage(ctx, n, "listQueues", &answer, "", 1, maxQueues); err != nil {
		return nil, err
	}
	var list struct {
		Data []queue `json:"data"`
	}
	err := json.Unmarshal([]byte(answer), &list)
	return list.Data, err
}

// Missing implements systems.Inventory.
func (System) Missing(ctx context.Context, n systems.Node, topic, channel string) (evidence string, err error) {
	if channel != "" {
		queues, err := listQueues(ctx, n)
		if err != nil {
			return "", err
		}
		return missingQueue(queues, queueOf(topic, channel))
	}
	var addresses []string
	if err := manage(ctx, n, "getAddressNames", &addresses); err != nil || slices.Contains(addresses, topic) {
		return "", err
	}
	return "the address does not exist", nil
}

// missingQueue looks for the queue that Create made. Artemis creates a missing queue for a
// consumer that names it, and marks it as auto-created.
func missingQueue(queues []queue, name string) (evidence string, err error) {
	switch i := slices.IndexFunc(queues, func(q queue) bool { return q.Name == name }); {
	case i < 0 && len(queues) >= maxQueues:
		return "", fmt.Errorf("%s is not among the first %d queues", name, maxQueues)
	case i < 0:
		return "the queue " + name + " does not exist", nil
	case fmt.Sprint(queues[i].AutoCreated) == "true":
		return "the queue " + name + " was lost and then created again by a consumer", nil
	}
	return "", nil
}

// LossKeywords implements systems.Inventory.
func (System) LossKeywords() []string {
	return []string{"auto removing", "auto-deleting", "which does not exist", "corrupted"}
}
