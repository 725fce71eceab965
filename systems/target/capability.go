//det:ring0

package target

import (
	"cmp"
	"slices"
)

// Capability is something that a plan can ask for and that not every system, or every
// client of a system, supports. Each Kind declares every capability as supported
// (Can) or unsupported, with the reason (Cannot).
type Capability string

// Capabilities of a system's client. The function Capabilities describes each one.
const (
	Defer        Capability = "defer"
	Batch        Capability = "batch"
	BadPublish   Capability = "bad-publish"
	OtherTopics  Capability = "other-topics"
	NoHeartbeats Capability = "no-heartbeats"
	Requeue      Capability = "requeue"
	RequeueDelay Capability = "requeue-delay"
	Lease        Capability = "lease"
	Forget       Capability = "forget"
	Touch        Capability = "touch"
	Credit       Capability = "credit"
	Unsubscribe  Capability = "unsubscribe"
	HangUp       Capability = "hang-up"
	StallReads   Capability = "stall-reads"
)

// Capabilities of a system's brokers, including the faults that Pestle can inject into
// them.
const (
	LateSubscriber Capability = "late-subscriber"
	LateChannel    Capability = "late-channel"
	Ephemeral      Capability = "ephemeral"
	Operate        Capability = "operate"
	Maintenance    Capability = "maintenance"
	Tuning         Capability = "tuning"
	OtherUsers     Capability = "other-users"
	Leader         Capability = "leader"
	MetadataLeader Capability = "metadata-leader"
	PeerLinks      Capability = "peer-links"
	Wipe           Capability = "wipe"
	Replace        Capability = "replace"
	Resize         Capability = "resize"
	Upgrade        Capability = "upgrade"
	FeatureLevels  Capability = "feature-levels"

	FinishUpgrade    Capability = "finish-upgrade"
	TopicAdmin       Capability = "topic-admin"
	Reassign         Capability = "reassign"
	ReassignInternal Capability = "reassign-internal"
	SetReplicas      Capability = "set-replicas"
	Values           Capability = "values"
	ManyTopics       Capability = "many-topics"
	ReplicaRead      Capability = "replica-read"
	Keys             Capability = "keys"
	Rebalance        Capability = "rebalance"
)

// CapabilitySpec describes a capability.
type CapabilitySpec struct {
	Name  Capability
	About string

	// Keys are the scenario keys that need the capability. Positions in lists are
	// written [], as in workload.channels[].forget.
	Keys []string
}

