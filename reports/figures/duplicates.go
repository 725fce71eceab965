package figures

import (
	"pestle/history"
	"pestle/workload"
)

// duplicates counts the messages that a channel has finished more than once. A delivery that follows
// a requeue or a consumer's crash repeats no finished work, so it is no duplicate.
type duplicates struct {
	finished map[reading]*workload.Ranges
	settled  map[int]*workload.Ranges // by producer, the messages that are counted, or were sent twice on purpose
	count    int64
}

// reading is one producer's messages on one channel.
type reading struct {
	topic, channel string
	producer       int
}

func newDuplicates() duplicates {
	return duplicates{finished: map[reading]*workload.Ranges{}, settled: map[int]*workload.Ranges{}}
}

// add puts a message's number into a set, and reports whether it is new there.
func add[K comparable](sets map[K]*workload.Ranges, key K, counter uint64) bool {
	set := sets[key]
	if set == nil {
		set = &workload.Ranges{}
		sets[key] = set
	}
	return set.Add(counter)
}

func (d *duplicates) finish(e *history.Event) {
	id, err := workload.ParseID(e.ID)
	if err != nil {
		return
	}
	isFirst := add(d.finished, reading{e.Topic, e.Channel, id.Producer}, id.Counter)
	if isFirst {
		return
	}
	isNew := add(d.settled, id.Producer, id.Counter)
	if isNew {
		d.count++
	}
}

func (d *duplicates) ignore(message string) {
	if id, err := workload.ParseID(message); err == nil {
		add(d.settled, id.Producer, id.Counter)
	}
}
