package history_test

import (
	"fmt"
	"log"

	"pestle/history"
)

// A client of your own writes one line for each event, and `pestle check` reads them.
func ExampleAppendLine() {
	line := history.AppendLine(nil, history.Event{
		Seq: 1, T: 1000, Src: "producer-1", Ev: history.Attempt, ID: "producer-1-1", Topic: "orders", Try: 1,
	})
	fmt.Printf("%s", line)
	// Output: {"seq":1,"t":1000,"src":"producer-1","ev":"attempt","id":"producer-1-1","try":1,"topic":"orders"}
}

func ExampleParseLine() {
	event, err := history.ParseLine([]byte(`{"seq":2,"t":2000,"src":"producer-1","ev":"ack","id":"producer-1-1","try":1,"topic":"orders"}`))
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(event.Ev, event.ID)
	// Output: ack producer-1-1
}
