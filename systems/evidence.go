package systems

import (
	"context"
	"fmt"
	"regexp"
)

// LogClassifier is a System that helps reports to rank the lines of its logs. Time stamps,
// levels, stack traces and panics are recognised without it.
type LogClassifier interface {
	LogPatterns() LogPatterns
}

// LogPatterns holds regular expressions in RE2 syntax, which are matched without regard to
// case. They apply to a log entry after its time stamp, including the lines of a stack
// trace. If several lists match, the first of Ignore, Serious, Expected and Error decides.
//
// Entries that differ only in their numbers are ranked together, so a pattern should not
// depend on the value of a number.
type LogPatterns struct {
	Ignore   []string // entries that reports omit, such as a start-up banner that is logged as a warning
	Serious  []string // signs of damaged, lost or diverged data, at any log level
	Expected []string // normal consequences of faults, such as a lost connection to a peer
	Error    []string // errors that the log level does not mark as such

	// Variable matches the parts of an entry that differ between its repeats, such as random
	// IDs. Numbers and words with digits need no pattern.
	Variable []string
}

// Check returns an error that names the first pattern that is not valid.
func (p LogPatterns) Check() error {
	for _, list := range []struct {
		name     string
		patterns []string
	}{{"ignore", p.Ignore}, {"serious", p.Serious}, {"expected", p.Expected}, {"error", p.Error}, {"variable", p.Variable}} {
		for _, pattern := range list.patterns {
			compiled, err := regexp.Compile("(?i:" + pattern + ")")
			if _, alone := regexp.Compile(pattern); alone != nil {
				err = alone
			}
			if err != nil {
				return fmt.Errorf("the %s pattern %q is not a regular expression: %w", list.name, pattern, err)
			}
			if compiled.MatchString("") {
				return fmt.Errorf("the %s pattern %q matches every line; make it more specific", list.name, pattern)
			}
		}
	}
	return nil
}

// Inspector is a System whose nodes can describe their own state. The harness asks every node
// at the end of a run, when progress stops, and when a node does not come back. For any other
// system it records what Ready and Survey return. The built-in systems ask for:
//
//   - NATS: /jsz, /raftz and /healthz, with streams, consumers, leaders and lagging peers
//   - Kafka: leaders, ISR, the node's log offsets, group state, committed offsets and lag, and
//     the controller
//   - RabbitMQ: ready and unacked messages, online members, alarms, and quorum or stream status
//   - Redis: INFO replication, XINFO GROUPS and XPENDING
//   - NSQ and Pestle: /stats, with depths, in-flight messages, RDY counts and Pestle's Raft roles
//   - ActiveMQ and beanstalkd: the statistics of each queue or tube
type Inspector interface {
	// Inspect asks one node, and must change nothing. If only some queries fail, it returns
	// the other answers together with the error.
	Inspect(ctx context.Context, n Node, of Inspection) (View, error)
}

// Inspection says what to ask a node about.
type Inspection struct {
	Topic    string
	Channels []string
	// All asks for whichever queues exist, because an application has declared its own.
	All bool
	// Compare is true if the faults are over and the producers have stopped. Only then are
	// View.Replicas used, so only then is it worth reading a replica's content.
	Compare bool
	// Nodes lists all nodes that are being asked, for a system whose replicas must agree on
	// which part of their content to describe.
	Nodes []Node
}

// View is one node's own account of a topic.
type View struct {
	Summary  []string       // short lines for reports, the most important first
	Raw      map[string]any // the node's answers, keyed by query and stored as JSON; no credentials
	Replicas []Replica      // the copies that the node holds
}

// Addf adds a line to the summary.
func (v *View) Addf(format string, args ...any) {
	v.Summary = append(v.Summary, fmt.Sprintf(format, args...))
}

// Keep stores the answer to a query.
func (v *View) Keep(query string, answer any) {
	if v.Raw == nil {
		v.Raw = map[string]any{}
	}
	v.Raw[query] = answer
}

// Replica is one node's copy of something that the system replicates. Position and Content
// are phrases for reports, and the harness compares them as text.
type Replica struct {
	Of       string // what is replicated, in the same words on every node, such as "partition 0"
	Current  bool   // the system considers this copy up to date; other copies are not compared
	Position string // how far the copy has come, such as "last sequence 120"
	Content  string // what it holds at that position, such as "118 messages"; "" if unknown

	// Exact says that the system promises equal Content at equal Positions, so that a lasting
	// difference fails the run. Any other lasting difference is only reported.
	Exact bool
}
