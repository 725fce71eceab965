// Package journalv1 reads the journal of release 0.1.0 (format version 1) and converts it
// to the format of release 0.2.0. It does no I/O.
//
//	var j journalv1.Journal
//	for each journal file, in ascending order { err := j.Feed(number, content) }
//	err := j.Finish()
//	err = j.Convert(target)
//
// Each node of a cluster converts its own journal, without contacting the others. It keeps
// its identity, its Raft terms and votes, and the index and term of every log entry. The
// entries that the node knows to be committed become a checkpoint and copies of the
// unfinished messages. The later entries are translated one by one, and Raft commits or
// discards them as it would after any restart.
//
// The nodes know different commit indexes, so one node has an entry in its checkpoint while
// another applies the entry's translation. Replicas stay equal because of two rules:
//
//   - Converting a state and then applying a translated entry has the same result as
//     applying the original entry and then converting the state.
//   - The translation of an entry depends only on the group's log up to that entry, which
//     is the same on every node that has the entry.
//
//det:ring0
package journalv1
