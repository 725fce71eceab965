package campaign

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/internal/runnote"
	"pestle/scenarios"
)

// This file derives the checker's configuration for a history that has no plan.

// maxChannels is the most channels that a topic of such a history may have. Each of them is owed every message.
const maxChannels = 256

// inferConfig derives a checker configuration from a history alone. It uses the channels,
// consumers and producers named in the history, and assumes at-least-once delivery and
// publish order per partition.
func inferConfig(walk func(func(*history.Event) error) error) (checker.Config, error) {
	g := configInference{producers: map[string]bool{}, streams: map[[2]string]int{}, channels: map[string]int{}, isMentioned: map[[2]string]bool{}, reads: map[[3]string]bool{}, isPlaced: map[string]bool{},
		firstStart: map[string]int64{}, away: map[string]int64{}, readers: map[[3]string]string{}, unordered: map[string]bool{}, config: checker.Config{
			AtomicBatches: true, BatchesByTime: true, UniquePositions: true, HiddenFaults: true,
			Order: checker.OrderPartition, Recovery: 5_000_000_000, Memory: moreMemory(scenarios.Plan{}), Storage: moreStorage(scenarios.Plan{}), // defaults, since there is no plan
		}}
	err := walk(func(e *history.Event) error {
		g.observe(e)
		g.observeReading(e)
		if g.channels[e.Topic] > maxChannels {
			return fmt.Errorf("the topic %.100q has more than %d channels, which is the limit of a history file", e.Topic, maxChannels)
		}
		return nil
	})
	if err != nil {
		return checker.Config{}, err
	}
	if g.transactions && !g.config.BatchesByTime { // a transaction is atomic even if it spans partitions
		g.config.AtomicBatches = true
	}
	for _, name := range slices.DeleteFunc(g.started, func(name string) bool { return g.isPlaced[name] }) {
		topic, channel := g.topic, channelOf(name)
		for _, m := range g.mentioned {
			if m.Channel == channel {
				topic = m.Topic
			}
		}
		g.stream(topic, channel, name, g.firstStart[name])
	}
	for _, m := range g.mentioned {
		g.stream(m.Topic, m.Channel, "", m.Since)
	}
	for i := range g.config.Streams {
		g.config.Streams[i].Sequential = len(g.readers) > 0 && !g.queue && !g.unordered[g.config.Streams[i].Channel]
		for _, name := range g.config.Streams[i].Consumers {
			g.config.Streams[i].Away = max(g.config.Streams[i].Away, g.away[name])
		}
	}
	return g.config, nil
}

// configInference accumulates a checker configuration from the events of a history.
type configInference struct {
	config     checker.Config
	topic      string           // first topic that a message was sent to
	firstStart map[string]int64 // time of each consumer's first start
	started    []string         // consumers that have started
	away       map[string]int64 // longest deliberate pause of each consumer, in ns

	transactions bool // some send was a transaction

	readers   map[[3]string]string // latest consumer by topic, channel and partition
	unordered map[string]bool      // channels that report their assignments, or share a partition between consumers
	queue     bool                 // the target defers or redelivers single messages, or the history does not say

	mentioned []checker.Stream // topics and channels that are named in the history's note events

	producers   map[string]bool    // those in config
	streams     map[[2]string]int  // index in config.Streams, by topic and channel
	channels    map[string]int     // number of streams, by topic
	reads       map[[3]string]bool // the consumers in config, with their topic and channel
	isMentioned map[[2]string]bool
	isPlaced    map[string]bool // the consumers whose channel is known
}

