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
// start again when it is recreated, and know nothing of deletions, so they divide no backlog.

// defaultSuffix turns the name of a topic into that of its default dead-letter topic.
const defaultSuffix = ".dead"

// origin is a channel that has dead letters.
type origin struct{ topic, channel string }

// deadLetterTopic is a topic that holds dead letters.
type deadLetterTopic struct {
	backlog int64
	unseen  bool             // the visitor cannot see the topic, so backlog is only what the channels claim
	claims  map[origin]int64 // for each channel that may have used the topic, the dead letters that it counts
	paused  bool
	sample  sample // the zero value if the topic was not read
	isWhole bool   // the sample has the whole present backlog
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
			d.backlog = d.sumClaims()
		}
	}
	for _, t := range stats.Topics {
		if d := found[t.Name]; d != nil {
			d.backlog, d.unseen, d.paused = backlogOf(t), false, t.Paused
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
				claim(found, name, origin{t.Name, ch.Name}, max(0, ch.DeadLetters-ch.Redriven))
			}
			if name := t.Name + defaultSuffix; exists[name] {
				claim(found, name, origin{t.Name, ch.Name}, 0)
			}
		}
	}
	return found
}

// claim records that a channel may have used a topic, and adds to the dead letters that it counts there.
func claim(found map[string]*deadLetterTopic, name string, from origin, count int64) {
	if found[name] == nil {
		found[name] = &deadLetterTopic{claims: map[origin]int64{}}
	}
	found[name].claims[from] += count
}

func (d *deadLetterTopic) sumClaims() (sum int64) {
	for _, count := range d.claims {
		sum += count
	}
	return sum
}

// shareOf returns the number of the topic's dead letters that belong to some channels, or an upper bound.
func (d *deadLetterTopic) shareOf(channels ...origin) (count int64, atMost bool) {
	var sampled, claimed int64
	for _, from := range channels {
		sampled += d.sample.letters[from]
		claimed += d.claims[from]
	}
	if d.isWhole || d.backlog == 0 {
		return sampled, false
	}
	// A large backlog is taken for theirs if its oldest letters and all counters agree on that.
	isTheirs := sampled > 0 && sampled == d.sample.size && claimed == d.backlog && claimed == d.sumClaims()
	return d.backlog, !isTheirs
}

func (f *figures) addDeadLetters(count int64, atMost bool) {
	f.DeadWaiting += count
	f.DeadAtMost = f.DeadAtMost || count > 0 && atMost
}

// countDeadLetters sets the dead letters that need attention in a cluster's merged topics.
func (c *cluster) countDeadLetters(topics []*topic) {
	byName := make(map[string]*topic, len(topics))
	for _, t := range topics {
		byName[t.Name] = t
	}
	for _, name := range slices.Sorted(maps.Keys(c.deadLetterTopics)) {
		d, channels := c.deadLetterTopics[name], map[*topic][]origin{}
		for from := range d.claims {
			if t := byName[from.topic]; t != nil {
				channels[t] = append(channels[t], from)
				d.addToChannel(name, t.channel(from.channel), from)
			}
		}
		for t, own := range channels {
			t.addDeadLetters(d.shareOf(own...))
		}
	}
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