// Capabilities lists all capabilities.
func Capabilities() []CapabilitySpec {
	const channel = "workload.channels[]."
	return []CapabilitySpec{
		{Defer, "publish a message that is delivered after a delay", []string{"workload.defer", "features.stragglers", "features.long-deferrals", "features.far-deferrals"}},
		{Batch, "publish several messages atomically", []string{"features.batches", "features.near-limits"}},
		{BadPublish, "send a publish that the broker must reject", []string{"features.mistakes", "features.near-limits"}},
		{OtherTopics, "publish to topics that do not exist yet", []string{"features.other-topics"}},
		{NoHeartbeats, "turn a producer's heartbeats off", []string{"features.no-heartbeats"}},
		{Lease, "set the timeout after which an unacknowledged message is redelivered", []string{"workload.msg_timeout"}},
		{Requeue, "requeue a message", []string{channel + "requeue", channel + "requeue_delay", "features.again", "features.late-answers"}},
		{RequeueDelay, "requeue a message with a delay", []string{channel + "requeue_delay"}},
		{Forget, "ignore a delivery until it times out", []string{channel + "forget", "features.again", "features.touches"}},
		{Touch, "extend the timeout of a delivery", []string{"features.touches", "features.late-answers"}},
		{Credit, "change a consumer's limit of in-flight messages", []string{"features.credit", "features.late-answers", "features.breaks"}},
		{Unsubscribe, "end a subscription and keep the connection", []string{"features.breaks"}},
		{HangUp, "close a connection instead of responding to a delivery", []string{"features.hang-ups", "features.ephemeral"}},
		{StallReads, "stop reading from a connection for a while", []string{"features.slow-readers"}},

		{LateSubscriber, "keep a topic's messages until its first consumer subscribes, after the chaos phase", []string{"workload.consume"}},
		{LateChannel, "create a channel when its topic already has messages", []string{"features.late-channels"}},
		{Ephemeral, "delete a channel when its last consumer leaves", []string{"features.ephemeral"}},
		{Operate, "pause, empty and delete topics and channels", []string{"features.operators"}},
		{Maintenance, "move all leadership away from a broker", []string{"features.maintenance"}},
		{Tuning, "start brokers with non-default limits, file sizes, numbers of Raft groups and disks", []string{"features.near-limits", "features.tenants", "features.poison-messages", "features.mass-requeue", "features.redrive", "features.rebalance", "features.replay", "features.expiry", "features.side-topics", "features.drawn-topics", "features.small-files", "features.uneven-nodes", "features.slow-disks", "features.tiny-thresholds", "features.tiny-capacities", "features.old-cluster", "features.limits", "features.long-waits", "features.wrong-starts", "features.one-broker", "features.aimed-requests", "features.slow-reads", "features.peer-streams", "features.disk-throughput", "features.overload", "features.full-disks", "features.bursts"}},
		{OtherUsers, "add background load from other clients of the brokers", []string{"features.neighbours", "features.stalled-uploads", "features.unread-backlog"}},
		{Leader, "find the topic's leader, for the fault targets leader, follower and followers", nil},
		{MetadataLeader, "find the metadata leader, for the fault targets metadata-leader and metadata-follower", nil},
		{PeerLinks, "inject network faults between brokers: packet corruption, partitions of the brokers, and any fault whose target and peer are both brokers", nil},
		{Wipe, "restart a broker with an empty data directory (the wipe fault)", nil},
		{Replace, "replace a lost broker with a new one (the replace fault)", nil},
		{Resize, "add brokers to a running cluster and remove them (the add and remove faults)", []string{"features.runbooks"}},
		{Upgrade, "restart brokers with another binary or release (the upgrade fault)", nil},
		{FeatureLevels, "start a cluster at an older feature level, and raise the level later", []string{"target.level", "features.runbooks"}},
		{FinishUpgrade, "finish an upgrade by raising the cluster's feature level or metadata version, or by enabling its feature flags (a fault with then: finalize)", nil},
		{TopicAdmin, "create, delete and re-create topics beside the workload (the topics fault)", nil},
		{Reassign, "move the topic's replicas or leaders to other brokers (the reassign fault)", nil},
		{ReassignInternal, "move the replicas of the system's internal topics (the reassign fault with topic: internal)", nil},
		{SetReplicas, "change the topic's number of replicas (the set-replicas fault)", nil},
		{Values, "keep the last value of keys that are overwritten and deleted", []string{"workload.values.keys"}},
		{ManyTopics, "run many side topics, each with its own settings and operations", []string{"workload.topics"}},
		{ReplicaRead, "list the unfinished messages on each replica (the key phases.read_replicas)", nil},
		{Keys, "keep the order of the messages with one key among the consumers of a channel", []string{"workload.keys"}},
		{Rebalance, "share the partitions of a topic among the consumers of a channel (an episode with victim: member)", nil},
	}
}

// Needs lists the capabilities that a scenario key needs.
func Needs(key string) (needs []Capability) {
	for _, c := range Capabilities() {
		if slices.Contains(c.Keys, key) {
			needs = append(needs, c.Name)
		}
	}
	return needs
}

// Reasons maps each unsupported capability to a clause that explains why, for error
// messages.
type Reasons map[Capability]string

// The method "and" sets the same reason for each listed capability, and returns r for
// chaining.
func (r Reasons) and(why string, list ...Capability) Reasons {
	for _, c := range list {
		r[c] = why
	}
	return r
}

// byKey returns the reasons indexed by the scenario keys that need the unsupported
// capabilities.
func (r Reasons) byKey() map[string]string {
	keys := map[string]string{}
	for _, c := range Capabilities() {
		for _, key := range c.Keys {
			if why := r[c.Name]; why != "" && keys[key] == "" {
				keys[key] = why
			}
		}
	}
	return keys
}

