package adminui

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"pestle/internal/brokerapi"
)

// A dead letter needs attention until it is redriven, consumed, deleted or expired, so the backlog of
// the dead-letter topics decides how many there are. A channel's counters only divide a backlog among
// the channels: they start again when the channel is recreated, and do not say which topic they are about.

// defaultSuffix turns the name of a topic into that of its default dead-letter topic.
const defaultSuffix = ".dead"

// origin is a channel that has dead letters.
type origin struct{ topic, channel string }

// deadLetterTopic is a topic that holds dead letters.
type deadLetterTopic struct {
	backlog int64
	unseen  bool             // the visitor cannot see the topic, so backlog is only what the channels claim
	claims  map[origin]int64 // for each channel that may have used the topic, the dead letters that it counts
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
	v.addSampledOrigins(c, who, stats.Topics, found)
	for _, d := range found {
		d.unseen = !complete
		if d.unseen {
			d.backlog = d.sumClaims()
		}
	}
	for _, t := range stats.Topics {
		if d := found[t.Name]; d != nil {
			d.backlog, d.unseen = backlogOf(t), false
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

// addShare adds to f the part of the backlog that may belong to some of the topic's channels. If the
// backlog exceeds the claims, the rest may belong to any channel.
func (d *deadLetterTopic) addShare(f *figures, channels int, claimed, total int64) (share int64) {
	share = min(d.backlog, claimed+max(0, d.backlog-total))
	exact := !d.unseen && (d.backlog == total || channels == len(d.claims) || claimed == total && d.backlog < total)
	f.DeadWaiting += share
	f.DeadAtMost = f.DeadAtMost || share > 0 && !exact
	return share
}

// countDeadLetters sets the dead letters that need attention in a cluster's merged topics.
func (c *cluster) countDeadLetters(topics []*topic) {
	byName := make(map[string]*topic, len(topics))
	for _, t := range topics {
		byName[t.Name] = t
	}
	for _, name := range slices.Sorted(maps.Keys(c.deadLetterTopics)) {
		d := c.deadLetterTopics[name]
		total, channels, claimed := d.sumClaims(), map[*topic]int{}, map[*topic]int64{}
		for from, count := range d.claims {
			t := byName[from.topic]
			if t == nil {
				continue
			}
			channels[t]++
			claimed[t] += count
			ch := find(t.Channels, func(ch *channel) bool { return ch.Name == from.channel })
			if ch != nil && d.addShare(&ch.figures, 1, count, total) > 0 {
				ch.DeadTopics = append(ch.DeadTopics, name)
			}
		}
		for t := range channels {
			d.addShare(&t.figures, channels[t], claimed[t], total)
		}
	}
}
