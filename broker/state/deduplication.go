package state

import (
	"fmt"
	"math"

	"pestle/broker/internal/guard"
	"pestle/broker/internal/keyvalue"
)

// Deduplication says for how long a topic remembers its idempotency keys. A topic that has one
// takes no part in MaxProducers, so no other topic affects it. With the zero value, keys are
// limited only by MinKeyAge and MaxProducers.
type Deduplication struct {
	Window     int64 // time from the publish that stored a key until the key is forgotten, in ns
	MaxKeys    int64 // number of keys that the topic's partitions remember together
	Partitions int64 // divisor of MaxKeys that gives one partition's share; see grownTo
}

// DeduplicationSetting is the name of the Setting of a topic whose value is an encoded
// Deduplication. It needs feature level 3.
const DeduplicationSetting = "deduplication"

// MaxDeduplicationKeys is the upper limit of Deduplication.MaxKeys. Every checkpoint holds the keys.
const MaxDeduplicationKeys = 1_000_000

func (x *Deduplication) fields() []keyvalue.Tagged {
	return []keyvalue.Tagged{{Tag: 1, Value: &x.Window}, {Tag: 2, Value: &x.MaxKeys}, {Tag: 3, Value: &x.Partitions}}
}

// Encode returns the value of the DeduplicationSetting.
func (x Deduplication) Encode() []byte { return keyvalue.EncodeTagged(x.fields()) }

// DeduplicationOf decodes a value of the DeduplicationSetting that comes from Settings, which
// holds no unreadable ones. It panics for any other.
func DeduplicationOf(value []byte) Deduplication { return keyvalue.Must(decodeDeduplication(value)) }

func decodeDeduplication(value []byte) (x Deduplication, err error) {
	if len(value) == 0 {
		return x, nil
	}
	if err = keyvalue.DecodeTagged(value, x.fields()); err == nil && (x.Window < 1 || x.MaxKeys < 1 || x.MaxKeys > MaxDeduplicationKeys || x.Partitions < 1 || x.Partitions > MaxTopicPartitions) {
		err = fmt.Errorf("a window of %d ns with %d keys in %d partitions is out of range", x.Window, x.MaxKeys, x.Partitions)
	}
	return x, err
}

// share returns the number of keys that one partition remembers.
func (x Deduplication) share() int { return int((x.MaxKeys + x.Partitions - 1) / x.Partitions) }

// grownTo returns the setting for a topic that grows to the given number of partitions. A smaller
// share would make the old partitions forget keys within their window, so it falls only as far as
// MaxDeduplicationKeys requires.
func (x Deduplication) grownTo(width int) Deduplication {
	x.Partitions = max(x.Partitions, (x.MaxKeys*int64(width)+MaxDeduplicationKeys-1)/MaxDeduplicationKeys)
	return x
}

// hasWindow reports whether the partition's topic has a Deduplication.
func (p *Partition) hasWindow() bool { return p.deduplication.Window != 0 }

// setDeduplication changes the limits of a partition's keys, and enforces them.
func (p *Partition) setDeduplication(x Deduplication) {
	if p.deduplication = x; p.hasWindow() {
		p.keys.keepNewest(p.keyLimit())
	}
}

// expireKeys forgets the keys whose window has ended by the given log time.
func (p *Partition) expireKeys(now int64) {
	if p.hasWindow() {
		p.keys.forget(p.keys.count, now-p.deduplication.Window)
	}
}

// Remembers reports whether the partition knows an idempotency key at the given log time.
func (p *Partition) Remembers(s Sequence, now int64) bool {
	x, known := p.keys.find(s.Producer)
	return known && (!p.hasWindow() || now-x.logTime < p.deduplication.Window)
}

// limitTopics enforces MaxProducers at feature levels 3 and 4. The topic that has the most keys
// in the group forgets their older half, however they are spread over its partitions.
func (g *Group) limitTopics() {
	g.work.Add(len(g.Partitions))
	total, most, keys := 0, "", map[string]int{}
	for _, p := range g.Partitions {
		if n := p.keys.count; n > 0 && !p.hasWindow() {
			total, keys[p.Topic] = total+n, keys[p.Topic]+n
			if keys[p.Topic] > keys[most] {
				most = p.Topic
			}
		}
	}
	if total <= g.maxProducers() {
		return
	}
	g.guards().Add(guard.MaxProducers)
	var logs []*keyLog
	for _, p := range g.Partitions {
		if p.Topic == most && !p.hasWindow() {
			logs = append(logs, &p.keys)
		}
	}
	g.forgetOldest(logs, keys[most]/2, math.MaxInt64)
}

// KeyWindow returns the number of idempotency keys that a partition holds, and how far back in
// time from now it is certain to know all keys, in ns. Without a Deduplication, that is the age of
// its oldest key.
func (p *Partition) KeyWindow(now int64) (keys int, window int64) {
	switch keys = p.keys.count; {
	case p.hasWindow() && keys < p.keyLimit():
		return keys, p.deduplication.Window
	case p.hasWindow():
		return keys, min(p.deduplication.Window, max(0, now-p.keys.oldest()))
	case keys == 0:
		return 0, 0
	}
	return keys, max(0, now-p.keys.oldest())
}