// thirdPartyLimits returns the capabilities that a third-party system lacks unless its Kind
// lists them in Can.
func thirdPartyLimits() Reasons {
	return Reasons{
		Ephemeral:     "Pestle tests ephemeral channels on its own broker only",
		Maintenance:   "only Pestle's own broker can be asked to hand over its leadership",
		Tuning:        "the feature changes settings that only Pestle's own broker has",
		OtherUsers:    "the background clients work only with Pestle's own broker",
		Resize:        "Pestle does not implement adding and removing nodes for this system",
		Upgrade:       "Pestle does not implement upgrades for this system",
		FeatureLevels: "Pestle can choose the feature level only for a cluster of its own broker",

		FinishUpgrade:    "Pestle knows no step that finishes an upgrade of this system",
		TopicAdmin:       "Pestle does not implement creating and deleting other topics for this system",
		Reassign:         "Pestle does not implement moving replicas for this system",
		ReassignInternal: "Pestle does not implement moving internal topics for this system",
		SetReplicas:      "Pestle does not implement changing the number of replicas for this system",
		Values:           "Pestle does not implement overwriting and deleting keys for this system",
		ManyTopics:       "Pestle runs side topics with their own operations only on NATS and Kafka",
		ReplicaRead:      "Pestle does not implement reading each replica of this system",
		Keys:             "Pestle does not implement message keys for this system",
		Rebalance:        "the consumers of Pestle's channels do not share partitions on this system",
	}
}

// clientLibraryLimits returns the capabilities that a third-party system lacks when Pestle
// reaches it through package adapter and a client library.
func clientLibraryLimits() Reasons {
	return thirdPartyLimits().
		and("Pestle's client for this system sends only valid messages", BadPublish).
		and("Pestle's client for this system publishes only to the topic of the run", OtherTopics).
		and("Pestle's client for this system cannot turn heartbeats off", NoHeartbeats).
		and("Pestle's client for this system cannot end a subscription and keep its connection", Unsubscribe).
		and("Pestle's client for this system cannot close a connection instead of answering a delivery", HangUp).
		and("Pestle's client for this system cannot stop reading from its connection", StallReads)
}

// oneBroker is the reason why a system that Pestle runs as a single broker lacks the
// cluster capabilities.
const oneBroker = "Pestle runs this system with one broker only"

// Refusal explains why a target lacks a capability.
type Refusal struct {
	Key  string // Scenario key responsible: target.kind, target.nodes, target.running, workload.client or a setting.
	With string // The value of the responsible key, for messages, such as "kafka" or "target.settings.retention interest".
	Why  string // The reason, as a clause for an error message.
}

// Refuses reports whether the target lacks one of the capabilities, and why. client is the
// workload's client; "" is Pestle's own. A setting that the target leaves out has its default.
func (t Target) Refuses(client string, needs ...Capability) (Refusal, bool) {
	k, err := t.Describe()
	if err != nil {
		return Refusal{"target.kind", t.Kind, err.Error()}, len(needs) > 0
	}
	for _, c := range needs {
		if !slices.Contains(k.Can, c) {
			return Refusal{"target.kind", k.Name, k.Cannot[c]}, true
		}
	}
	settings := t.Complete().Settings
	for _, c := range needs {
		for _, s := range k.Settings {
			if why := s.Cannot[settings[s.Name]][c]; why != "" {
				return bySetting(s, settings[s.Name], why), true
			}
		}
		isGranted := c == PeerLinks && t.InProject() || t.Image != "" && imageHas(c)
		if why := runningCannot()[c]; why != "" && len(t.Running) > 0 && !isGranted {
			if t.Image != "" {
				return Refusal{"target.image", t.Image, "the feature needs an installed release"}, true
			}
			return byRunning(why), true
		}
		if k.cannotElsewhere[c] != "" && t.Config != nil {
			return Refusal{"target.config", t.Config.Name(), "it depends on the type of your topics, which only the run learns"}, true
		}
		if why := k.cannotElsewhere[c]; why != "" && t.ConfiguredByOwner() {
			return byRunning(why), true
		}
		if why := existingTopicCannot()[c]; why != "" && t.ExistingTopic != "" {
			return Refusal{"target.existing_topic", t.ExistingTopic, why}, true
		}
		if why := k.WithoutHTTP[c]; why != "" && t.LacksHTTP() && (t.Size() > 1 || c != Leader && c != MetadataLeader) {
			return byRunning(why + "; give each broker its http address"), true
		}
		if why := clientCannot(client)[c]; why != "" {
			return byClient(client, why), true
		}
		if why := k.CannotAlone[c]; why != "" && t.Size() == 1 {
			return byOneNode(why), true
		}
	}
	return Refusal{}, false
}

