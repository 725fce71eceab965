// Package core is the broker without I/O: one deterministic state machine per node. It
// connects the decision-making layers, chiefly the packages client, delivery and consensus,
// and touches no socket, file or clock. Step takes an event and returns the effects to
// perform. The same events always produce byte-identical effects.
//
//	r := core.NewRecovery(step.Config{})
//	err := r.Load(files, read) // on an error, the node must not start
//	c, err := r.Finish(now, &fx)
//	for {
//		carryOut(&fx) // send, close, write, sync, read …
//		event := wait(c.NextDeadline())
//		c.Step(now, event, &fx)
//	}
//
// # How a change is made
//
// Every change is a log entry. It is proposed to its Raft group, committed, and then
// applied to the group's state. Group 0 holds the metadata: the list of topics and
// channels. The other groups hold partitions and their messages. Applying an entry never
// reads another group. With a single voter, an entry is committed when its journal batch is
// durable, and entries that arrive during a sync form the next batch. No layer above
// package consensus knows the number of voters.
//
// Creating a topic takes several entries: topic-create (group 0), partition-open (the
// partition's group), and for each channel channel-create (group 0) and channel-open (the
// partition's group). An operation that needs the topic waits, and advances with each
// commit. If the node crashes in between, it completes the sequence at the next start.
//
// # Entries in the journal
//
// Package state documents the format of each entry kind. Every journal file except the
// first starts with a checkpoint of each group's state, without message bodies, so the
// oldest file can be removed once no channel needs a message in it. A partition without
// channels needs all of its messages.
package core
