//det:ring0

package target

import (
	"slices"
	"strconv"
	"strings"
)

// This file says which properties of topics and brokers lose acknowledged messages.

// Danger is a property whose value is known to lose acknowledged messages or the positions of consumers. One
// from Target.StallsIn keeps clients waiting instead.
type Danger struct {
	Name   string // the property
	After  Outage // the mildest outage in which it does so; NoOutage for an eviction
	Why    string // a clause whose subject is the property
	Remedy string // a sentence
}

// OffsetCopies is the property of a Kafka broker that decides whether a group's offsets survive it.
const OffsetCopies = "offsets.topic.replication.factor"

// LosesMessages reports false for a danger that loses only the positions of consumers.
func (d Danger) LosesMessages() bool { return d.Name != OffsetCopies }

// Dangers returns the dangers among the properties of the target's topic and of one broker. A property that
// could not be read is taken to have its default.
func (t Target) Dangers(list Properties) []Danger {
	k, _ := Find(t.Kind) // an unknown kind has no dangers
	if k.dangers == nil {
		return nil
	}
	assumed := slices.Clone(list)
	for i, p := range assumed {
		if p.Unknown != "" {
			assumed[i].Value = k.unsafeDefaults.Value(p.Name)
		}
	}
	return k.dangers(assumed, t.Copies())
}

// KeepsBacklogInMemory reports whether a limit on the brokers' memory also limits their backlog.
func (t Target) KeepsBacklogInMemory() bool {
	k, _ := Find(t.Kind) // an unknown kind does not
	return k.BacklogInMemory
}

// Matters reports whether a property is among the few that a summary shows.
func (t Target) Matters(name string) bool {
	k, _ := Find(t.Kind) // an unknown kind has no properties
	return slices.Contains(k.headline, name)
}

// dangers collects the result of Target.Dangers.
type dangers []Danger

func (list *dangers) addIf(applies bool, d Danger) {
	if applies {
		*list = append(*list, d)
	}
}

const unsyncedAck = "acknowledges a message before it is synced, so a power loss can lose it"

// isKnownAndNot reports whether a property has another value than the safe one.
func isKnownAndNot(value, safe string) bool { return value != "" && value != safe }

func kafkaDangers(p Properties, copies int) []Danger {
	var list dangers
	unsynced := p.Value("flush.messages") != "1" // only a background task reads flush.ms
	isReplicated := isKnownAndNot(p.Value("replication.factor"), "1")
	list.addIf(unsynced && copies > 1 && p.Value("replication.factor") == "1", Danger{
		"replication.factor", PowerWasLost, "keeps each message on one broker, whose power loss can lose it",
		"Set it to " + strconv.Itoa(copies) + ", and min.insync.replicas to 2.",
	})
	list.addIf(unsynced && isReplicated && p.Value("min.insync.replicas") == "1", Danger{
		"min.insync.replicas", PowerWasLost, "lets a leader without followers acknowledge a message, so its power loss can lose it", "Set it to 2.",
	})
	list.addIf(isReplicated && p.Value("unclean.leader.election.enable") == "true", Danger{
		"unclean.leader.election.enable", BrokerEnded, "lets a replica lead that lacks acknowledged messages", "Set it to false.",
	})
	list.addIf(unsynced && p.Value("flush.messages") != "", Danger{
		"flush.messages", Blackout, "acknowledges a message before it is synced, so a power loss of all its replicas can lose it", "Set it to 1.",
	})
	list.addIf(unsynced && copies > 1 && p.Value(OffsetCopies) == "1", Danger{
		OffsetCopies, PowerWasLost, "keeps a group's offsets on one broker, whose power loss can take them back", "Set it to " + strconv.Itoa(copies) + ".",
	})
	return list
}

func natsDangers(p Properties, _ int) []Danger {
	var list dangers
	inMemory := p.Value("storage") == "memory"
	list.addIf(inMemory, Danger{"storage", BrokerEnded, "keeps the stream only in memory", "Set it to file."})
	list.addIf(p.Value("persist_mode") == "async", Danger{"persist_mode", BrokerEnded, "acknowledges a message before it is written", "Remove it."})
	list.addIf(isKnownAndNot(p.Value("sync_interval"), "always"), Danger{"sync_interval", PowerWasLost, unsyncedAck, "Set it to always, in the block jetstream of each server."})
	return list
}

const useQuorum = "Declare the queues as durable, with x-queue-type=quorum. To test that first, use --set target.settings.queues=quorum."

func rabbitMQDangers(p Properties, copies int) []Danger {
	var list dangers
	list.addIf(p.Value("durable") == "false", Danger{"durable", BrokerEnded, "deletes the queue when its node ends", useQuorum})
	switch {
	case p.Value("x-queue-type") != "classic":
	case copies > 1 && p.Value("ha-mode") != "":
		list = append(list, Danger{"ha-mode", BrokerEnded, "mirrors classic queues, which can lose confirmed messages when a mirror takes over or a partition heals", useQuorum})
	case copies > 1:
		list = append(list, Danger{"x-queue-type", BrokerEnded, "keeps a queue on one node, and the others confirm messages that do not reach it", useQuorum})
	default:
		list = append(list, Danger{"x-queue-type", PowerWasLost, "may confirm a message before it is synced, so a power loss can lose it", useQuorum})
	}
	return list
}

func redisDangers(p Properties, _ int) []Danger {
	var list dangers
	list.addIf(strings.HasPrefix(p.Value("maxmemory-policy"), "allkeys-") && p.Value("maxmemory") != "0", Danger{
		"maxmemory-policy", NoOutage, "evicts a whole stream once the server has reached maxmemory, which an episode may lower",
		"Set it to noeviction, and raise maxmemory so that the stream fits.",
	})
	list.addIf(p.Value("appendonly") == "no", Danger{"appendonly", BrokerEnded, "keeps new messages only in memory", "Set it to yes, and appendfsync to always."})
	if p.Value("appendonly") == "yes" {
		list.addIf(isKnownAndNot(p.Value("appendfsync"), "always"), Danger{"appendfsync", PowerWasLost, unsyncedAck, "Set it to always."})
		list.addIf(p.Value("no-appendfsync-on-rewrite") == "yes", Danger{"no-appendfsync-on-rewrite", PowerWasLost, "stops syncing during a rewrite, so a power loss can lose messages", "Set it to no."})
	}
	return list
}
