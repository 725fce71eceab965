// Package client publishes to and consumes from Pestle's broker. It fails over between nodes and
// clusters, repeats a publish only if that cannot store it twice, and extends the lease of a
// message while its handler runs. It also works with nsqd, within the features that nsqd has.
//
//	c, err := client.Dial(ctx, client.Config{Addresses: []string{"a:4150", "b:4150", "c:4150"}})
//	if err != nil {
//		return err
//	}
//	defer c.Close()
//	_, err = c.Publish(ctx, client.Message{Topic: "orders", Key: customer, IdempotencyKey: id, Body: body})
//
//	err = c.Channel("orders", "billing").Consume(ctx, func(ctx context.Context, d *client.Delivery) error {
//		return bill(ctx, d.Body) // nil finishes the message, and an error retries it
//	}, client.Concurrency(8))
//
// docs/broker/clients.md has a first program.
//
// The rest of this comment is the contract that this package and the Python library both keep.
// client/python/README.md has what is special to Python.
//
//  1. Every delivery gets exactly one answer or is reported lost, whatever its handler returns,
//     raises or forgets.
//  2. Credit, lease extension and cancellation follow from the state of each delivery.
//  3. Every publish has one outcome, which reaches its own caller.
//  4. A shutdown waits for the work that was accepted, or reports what it abandoned.
//  5. One bad topic, handler or node does not harm the others, and pending publishes stay within
//     the configured limits.
//
// Delivery is still at least once: a failover just after an answer can repeat the message.
// seeded_test.go and programs_test.go test these rules.
//
// # Connections
//
// A client has one connection to each cluster for publishing, and one for each subscription or
// channel that it fetches from. Each starts at a random node, and moves to the next at once after
// a failure. A node that is silent for two heartbeats, 10 s by default, has failed. When all nodes
// have failed, the client waits for about 0.5 s, doubling up to MaxBackoff. Host names are
// resolved at every connection, and no directory is asked.
//
// If all nodes refuse the client for a lasting reason, such as a revoked token, the state is Fatal
// and calls fail. A subscription then ends, and the publisher continues as after Backoff.
//
// ClientID must differ between processes. Subscriptions after the first add /2, /3 and so on.
//
// With several clusters, consumers read from all, and messages go to the reachable ones in turn. A
// message with a key, or else with an idempotency key, always goes to one cluster, and waits while
// that one is down. It is the cluster with the greatest SHA-256 of its name, a zero byte and the
// key, so every publisher needs the same names.
//
// After SetToken, later publishes use the new token. Subscriptions use it when they reconnect, as
// they do when the old one is revoked, so set the new one first.
//
// # Publishing
//
// Publish retries until its context ends, so give it a deadline. The outcome is a Receipt,
// ErrNotStored, or ErrOutcomeUnknown if some attempt was sent and not refused. The error also
// wraps its cause, such as a BrokerError.
//
//   - Without a connection, or after a temporary refusal such as READ_ONLY_DEGRADED or TOPIC_FULL,
//     the client retries after 25 ms, doubling up to 1 s. It also tries other nodes, unless the
//     topic is full.
//   - After a lost connection or QUORUM_LOST, it retries only a message with an idempotency key.
//     The client invents no such keys. A topic remembers a key for at least 30 s, or for its
//     deduplication window. The retry states its age, and the broker refuses it with KEY_FORGOTTEN
//     if the key may be forgotten. The outcome is then unknown. That check needs feature level 5.
//   - After an invalid message or a lasting refusal, such as E_UNAUTHORIZED, it gives up.
//
// PublishAsync returns once the message is in the buffer, and passes the result to a callback. The
// context applies until the result, so do not pass that of a request which ends sooner; a
// handler's context is safe. Callbacks run one at a time, and must not publish or flush.
//
// A publish waits for room in the buffer, for earlier publishes with its topic and key, for a
// connection, and for its response. A deadline or a cancellation decides its outcome at once. A
// sent attempt nevertheless keeps its room, and holds up its key, until its response or the end of
// its connection.
//
//   - The buffer holds up to MaxPendingBytes, or one message of any size. Headers and keys count
//     too. A connection copies only what it is about to write: about 256 KiB and one message.
//   - One topic takes at most four fifths of the bytes that the others leave. While the broker
//     refuses a topic, its publishes do not count toward MaxPending for other topics. The same
//     holds for the keys of a cluster that is down.
//   - A forbidden topic fails only its own publishes.
//   - A node without a majority is left, even if the client has only one address.
//   - One key carries one message for each round trip, so that retries keep its order. A failed
//     message does not stop the later ones, and after an unknown outcome it may be stored behind
//     them. Above that rate, publishes are sent just before their deadlines, and many outcomes are
//     unknown. Use more keys, or wait for each receipt.
//
// # A busy cluster
//
// A busy node refuses a publish with REFUSED, and the library retries it.
//
//   - The client stays if all nodes are busy. It tries each of its other addresses once, and then
//     keeps its connection. It looks again after a minute.
//   - A retry needs time for its response. It is sent only if the deadline leaves 0.1 s plus twice
//     the time that the slowest refusal took, or 5 s if that is less. Otherwise the publish fails
//     at once as *not stored*, with the code REFUSED.
//
// An attempt that is unanswered at the deadline still has an unknown outcome. A broker may take 5
// s to respond, so choose a longer timeout than that.
//
// # Batches
//
// The wait for a batch succeeds only if all its messages are stored, and fails only for its own
// publishes. Any goroutine, task or thread may publish through a batch, whichever handlers and
// clients exist.
//
// A batch is not atomic. Each message is sent at once, so the others may be stored when one fails.
// Give the messages idempotency keys if a retry must not repeat them.
//
//   - Several publishes fail. The wait reports the first unknown outcome, or else the first
//     failure. *Not stored* is then true of every publish that has failed. Each callback or future
//     has its own result.
//   - A publish is invalid, finds no room in time, is cancelled, or comes after the client has
//     closed. The batch fails, even if the program ignores the error of that call.
//   - A publish is added during a wait. The wait covers it, and ends when no publish of the batch
//     is pending.
//   - A publish is added after a wait. It is sent, and the next wait covers it. A wait cannot know
//     of a call that has yet to be made, so first wait for the code that publishes.
//   - The program waits again, or in several places. Every wait reports the failure. A batch stays
//     failed, so retry with a new one.
//   - A wait is cancelled. The publishes go on, and a later wait has their result.
//   - The client closes. The batch's publishes get their time in the shutdown, and then fail. A
//     wait still works afterwards.
//   - The program never waits. A failure is logged, unless a callback or the publishing call gets
//     it. It fails no flush, but retries the handler's message.
//   - The program publishes with several clients. A batch belongs to one client. Wait for one
//     batch of each.
//
// A batch's publishes use the client's buffer. The batch keeps nothing of a publish that is over,
// apart from at most two errors, and needs no closing.
//
// # Flushing
//
// Flush waits for the asynchronous publishes outside batches, and for their callbacks. It must
// guess whose they are, so prefer a batch. A publish with a callback reports its failure there. A
// publish with neither a batch nor a callback takes more than twice the CPU time, because the
// library must find out which goroutine calls.
//
// A flush reports every failed publish that may be its caller's, and leaves out only those that
// are known to belong to another handler. A publish belongs to a handler if it is made with the
// context of that handler while the handler runs.
//
// The flush of a handler reports, once, the failed publishes that were made with its context, and
// those without a handler's context since it got its message. It leaves out all others.
//
// A flush outside handlers reports every failure, except one of a handler whose own flush has
// reported it. The failure goes to the next call of the goroutine that has published; at least the
// last 100,000 such goroutines are remembered. It also goes to the calls that wait for it, or else
// to the next call, and to every call while a message of any client in the process is unanswered
// whose output it may be.
//
// In a loop over a fetched batch, one failure thus fails the flushes for the rest of the batch. A
// loop that publishes again until Flush succeeds can store its message many times while an
// unrelated handler runs.
//
// A failure without a handler's context can therefore retry healthy messages, and a lasting one
// can make them dead letters. When a flush cannot know whose failure it reports, its error says
// so. Use a batch for those publishes, or pass the context on to the pool.
//
// Start a shared worker outside any handler. Other handlers miss its failures if it publishes with
// that handler's context.
//
// # Deliveries
//
// A delivery waits in the library until a handler takes it. It ends in one of three ways:
//
//   - It is answered: finished, retried, postponed or rejected. A second answer is an error, and
//     is not sent. If the broker refuses a rejection or a postponement, the handler has the
//     message again.
//   - It is given back unseen. Its attempt count rises, but it has not failed. At feature level 2,
//     it counts one failure, except in a shutdown.
//   - It is lost: its lease has ended without an answer, so the broker delivers it again. Only a
//     late finish may still be sent.
//
// A handler's error or panic retries the message as the channel's policy says. Without a policy,
// it is retried without limit, after 1 s, doubling up to 30 s.
//
//   - A handler's context outlives the handler, and ends when the client has closed. To bound its
//     memory, the client keeps only the latest 4,096 contexts whose Done was called. An older one
//     ends only if the program still refers to it or to a context derived from it; its Done
//     channel or a context.AfterFunc is not enough. Give long-lived goroutines a context of your
//     own.
//   - If the topic is deleted, the consumer reconnects and creates it again, with one partition
//     and no policy, unless the broker forbids that.
//
// Fetch takes a batch instead. It returns as soon as there are messages, or with none after its
// wait. Answer each message with Finish, Retry, Postpone or Reject. Its lease is not extended
// unless you call Extend, and a late answer other than Finish gives ErrLeaseLost. An outage gives
// ErrUnavailable, not an empty batch, once the node has noticed that it lacks a majority. Ordered
// channels refuse Fetch.
//
// # A handler's publishes
//
// A finish or a rejection waits for the asynchronous publishes that the handler has started, with
// any client and also through a batch. If one has failed and the handler has not looked at its
// result, the message is retried. That holds for the end of a handler and for an explicit answer,
// which then returns or raises the failure. The handler keeps its place in the concurrency
// meanwhile. A retry or a postponement does not wait.
//
// A handler that has returned no longer counts toward the concurrency while its answer waits. With
// a prefetch above the concurrency, the next handlers start meanwhile, except on an ordered
// channel.
//
// A publish is the handler's if it is made on the handler's goroutine, with its context, or
// through a batch that it created. The handler has looked at a failure if the publish has a
// callback that has run, or if Wait or Flush has returned the failure. An error that PublishAsync
// returns is easily dropped, so it counts as unseen, unless the handler rejects the message with it.
//
// A handler that has looked decides the answer itself. To publish without holding back the answer,
// pass the message to a worker that was started outside any handler. A loop over fetched
// deliveries has no handler, so wait for a batch before you finish them.
//
// # Leases
//
// A lease is lost when its connection ends, its time is up, the broker refuses to extend it or
// delivers the message again, or a shutdown gives it up. The library counts that, and logs it if
// the application has seen the message. No handler starts for a delivery that is known to be lost.
//
// Leases are extended while a message waits or its handler runs, up to the broker's
// --max-msg-timeout. A message that has waited for half of that time is given back, so it does not
// time out behind a slow handler. With the default of 15 minutes, a prefetched message goes back
// after 7.5 minutes, and a handler loses its lease 15 minutes after the message arrived.
//
// A handler learns of a loss from Lost, and from its context, which ends with the cause
// ErrLeaseLost.
//
// # A late finish
//
// If only the time of a lease is up, a finish is still sent, and the broker decides whether it is
// too late. A slow job that succeeded is then not repeated.
//
// Once the program has seen that a lease is lost, only an explicit finish is sent. The library
// cannot tell whether a handler that returns then has done its work. A program sees the loss when
// Lost is true or Extend fails. A handler may also have seen it if anything has waited for its
// context or asked whether that has ended.
//
// Even an explicit finish is refused as too late in these cases:
//
//   - The program has tried another answer.
//   - The program is working on a later copy of the message, for which the broker would take the
//     finish.
//   - An output may be missing: a publish without a handler's context has failed since the
//     delivery, in any client of the process, and is of the kind that a flush reports. In Go, a
//     PublishAsync with the handler's context and no receipt counts too.
//
// # Credit and order
//
// The credit is the prefetch, less one for each handler that still runs after losing its lease.
// With a concurrency of 4 and a prefetch of 8, one such handler leaves a credit of 7. On an
// ordered channel nothing is subtracted, because the next copy of the message waits for that
// handler and uses the credit.
//
// The credit is 0 while all handlers have lost their leases, or the consumer is paused or
// stopping. Waiting messages then go back to their places within a second. So do those of a
// cancelled fetch.
//
// On an ordered channel, two handlers of one consume call never work on the same partition, even
// after a lost lease. If a failover repeats order 1 while its first handler still runs, the copy
// waits for that handler, and order 2 waits for the copy. If the copy goes to another consumer,
// the two handlers can overlap.
//
// # A delivered TTL
//
// Forwarding a delivery's headers does not make the output expire. A delivery has its TTL in a
// field and in the header ##ttl, and the library repeats that header as ##delivered_ttl. A publish
// leaves out this mark, and also ##ttl if the two are equal. The mark survives any copy of the
// headers, such as a row in an outbox, and both libraries know it.
//
// To pass the TTL on, set it on the new message, change ##ttl, or copy ##ttl without the mark.
// Other clients and the HTTP API do not know the mark, so remove both headers before you publish
// with those.
//
// # A shutdown
//
//  1. Deliveries stop, and waiting messages go back to their places in line.
//  2. Running handlers get ShutdownTimeout to publish and answer. After that, they are cancelled
//     if possible, and their deliveries are lost. An unanswered delivery from a loop or a fetch
//     counts as a running handler.
//  3. The node confirms that it has the answers.
//  4. New publishes are refused. Accepted ones get another ShutdownTimeout, and then fail.
//
// When the context of Consume ends, that consumer takes the first three steps. After the fourth,
// the contexts of all handlers end. Consume and Close report abandoned work with ErrAbandoned.
//
// A handler may close its own client. That call starts the shutdown and waits only for pending
// publishes; consume returns when the shutdown is complete.
//
// Closing does not wait for the latest delivery or fetched batch of the goroutine that closes,
// because the caller could be waiting for itself. It gives those back. For other unanswered
// deliveries it waits, and logs a warning at once with their channel and number.
//
// A Go worker that stops in the middle of a batch should give back the rest with Postpone(0), so
// that Close need not wait.
//
// If you pass deliveries to a pool, wait for the pool before you close. Otherwise a message that
// the pool is working on may go back, and be handled twice.
//
// # Tracing
//
// WithTrace adds the W3C headers to every publish with that context. A handler's context already
// has them, so its publishes continue the trace. The client creates no spans. For a tracing
// library, use the maps Message.Headers and Delivery.Headers as carriers.
//
//   - Names match in any case. A message's own traceparent or tracestate wins.
//   - An invalid traceparent is ignored, together with its tracestate.
//   - A tracestate that is not printable ASCII is dropped. One with more than 32 entries or 512
//     bytes loses whole entries.
//   - A context that would make the message exceed a limit is left out.
//
// # Other brokers
//
// At feature level 2, Reject and Postpone are missing. nsqd also lacks Fetch, Ping,
// MaxInFlightBytes, the fields of a receipt, keys, headers, idempotency keys, TTLs and traces.
//
// A missing feature gives errors.ErrUnsupported, except that a context's trace is left out, and
// that Consume retries a message that it cannot reject or postpone. A cluster at feature level 1,
// or of a release before 0.10.0, is not supported. The client has no compression and no atomic
// batches, and receives messages of up to 64 MiB.
package client