func (g *configInference) observe(e *history.Event) {
	c := &g.config
	role, _ := faults.RoleOf(e.Src)
	switch {
	case e.Ev == history.Attempt:
		c.MaxTries = max(c.MaxTries, e.Try)
		c.BatchesByTime = c.BatchesByTime && e.Batch == 0
		if !g.producers[e.Src] {
			g.producers[e.Src] = true
			c.Producers = append(c.Producers, e.Src)
		}
		if g.topic == "" {
			g.topic = e.Topic
		}
	case e.IsAbort(), e.What == history.NoteCommitting, e.What == history.NoteTransactionRead:
		g.transactions = true
	case e.Ev == history.Note && history.IsSideNote(e.What): // a side topic's channels are not the main workload's
	case e.Ev == history.Fault && e.Edge == history.EdgeEffective:
		c.FaultKinds = with(c.FaultKinds, e.What)
	case e.What == history.NoteStarted && role == faults.Consumer:
		if _, known := g.firstStart[e.Src]; !known {
			g.firstStart[e.Src] = g.creationTime(e.T)
			g.started = append(g.started, e.Src)
		}
	case e.What == history.NoteCreated && e.Channel != "":
		g.stream(e.Topic, e.Channel, e.Consumer, g.creationTime(e.T))
	case e.Ev == history.Consume:
		g.stream(e.Topic, e.Channel, cmp.Or(e.Consumer, e.Src), g.creationTime(e.T))
		if strings.Contains(e.Pos, "/") {
			c.Unpromised, c.AtomicBatches = unpromisedByLogs, false // a batch may span partitions
		}
	case e.What == history.NoteAssigned:
		g.stream(e.Topic, e.Channel, e.Src, g.creationTime(e.T))
	case e.What == history.NoteDeaf:
		g.away[e.Src] = max(g.away[e.Src], runnote.Read[runnote.Deaf](e).For)
	case e.What == history.NoteCredit && runnote.Read[runnote.Credit](e).Ready == 0:
		g.away[e.Src] = max(g.away[e.Src], runnote.Read[runnote.Credit](e).For)
	case e.Ev == history.Note && e.Topic != "" && e.Channel != "":
		if name := [2]string{e.Topic, e.Channel}; !g.isMentioned[name] {
			g.isMentioned[name] = true
			g.mentioned = append(g.mentioned, checker.Stream{Topic: e.Topic, Channel: e.Channel, Since: g.creationTime(e.T)})
		}
	}
}

// observeReading collects the evidence against checker.Stream.Sequential.
func (g *configInference) observeReading(e *history.Event) {
	switch partition, _, isLog := strings.Cut(e.Pos, "/"); {
	case e.Ev == history.Attempt && e.Defer > 0, e.Ev == history.Consume && e.Attempts != 1:
		g.queue = true
	case e.What == history.NoteAssigned:
		g.unordered[e.Channel] = true
	case e.Ev == history.Consume && isLog:
		key := [3]string{e.Topic, e.Channel, partition}
		if cmp.Or(g.readers[key], e.Src) != e.Src {
			g.unordered[e.Channel] = true
		}
		g.readers[key] = e.Src
	}
}

// unpromisedByLogs lists the properties that no log-based broker (such as Kafka)
// guarantees, each with the reason.
var unpromisedByLogs = map[string]string{
	checker.AckFinality:      "a log-based target such as Kafka may redeliver processed messages whose offset was not committed",
	checker.AttemptsTruthful: "a log-based target such as Kafka does not count delivery attempts",
}

// creationTime returns the assumed creation time of a channel or consumer first seen at t.
// It returns 0 (always existed) if no message has been sent yet.
func (g *configInference) creationTime(t int64) int64 {
	if g.topic == "" {
		return 0
	}
	return t
}

// stream records a channel and one of its consumers, first seen at time t. A channel is
// created when a consumer starts reading it.
func (g *configInference) stream(topic, channel, consumer string, t int64) {
	c := &g.config
	i, exists := g.streams[[2]string{topic, channel}]
	if !exists {
		i = len(c.Streams)
		g.streams[[2]string{topic, channel}] = i
		g.channels[topic]++
		first := g.channels[topic] == 1
		if started, known := g.firstStart[consumer]; first || known && started == 0 {
			t = 0 // a topic's first channel receives the messages already stored in the topic
		}
		c.Streams = append(c.Streams, checker.Stream{Topic: topic, Channel: channel, Since: t, Ephemeral: strings.HasSuffix(channel, scenarios.Ephemeral)})
	}
	if reader := [3]string{topic, channel, consumer}; consumer != "" && !g.reads[reader] {
		g.reads[reader] = true
		c.Streams[i].Consumers = append(c.Streams[i].Consumers, consumer)
	}
	g.isPlaced[consumer] = true
}

// channelOf extracts the channel from a consumer name of the form consumer-<channel>-<n>.
func channelOf(consumer string) string {
	name := strings.TrimPrefix(consumer, string(faults.Consumer)+"-")
	if dash := strings.LastIndexByte(name, '-'); dash > 0 {
		return name[:dash]
	}
	return name
}

func with(list []string, name string) []string {
	if slices.Contains(list, name) {
		return list
	}
	return append(list, name)
}
