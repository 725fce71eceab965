package artemis

import (
	"context"
	"encoding/json"
	"strings"

	"pestle/systems"
)

// LogPatterns implements systems.LogClassifier.
func (System) LogPatterns() systems.LogPatterns {
	return systems.LogPatterns{
		Serious:  []string{`critical IO error`, `critical analyzer`, `which does not exist`, `cannot find (message|record)`, `duplicate record`, `journal.*(damaged|invalid)`},
		Expected: []string{`client connection failed`, `cleared up resources`, `connection failure`, `did not receive data from`},
	}
}

// Inspect implements systems.Inspector.
func (System) Inspect(ctx context.Context, n systems.Node, of systems.Inspection) (v systems.View, err error) {
	var answer string
	if err := manage(ctx, n, "listQueues", &answer, "", 1, maxQueues); err != nil {
		return v, err
	}
	var list struct{ Data []map[string]any }
	decoder := json.NewDecoder(strings.NewReader(answer))
	decoder.UseNumber()
	if err := decoder.Decode(&list); err != nil {
		return v, err
	}
	for _, q := range list.Data {
		if name, _ := q["name"].(string); of.All || strings.HasPrefix(name, queueOf(of.Topic, "")) {
			v.Keep("listQueues "+name, q)
			v.Addf("queue %s: messages %v, delivering %v, scheduled %v, consumers %v, paused %v", name, q["messageCount"], q["deliveringCount"], q["scheduledCount"], q["consumerCount"], q["paused"])
		}
	}
	if len(v.Summary) == 0 {
		v.Addf("topic %s has no queues", of.Topic)
	}
	return v, nil
}
