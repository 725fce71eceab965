package checker_test

import (
	"fmt"
	"log"

	"pestle/checker"
	"pestle/history"
)

// The checker detects a message that was delivered but never sent.
func ExampleChecker() {
	c := checker.New(checker.Config{
		Producers: []string{"producer-1"},
		Streams:   []checker.Stream{{Topic: "orders", Channel: "billing", Consumers: []string{"consumer-1"}}},
		MaxTries:  1,
	})
	for _, event := range []history.Event{
		{Seq: 1, T: 10, Src: "producer-1", Ev: history.Attempt, ID: "producer-1-1", Topic: "orders", Try: 1},
		{Seq: 2, T: 20, Src: "producer-1", Ev: history.Ack, ID: "producer-1-1", Topic: "orders", Try: 1},
		{Seq: 1, T: 30, Src: "consumer-1", Ev: history.Consume, ID: "producer-1-99", Topic: "orders", Channel: "billing", Consumer: "consumer-1", Pos: "1"},
	} {
		if err := c.Observe(&event); err != nil {
			log.Fatal(err) // the history is malformed
		}
	}
	verdict := c.Verdict()
	fmt.Println(verdict.Status)
	for _, property := range verdict.Properties {
		for _, violation := range property.Violations {
			fmt.Println(property.Slug, violation.ID)
		}
	}
	// Output:
	// fail
	// no-phantom-messages producer-1-99
}
