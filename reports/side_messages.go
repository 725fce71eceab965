package reports

import (
	"strconv"
	"strings"

	"pestle/history"
	"pestle/history/queue"
)

// The messages of side topics have no events of their own. The checker names them m1, m2 and so on,
// after the numbers in the generator's records, and pestle replay --message cannot trace them.

// isSideMessage reports whether an ID in a violation names a message of a side topic. An imported
// history may use such IDs for any message.
func isSideMessage(id string) bool {
	digits, marked := strings.CutPrefix(id, "m")
	_, err := strconv.Atoi(digits)
	return marked && err == nil
}

// messageOf returns the ID of the message that an event is about, or "".
func messageOf(e *history.Event) string {
	if queue.IsRecord(e.What) {
		for field := range strings.FieldsSeq(e.Text) {
			if number, ok := strings.CutPrefix(field, "message="); ok {
				return "m" + number
			}
		}
	}
	return e.ID
}
