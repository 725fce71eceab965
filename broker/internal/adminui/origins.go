package adminui

import (
	"net/url"
	"slices"
	"strconv"
	"time"

	"pestle/broker/internal/access"
	"pestle/internal/brokerapi"
)

// Nothing but the messages says whose dead letters a topic holds. The UI therefore reads the oldest messages
// of each dead-letter topic, and of each other backlog without a consumer, which a former policy may have named.

const (
	sampleSize     = 50 // messages that are read from a partition of a dead-letter topic
	maxSamples     = 16 // topics that are read for one view
	maxSampledPart = 8  // partitions that are read for one topic

	// The sample of a larger backlog than that is used for this long after the backlog has changed.
	sampleLifetime = time.Minute
	// maxRemembered bounds the samples that are kept.
	maxRemembered = 100_000
)

// sampled identifies a topic among all clusters.
type sampled struct{ cluster, topic string }

// sample holds the dead letters that were found in a topic.
type sample struct {
	letters map[origin]int64
	size    int64 // the number of messages that were read
	of      contents
	taken   time.Time
}

// contents changes whenever a topic gains or loses a message, or is created again.
type contents struct {
	topicID                   uint32
	published, backlog, bytes int64
}

// addSamples reads the topics that may hold dead letters, and adds the channels that it finds there.
func (v *visit) addSamples(c *cluster, who identity, topics []brokerapi.Topic, found map[string]*deadLetterTopic) {
	budget, reader := maxSamples, who.parseGrants()
	for _, t := range topics {
		now := contents{t.ID, t.MessageCount, backlogOf(t), t.MessageBytes}
		isConsumed := slices.ContainsFunc(t.Channels, func(ch brokerapi.Channel) bool { return ch.ClientCount > 0 })
		isOrdinary := found[t.Name] == nil && isConsumed
		if now.backlog == 0 || isOrdinary || !reader.May(access.Read, t.Name, "") {
			continue
		}
		key := sampled{c.source(), t.Name}
		s, known := v.recallSample(key)
		if s.of.topicID != t.ID {
			s, known = sample{}, false
		}
		hasLetters := found[t.Name] != nil || len(s.letters) > 0
		canBeCounted := hasLetters && now.backlog <= sampleSize
		isOutdated := !known || s.of != now && (canBeCounted || time.Since(s.taken) > sampleLifetime)
		if isOutdated && budget > 0 {
			budget--
			if fresh, err := v.readSample(c.entry, t); err == nil {
				s = fresh
				s.of = now
				v.rememberSample(key, s)
			}
		}
		for from := range s.letters {
			claim(found, t.Name, from, counters{})
		}
		if d := found[t.Name]; d != nil {
			d.sample, d.isWhole = s, s.of == now && s.size == now.backlog
		}
	}
}

// readSample counts the channels that the oldest messages of a topic name in their headers.
func (v *visit) readSample(n *node, t brokerapi.Topic) (sample, error) {
	s := sample{letters: map[origin]int64{}, taken: time.Now()}
	for partition := range min(max(t.PartitionCount, 1), maxSampledPart) {
		origins, err := v.readOrigins(n, t.Name, partition, 1)
		if err == nil && slices.Contains(origins, origin{}) { // one message is enough to rule out an ordinary topic
			return s, nil
		}
		if err == nil && len(origins) > 0 {
			origins, err = v.readOrigins(n, t.Name, partition, sampleSize)
		}
		if err != nil {
			return sample{}, err
		}
		for _, from := range origins {
			s.size++
			s.letters[from]++
		}
	}
	return s, nil
}

// readOrigins returns the origin of each of the oldest messages of a partition. It is empty for an ordinary one.
func (v *visit) readOrigins(n *node, topic string, partition, count int) (origins []origin, err error) {
	var log brokerapi.Log
	query := url.Values{"topic": {topic}, "partition": {strconv.Itoa(partition)}, "count": {strconv.Itoa(count)}}
	err = v.get(n.address, "/log", query, &log)
	for _, m := range log.Messages {
		origins = append(origins, origin{m.Headers["dead-letter-topic"], m.Headers["dead-letter-channel"]})
	}
	return origins, err
}

func (h *Handler) recallSample(key sampled) (s sample, known bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	s, known = h.samples[key]
	return s, known
}

func (h *Handler) rememberSample(key sampled, s sample) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.samples) >= maxRemembered {
		clear(h.samples)
	}
	h.samples[key] = s
}