// OneChannel reports whether a setting limits the target's topic to one channel, and why.
func (t Target) OneChannel() (Refusal, bool) {
	k, _ := Find(t.Kind) // an unknown kind has no settings
	for _, s := range k.Settings {
		if value := t.Settings[s.Name]; s.OneChannel[value] != "" {
			return bySetting(s, value, s.OneChannel[value]), true
		}
	}
	return Refusal{}, false
}

// existingTopicCannot returns the capabilities that a run lacks in a topic of others.
func existingTopicCannot() Reasons {
	return Reasons{}.
		and("the run changes no topic", Operate, TopicAdmin, Reassign, ReassignInternal, SetReplicas).
		and("a channel starts at the topic's end, so it must exist before the first message", LateSubscriber, LateChannel).
		and("the run reads only its own part of the topic", ReplicaRead).
		and("on a compacted topic, the run's keys could replace other people's messages", Keys)
}

// LacksHTTP reports whether some external broker has no admin address.
func (t Target) LacksHTTP() bool {
	return slices.ContainsFunc(t.Running, func(n Node) bool { return n.HTTP == "" })
}

// runningCannot returns the capabilities that every external cluster lacks.
func runningCannot() Reasons {
	return Reasons{}.
		and("the feature needs brokers that Pestle starts itself", Tuning, OtherUsers, Wipe, Replace, Resize, Upgrade, FeatureLevels, FinishUpgrade, Values, ManyTopics).
		and("traffic between these brokers does not pass through Pestle's proxy", PeerLinks)
}

// ByCommand is the client of a workload that runs the user's own program. It works with every
// system.
const ByCommand = "command"

// clientCannot returns the capabilities that a client from Kind.Clients, or ByCommand, lacks
// with any system.
func clientCannot(client string) Reasons {
	switch client {
	case goNSQ:
		return Reasons{Forget: "go-nsq responds to every delivery"}.
			and("Pestle uses the go-nsq client with its default behaviour and cannot change it", BadPublish, OtherTopics, NoHeartbeats, Unsubscribe, HangUp, StallReads)
	case GoLibrary:
		return Reasons{Batch: "the Go library has no atomic batches"}.
			and("the Go library manages its connections, credit and leases itself", BadPublish, OtherTopics, NoHeartbeats, Forget, Touch, Credit, Unsubscribe, HangUp, StallReads)
	case ByCommand:
		return Reasons{Ephemeral: "a client program cannot be asked to close its connection"}.
			and("the protocol of client programs has no request for it", BadPublish, OtherTopics, NoHeartbeats, Unsubscribe, HangUp, StallReads)
	case OverHTTP:
		return Reasons{NoHeartbeats: "HTTP producers have no heartbeats"}
	}
	return nil
}

// Limits lists the settings, clients and kinds of cluster with which a system loses a
// capability that it otherwise has.
func (k Kind) Limits(c Capability) (limits []Refusal) {
	if !slices.Contains(k.Can, c) {
		return nil
	}
	for _, s := range k.Settings {
		for _, choice := range s.Choices {
			if why := s.Cannot[choice][c]; why != "" {
				limits = append(limits, bySetting(s, choice, why))
			}
		}
	}
	if why := cmp.Or(runningCannot()[c], k.cannotElsewhere[c]); why != "" {
		limits = append(limits, byRunning(why))
	}
	for _, client := range k.Clients {
		if why := clientCannot(client)[c]; why != "" {
			limits = append(limits, byClient(client, why))
		}
	}
	if why := k.CannotAlone[c]; why != "" {
		limits = append(limits, byOneNode(why))
	}
	return limits
}

func byOneNode(why string) Refusal { return Refusal{"target.nodes", "target.nodes 1", why} }

func bySetting(s Setting, choice, why string) Refusal {
	key := "target.settings." + s.Name
	return Refusal{key, key + " " + choice, why}
}

func byRunning(why string) Refusal { return Refusal{"target.running", "target.running", why} }

func byClient(client, why string) Refusal {
	return Refusal{"workload.client", "workload.client " + client, why}
}
