package adminui

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"pestle/internal/brokerapi"
)

// A dead letter needs attention until it is redriven, consumed, deleted or expired, so the backlog of
// the dead-letter topics decides how many there are. Only the messages say whose they are. A channel's counters
// start again when it is recreated, and know nothing of deletions, so they divide a backlog only if they account
// for every message that its topic ever had.

// defaultSuffix turns the name of a topic into that of its default dead-letter topic.
const defaultSuffix = ".dead"

// origin is a channel that has dead letters.
type origin struct{ topic, channel string }

// deadLetterTopic is a topic that holds dead letters.
type deadLetterTopic struct {
	backlog   int64
	published int64
	unseen    bool                // the visitor cannot see the topic, so backlog is only what the channels claim
	claims    map[origin]counters // for each channel that may have used the topic
	claimed   counters            // the sum of the claims
	paused    bool
	sample    sample // the zero value if the topic was not read
	isWhole   bool   // the sample has the whole present backlog
}

// counters are the dead letters that some channels have counted.
type counters struct {
	sent    int64
	waiting int64 // those that were not redriven
}

func (c counters) plus(other counters) counters {
	return counters{c.sent + other.sent, c.waiting + other.waiting}
}

// deadShare is the part of a dead-letter topic's backlog that belongs to some channels.
type deadShare struct {
	Topic  string `json:"topic"`
	Count  int64  `json:"count"`
	AtMost bool   `json:"at_most"` // Count is only an upper bound
	Paused bool   `json:"paused"`  // the dead-letter topic is paused
}

// deadLetterTopicOf returns the dead-letter topic of a policy, or "" if it has none.
func deadLetterTopicOf(policy json.RawMessage) string {
	var p struct {
		Topic string `json:"dead_letter_topic"`
	}
	_ = json.Unmarshal(policy, &p) // it fails only for an absent policy
	return p.Topic
}

// backlogOf returns the number of a topic's messages that some channel has yet to finish.
func backlogOf(t brokerapi.Topic) (most int64) {
	for _, ch := range t.Channels {
		most = max(most, ch.Unfinished())
	}
	return t.Depth + most
}

// seesAll reports whether the visitor's statistics list every topic.
func (who identity) seesAll() bool {
	return !who.Protected || slices.ContainsFunc(who.Allow, func(grant string) bool {
		permissions, scope, _ := strings.Cut(grant, ":")
		return grant == "metrics" || scope == "*" && (strings.Contains(permissions, "read") || strings.Contains(permissions, "admin"))
	})
}

// findDeadLetterTopics fills c.deadLetterTopics. If the cluster's statistics were limited to one topic,
// it fetches the others from one node.
func (v *visit) findDeadLetterTopics(c *cluster, who identity, only string) {
	stats := c.entry.stats
	if c.status == nil || stats == nil || len(stats.Topics) == 0 {
		return
	}
	complete := who.seesAll()
	if only != "" {
		if all, err := v.fetchStats(c.entry, brokerapi.StatsQuery{}); err == nil {
			stats = all
		} else {
			complete = false
		}
	}
	found := claimsIn(stats.Topics)
	v.addSamples(c, who, stats.Topics, found)
	for _, d := range found {
		d.unseen = !complete
		if d.unseen {
			d.backlog = d.claimed.waiting
		}
	}
	for _, t := range stats.Topics {
		if d := found[t.Name]; d != nil {
			d.backlog, d.published, d.unseen, d.paused = backlogOf(t), t.MessageCount, false, t.Paused
		}
	}
	c.deadLetterTopics = found
}

