// Package deadletter is the search for dead letters that the adapters share. An adapter lists its
// topics and reads one. The package never decides whether a message excuses a missing effect.
//
//	search := deadletter.Search{Place: "the topic %.120q of Kafka", IDsIn: idsIn}
//	found, err := search.In(topics, func(topic string) ([]string, error) { … })
package deadletter

import (
	"errors"
	"fmt"

	"pestle/internal/failed"
	"pestle/systems"
)

// MostMessages limits the messages that an adapter needs to read of one place.
const MostMessages = 2_000

// Search looks for inputs in the places that are named like dead-letter queues.
type Search struct {
	Place string // the format of Location.Where, with a verb for the name
	IDsIn func([]byte) []string
}

// In searches the named places, and goes on after an error. read returns the messages of a place that
// no consumer attends to, and leaves them there.
func (s Search) In(names []string, read func(name string) ([]string, error)) (found []systems.Location, err error) {
	for _, name := range names {
		if !failed.IsPlace(name) {
			continue
		}
		bodies, readErr := read(name)
		err = errors.Join(err, readErr)
		for _, body := range bodies {
			for _, id := range s.IDsIn([]byte(body)) {
				found = append(found, systems.Location{Input: id, Where: fmt.Sprintf(s.Place, name), Failed: true, Name: name, Record: body})
			}
		}
	}
	return found, err
}
