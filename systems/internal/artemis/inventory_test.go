package artemis

import "testing"

func TestMissingQueue(t *testing.T) {
	for name, c := range map[string]struct {
		queues           []queue
		missing, unknown bool
	}{
		"the original":               {queues: []queue{{Name: "orders.shared", AutoCreated: "false"}}},
		"created again":              {queues: []queue{{Name: "orders.shared", AutoCreated: "true"}}, missing: true},
		"created again, as a bool":   {queues: []queue{{Name: "orders.shared", AutoCreated: true}}, missing: true},
		"not listed":                 {queues: []queue{{Name: "DLQ"}}, missing: true},
		"beyond the end of the list": {queues: make([]queue, maxQueues), unknown: true},
	} {
		if evidence, err := missingQueue(c.queues, "orders.shared"); (evidence != "") != c.missing || (err != nil) != c.unknown {
			t.Errorf("%s: evidence %q, error %v", name, evidence, err)
		}
	}
}
