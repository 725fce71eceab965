// Package sidetopic has the words that scenarios, systems, the harness and the checker share for
// the topics of workload.topics. It holds only names and plain data.
//
// Each of these side topics draws its own settings and a few kinds of operation. Its messages
// travel in three lanes, which are subjects in NATS and partitions in Kafka:
//
//	lane a   has a consumer that keeps up
//	lane b   has a consumer that stays behind, so that a backlog is left at the end
//	lane c   has no consumer
//
// During the chaos phase, each topic publishes, consumes and operates by itself, often within a
// second of a broker's exit or return. Each stops at another time, so that later operations do not
// erase every trace of a bug. The topics rest in quiet windows, during episodes, and when no broker
// has gone down or come back for 15 s. The harness makes the calls, and never sends a message twice.
//
// During the drain, each topic must take a publish, and its replicas must catch up. The harness
// reads each replica, and drains both consumers. In NATS, it also gives each consumer two further
// leaders, which must remember its acknowledgements. Each step may go without progress for a
// minute, or for twice phases.recovery if that is longer.
//
// A replica may have more than it needs, except for the messages of a deleted topic. Whether a
// queue removes its finished messages is not checked. A NATS server counts as ready although a side
// topic fails its health check; if that lasts after the faults, the topic violates each-topic.
package sidetopic

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Name returns the name of the topic with a number, from 1.
func Name(number int) string { return fmt.Sprintf("side-%02d", number) }

// IsName reports whether a name has the form of the result of Name.
func IsName(name string) bool {
	digits, marked := strings.CutPrefix(name, "side-")
	_, err := strconv.ParseUint(digits, 10, 16)
	return marked && err == nil
}

// The lanes of a topic. A lane's consumer has the lane's name.
const (
	LaneFast   = "a"
	LaneSlow   = "b"
	LaneUnread = "c"
)

// Lanes returns all lanes.
func Lanes() []string { return []string{LaneFast, LaneSlow, LaneUnread} }

// ConsumedLanes returns the lanes that have a consumer.
func ConsumedLanes() []string { return []string{LaneFast, LaneSlow} }

// The kinds of operation that a topic can draw. Each is one request of the same name, except
// for the first two, which are a deletion and a creation.
const (
	RecreateTopic    = "recreate-topic"
	RecreateConsumer = "recreate-consumer"
	ChangeFilter     = "change-filter"  // give a consumer another filter that selects the same messages
	ResetOffsets     = "reset-offsets"  // move a consumer back to the oldest stored message
	DeleteMessage    = "delete-message" // remove the message at a position
	Trim             = "trim"           // remove a lane's messages before a position
	Scale            = "scale"          // change the number of replicas
	Reassign         = "reassign"       // move replicas, or else leaders, to other brokers
	Elect            = "elect"          // make the topic's leader step down
	ElectConsumer    = "elect-consumer" // make a consumer's leader step down
)

// The requests that are no operation by themselves.
const (
	CreateTopic    = "create-topic"
	DeleteTopic    = "delete-topic"
	CreateConsumer = "create-consumer"
	DeleteConsumer = "delete-consumer"
)

// ReplicasSetting is the setting for a topic's first number of replicas. Every system has it.
const ReplicasSetting = "replicas"

// OperationWord stands in place of a setting's name, as in operation=scale.
const OperationWord = "operation"

// Menu lists what the topics of a system can draw. A value that is listed twice is drawn twice
// as often.
type Menu struct {
	Settings   []Setting
	Operations []string
	Scales     []int // the numbers of replicas that the operation Scale can ask for
}

// Setting is one setting of a topic.
type Setting struct {
	Name   string
	Values []string
}

// Alone returns the part of the menu that works with a single broker.
func (m Menu) Alone() Menu {
	needsCluster := func(operation string) bool {
		return slices.Contains([]string{Scale, Reassign, Elect, ElectConsumer}, operation)
	}
	alone := Menu{
		Settings:   slices.Clone(m.Settings),
		Operations: slices.DeleteFunc(slices.Clone(m.Operations), needsCluster),
	}
	for i, s := range alone.Settings {
		if s.Name == ReplicasSetting {
			alone.Settings[i].Values = []string{"1"}
		}
	}
	return alone
}

// The rules that a system documents for a topic with given settings. The checker judges the topic
// by them.
const (
	RuleRemovesFinished = "removes-finished" // a message is removed once it is finished
	RuleNeedsConsumer   = "needs-consumer"   // a message is stored only while its lane has a consumer
	RuleCumulative      = "cumulative"       // a finish sets the consumer's offset, so a late one can move it back
	RuleUnsynced        = "unsynced"         // a message is acknowledged before it is synced
	RuleLazyFinish      = "lazy-finish"      // a single replica confirms a finish before it writes it
	RuleLazyTrim        = "lazy-trim"        // a trim is confirmed up to a minute before it is written
	RuleDeletesByID     = "deletes-by-id"    // a late deletion cannot hit a later topic of the same name
	RuleLimit           = "limit"            // only the newest Limit positions are sure to be stored
)

// Limit is the number of messages that a topic with RuleLimit retains.
const Limit = 40
