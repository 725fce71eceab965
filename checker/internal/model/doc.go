// Package model is the reference model of Pestle's broker: what the manual lets a client observe.
// Its input is the records of package history/queue. It shares no code with the broker, and treats
// every counter in a response as a claim to check.
//
//	var h model.History
//	err := h.Add(at, record) // for each record, in order
//	report := h.Judge(environment, model.Evidence{})
//
// A client never knows the instant at which something took effect, so the model works with spans
// of time. A request takes effect between its sending and its result, or until the brokers have
// settled if its outcome is unknown. From these spans it derives, in this order:
//
//   - the values that each setting may have had at each time (register.go, topic.go);
//   - each stored copy of a message, and where it came from (copies.go);
//   - each delivery of a copy on a channel, and how it ended (leases.go);
//   - when the channel must have held the copy, and when it may have (stays.go, seeks.go, limits.go).
//
// The files named check_*.go compare what the clients saw with those bounds. Something is required
// only if every possible execution has it, and is a violation only if none has it. A fault widens
// the spans that it touches (incidents.go, timing.go), and switches no rule off.
//
// The model judges the records of a round together, because later records often say what an earlier
// request did. Rounds share no topic, so a long run needs one History at a time.
package model
