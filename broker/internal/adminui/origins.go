package adminui

import (
	"net/url"
	"slices"
	"strconv"
	"time"

	"pestle/broker/internal/access"
	"pestle/internal/brokerapi"
)

// When a policy changes, nothing but the messages says that its former topic holds dead letters. The UI
// therefore reads the oldest messages of each backlog that has no consumer, and that no counter explains.

const (
	sampleSize     = 16 // messages that are read from a partition of a dead-letter topic
	maxSamples     = 16 // topics that are read for one view
	maxSampledPart = 8  // partitions that are read for one topic

	// A sample is used until its topic gets another message, but at least for this long.
	sampleLifetime = time.Minute
	// maxRemembered bounds the samples that are kept.
	maxRemembered = 100_000
)

// sampled identifies a topic among all clusters.
type sampled struct{ cluster, topic string }

// sample holds the channels whose dead letters were found in a topic.
type sample struct {
	origins   []origin
	published int64 // the topic's count of messages at that time
	taken     time.Time
}

// addSampledOrigins adds the channels whose dead letters are in topics that they do not account for.
func (v *visit) addSampledOrigins(c *cluster, who identity, topics []brokerapi.Topic, found map[string]*deadLetterTopic) {
	budget, reader := maxSamples, who.parseGrants()
	for _, t := range topics {
		consumed := slices.ContainsFunc(t.Channels, func(ch brokerapi.Channel) bool { return ch.ClientCount > 0 })
		if d := found[t.Name]; backlogOf(t) == 0 || d == nil && consumed || d != nil && d.sumClaims() == backlogOf(t) {
			continue
		}
		if !reader.May(access.Read, t.Name, "") {
			continue
		}
		key := sampled{c.source(), t.Name}
		s, known := v.recallSample(key)
		if outdated := !known || s.published != t.MessageCount && time.Since(s.taken) > sampleLifetime; outdated && budget > 0 {
			budget--
			if origins, err := v.readOrigins(c.entry, t); err == nil {
				s = sample{origins, t.MessageCount, time.Now()}
				v.rememberSample(key, s)
			}
		}
		for _, from := range s.origins {
			claim(found, t.Name, from, 0)
		}
	}
}

// readOrigins returns the channels that the oldest messages of a topic name in their headers.
func (v *visit) readOrigins(n *node, t brokerapi.Topic) (origins []origin, err error) {
	for partition := range min(max(t.PartitionCount, 1), maxSampledPart) {
		for _, count := range []int{1, sampleSize} { // one message is enough to rule out an ordinary topic
			var log brokerapi.Log
			query := url.Values{"topic": {t.Name}, "partition": {strconv.Itoa(partition)}, "count": {strconv.Itoa(count)}}
			if err := v.get(n.address, "/log", query, &log); err != nil {
				return nil, err
			}
			for _, m := range log.Messages {
				from := origin{m.Headers["dead-letter-topic"], m.Headers["dead-letter-channel"]}
				if from.topic == "" {
					return origins, nil
				}
				if !slices.Contains(origins, from) {
					origins = append(origins, from)
				}
			}
		}
	}
	return origins, nil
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