// claimsIn returns the topics that a policy names, and the default dead-letter topics that exist.
func claimsIn(topics []brokerapi.Topic) map[string]*deadLetterTopic {
	found, exists := map[string]*deadLetterTopic{}, map[string]bool{}
	for _, t := range topics {
		exists[t.Name] = true
	}
	for _, t := range topics {
		for _, ch := range t.Channels {
			if name := deadLetterTopicOf(ch.Policy); name != "" {
				claim(found, name, origin{t.Name, ch.Name}, counters{ch.DeadLetters, max(0, ch.DeadLetters-ch.Redriven)})
			}
			if name := t.Name + defaultSuffix; exists[name] {
				claim(found, name, origin{t.Name, ch.Name}, counters{})
			}
		}
	}
	return found
}

// claim records that a channel may have used a topic, and adds to the dead letters that it counts there.
func claim(found map[string]*deadLetterTopic, name string, from origin, count counters) {
	if found[name] == nil {
		found[name] = &deadLetterTopic{claims: map[origin]counters{}}
	}
	d := found[name]
	d.claims[from] = d.claims[from].plus(count)
	d.claimed = d.claimed.plus(count)
}

// isAccountedFor reports whether the channels' counters add up to all that was ever published to the
// topic, and its oldest letters agree with them.
func (d *deadLetterTopic) isAccountedFor() bool {
	for from, count := range d.sample.letters {
		if count > d.claims[from].sent {
			return false
		}
	}
	return d.sample.size > 0 && d.claimed.sent == d.published && d.claimed.waiting >= d.backlog
}

// shareOf returns the number of the topic's dead letters that belong to some channels, or an upper bound.
func (d *deadLetterTopic) shareOf(channels ...origin) (count int64, atMost bool) {
	var sampled, claimed int64
	for _, from := range channels {
		sampled += d.sample.letters[from]
		claimed += d.claims[from].waiting
	}
	switch {
	case d.isWhole || d.backlog == 0:
		return sampled, false
	case !d.isAccountedFor():
		return d.backlog, true
	}
	// The letters that were consumed, deleted or expired may be those of any channel that had some.
	most, least := min(claimed, d.backlog), max(0, d.backlog-(d.claimed.waiting-claimed))
	return most, least < most
}

func (f *figures) addDeadLetters(count int64, atMost bool) {
	f.DeadWaiting += count
	f.DeadAtMost = f.DeadAtMost || count > 0 && atMost
}

// countDeadLetters sets the dead letters that need attention in a cluster and in its merged topics.
func (c *cluster) countDeadLetters(topics []*topic) {
	byName := make(map[string]*topic, len(topics))
	for _, t := range topics {
		byName[t.Name] = t
	}
	c.deadLetters = figures{}
	for _, name := range slices.Sorted(maps.Keys(c.deadLetterTopics)) {
		d, channels := c.deadLetterTopics[name], map[*topic][]origin{}
		for from := range d.claims {
			if t := byName[from.topic]; t != nil {
				channels[t] = append(channels[t], from)
				d.addToChannel(name, t.channel(from.channel), from)
			}
		}
		var all []origin
		for t, own := range channels {
			t.addDeadLetters(d.shareOf(own...))
			all = append(all, own...)
		}
		if len(all) > 0 {
			c.deadLetters.addDeadLetters(d.shareOf(all...))
		}
	}
}

// totalDeadLetters returns the dead letters of all topics. The sum of the topics' upper bounds would
// have a shared backlog several times.
func (f *fleet) totalDeadLetters() (count int64, atMost bool) {
	var sum figures
	for _, c := range f.clusters {
		sum.add(c.deadLetters)
	}
	return sum.DeadWaiting, sum.DeadAtMost
}

// addToChannel adds its share to a channel, which may be nil.
func (d *deadLetterTopic) addToChannel(name string, ch *channel, from origin) {
	count, atMost := d.shareOf(from)
	if ch == nil || count == 0 {
		return
	}
	isListed := name == deadLetterTopicOf(ch.Policy) // the channel's list has only the letters in that topic
	ch.addDeadLetters(count, atMost || !isListed)
	ch.DeadShares = append(ch.DeadShares, deadShare{Topic: name, Count: count, AtMost: atMost, Paused: d.paused})
}
