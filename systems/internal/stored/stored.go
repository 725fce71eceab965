// Package stored identifies the messages that an adapter reads back from a system.
//
//	each(stored.ID(topic, body), position)
package stored

import (
	"pestle/systems"
	"pestle/workload"
)

// ID returns the ID of a stored message. A damaged message gets an ID that no producer uses, even if
// its own is still readable, so that it does not count as kept.
func ID(topic string, body []byte) string {
	m, _, err := workload.Decode(topic, "", body)
	if err != nil {
		return workload.ID{}.String()
	}
	return m.ID.String()
}

// Message describes a message on a replica. It keeps the body only if that is not an intact
// message of the workload.
func Message(topic string, body []byte, position string) systems.StoredMessage {
	m, _, err := workload.Decode(topic, "", body)
	if err != nil {
		return systems.StoredMessage{Body: string(body), Position: position}
	}
	return systems.StoredMessage{ID: m.ID.String(), Position: position}
}
