// Package nsqdir reads the data directory of a stopped nsqd. It never changes the directory.
//
//	dir, err := nsqdir.Open("/var/lib/nsqd")
//	defer dir.Close()
//	for _, topic := range dir.Topics {
//		problems, err := topic.Read(false, func(r nsqdir.Record) error { ... })
//	}
//
// nsqd.dat lists the topics and channels in JSON. Each has a disk queue, named TOPIC or
// TOPIC:CHANNEL, which consists of NAME.diskqueue.meta.dat and the numbered data files
// NAME.diskqueue.NNNNNN.dat. The first is text: the depth, "file,offset" of the read position
// and the same of the write position, on three lines. A data file is a sequence of records
// with big-endian numbers and no checksum:
//
//	4 bytes    size of the rest
//	8 bytes    timestamp, in ns since the Unix epoch
//	2 bytes    attempts
//	16 bytes   ID, in hexadecimal digits
//	the rest   body
//
// # What pestle import-nsq does with a directory
//
// With access control, the token needs the admin permission for the topics.
//
//   - Topics and channels are created, and paused if they were. Existing ones keep their messages
//     and settings.
//   - Only the channel itself receives its backlog, in the order in which a restarted nsqd would
//     deliver it. Messages that were in nsqd's memory at the stop come last.
//   - Every channel receives the topic's own backlog, shown as "(all)", after its own.
//   - IDs, timestamps and attempts are new. nsqd does not save delays, so deferred messages are
//     due at once.
//
// A channel cannot take its backlog while its topic is paused in the cluster, for example by the
// import of another nsqd. The import then stops with TOPIC_PAUSED.
//
// With --json, the result has status (done, incomplete, or failed with an error), dry_run,
// messages, already_imported, queues and problems. A queue has topic, channel, paused, messages
// and notes, and a problem has file, offset and reason.
//
// # Interruptions
//
// Run the same command again. Nothing is lost, and the cluster skips the batches that it already
// has, even if they have been consumed since. Each batch of up to 1 MiB has an idempotency key.
// Messages are imported twice only in these cases:
//
//   - The cluster has forgotten the keys. That can begin after 32,768 batches in one data group,
//     or sooner if producers use idempotency keys too.
//   - nsqd has run on the directory in between.
//   - The broker's --max-msg-size or --max-body-size was below 1 MiB, and has changed.
//
// # Damaged directories
//
// The import continues after data that it cannot read, reports each problem, and exits with code
// 1. A dry run finds the same problems, except for messages that are too large.
//
//   - If nsqd.dat is damaged or missing: The names come from the queue files. Paused states, and
//     channels that have no files, are lost.
//   - If a .meta.dat file is damaged: The queue is read from the start of its oldest file.
//   - If a data file is missing, truncated or damaged: Reading continues at the next message.
//   - If nsqd has renamed a file to .bad: It is imported only with --include-bad.
//   - If a message exceeds the broker's --max-msg-size: It is skipped. A later import takes it if
//     the limit has been raised.
//
// The traces of a crash of nsqd cause only a note. A queue that nsqd.dat lacks is imported if it
// has messages. If a .meta.dat file is old or missing, the messages that were consumed after nsqd
// last saved its position are imported again.
//
// nsqd's files have no checksums. Damage inside a body cannot be detected, and the last message
// before a damaged place may be affected too.
package nsqdir
