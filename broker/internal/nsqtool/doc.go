// Package nsqtool implements the commands tail, pub, to-file and stat. They work with Pestle
// and with nsqd.
//
//	c := nsqtool.Consumer{Client: client, Source: source, Topics: []string{"orders"}, Channel: "audit", MaxInFlight: 200}
//	count, err := c.Run(ctx, &nsqtool.Printer{Out: os.Stdout})
//
// It takes go-nsq's options, and uses the connection of the client library. The library's Consume
// and Publish do not fit: the tools subscribe at every broker that a directory lists, stop after
// an exact number of messages, and publish atomic batches.
//
// # Connecting
//
// A tool fails at once if it can reach no broker at the start. Later, tail, to-file and stat wait
// for the brokers to return. A directory is asked every 15 seconds, and every second while a
// connection is missing.
//
// With TLS, a broker that declines it is an error. Directories are first asked in plain text and
// without the token, because nsqlookupd has no HTTPS; start the address with https:// to prevent
// that. The token also serves as the secret for nsqd's AUTH.
//
// --consumer-opt and --producer-opt apply go-nsq's options for TLS, compression, auth_secret,
// sample_rate, the client's identity, output buffering, msg_timeout, heartbeat_interval,
// dial_timeout, read_timeout and lookupd_poll_interval. The others have no effect; in particular,
// no message is discarded after max_attempts.
//
// # Publish, print and watch
//
// pub sends its messages in order, in batches of up to 1,000. Like to_nsq, it gives a copy to each
// nsqd among its --nsqd-tcp-address flags. The nodes of one cluster get one copy together, and stand
// in for each other after a failure. A node of 0.10.0, or one that has yet to meet the other members,
// may get a copy of its own; --mode failover sends only one. A batch that is repeated after a failure
// can be stored twice, so the command logs a warning with the line number.
//
// With --channel, tail is one of that channel's consumers. Without it, tail watches: it prints
// copies of new messages, and of the backlog of a topic without channels, and removes nothing. It
// prints a delayed message when it is published. If it falls behind the consumers, it misses what
// they have finished, and logs a warning. nsqd cannot be watched; --channel=tail#ephemeral does
// there what nsq_tail does, and takes the backlog of a topic without channels. With --json, a body
// that is not UTF-8 is in body_base64.
//
// stat finds a cluster's other nodes at their broadcast addresses. If a partition's leader or a
// listed broker does not respond, the line ends in inexact, and exact is false with --json.
//
// # Write messages to files
//
// to-file names and rotates its files as nsq_to_file does. They may be the only copy of their
// messages, so the default directory is the current one and not /tmp, and only their owner and
// group can read them.
//
//   - A message is finished once the file and its directory entry are synced, so a crash can
//     repeat the last messages. Any file error stops the command.
//   - --sync-interval is limited to half the message timeout. A gzip file is readable up to its
//     last sync.
//   - After a crash, the files that were open stay in --work-dir, although their messages are
//     finished.
//   - A body that contains a newline takes several lines. Use pestle tail --json to keep such
//     messages apart.
package nsqtool
