package checker

import "testing"

// Consumer s1 gets the message from broker-3 and from broker-1. Then s2 gets it from broker-1, and never answers.
func TestAnEarlierRecipientsFinishCountsOnlyAtAnotherBroker(t *testing.T) {
	const handedOver script = `
		0   h  phase boot
		1   s1 connected target=broker-1
		1   s1 connected target=broker-3
		1   s2 connected target=broker-1
		100 p1 attempt 1
		101 p1 ack 1
		110 s1 consume p1-1 @1 attempts=1 target=broker-3
		111 s1 forgot p1-1 @1
		200 s1 consume p1-1 @1 attempts=2 target=broker-1
		300 s2 consume p1-1 @1 attempts=3 target=broker-1
		301 s2 forgot p1-1 @1`
	for broker, counts := range map[string]bool{"broker-3": true, "broker-1": false} {
		cfg := testConfig()
		cfg.Streams = cfg.Streams[1:]
		c := New(cfg)
		for _, e := range handedOver.edit(t, "+ 400 s1 finish p1-1 @1 target="+broker).events(t) {
			if err := c.Observe(&e); err != nil {
				t.Fatal(err)
			}
		}
		producer, counter := c.run.sender("producer-1-1")
		if finished := producer.open[counter].arrivals[0].finished; finished != counts {
			t.Errorf("a finish at %s: the message counts as finished: %t, want %t", broker, finished, counts)
		}
	}
}
