# The tests in broker/server compare this file with the routes of the broker, and
# the responses of a running broker with its schemas.
openapi: 3.1.0
info:
  title: Pestle broker
  version: "1"
  license: {name: Apache License 2.0, identifier: Apache-2.0}
  description: |
    The HTTP API that every node serves. Any node accepts any request.

    Later releases may add fields to a response. Any JSON response may have a list `warnings`,
    which repeats the `Warning` headers. A duration is a string such as `500ms`, `1h30m` or `7d`.

    With access control, a request needs one of the permissions in its `x-permission`.

    Parameters go in the query string. Most routes ignore an unknown one, and warn about it. These refuse
    one with 400 `UNKNOWN_PARAMETER`: `/publish`, `/channel/pull`, `/channel/answer`, `/topic/grow`,
    `/topic/deduplication`, `GET /channel/seek`, `/livez`, `/readyz`, `/can-stop`, `/stats/history`,
    `/access` and `DELETE /cluster/replace`.

    Creating, pausing, emptying and deleting apply to all partitions, and return when all have done it. The
    partitions do not act at the same instant. If the response is lost or is `QUORUM_LOST`, the request
    eventually takes effect on all partitions or on none.

    With `--auto-create-topics=false` or `--auto-create-channels=false`, a missing name gives
    `TOPIC_NOT_FOUND` or `CHANNEL_NOT_FOUND`. A node catches up with the cluster before it refuses.
    Ephemeral names and the dead-letter topic of a policy are still created.

    The routes of nsqd 1.3.0 differ in these ways:

    - `/mpub` honours `defer`, refuses bytes after the last message of a binary body, decompresses gzip, and
      refuses any other encoding with 415.
    - An invalid name in `/topic/delete`, `/topic/pause` or `/topic/unpause` gives 400 `INVALID_TOPIC`, not
      404.
    - `/debug/freememory` and `/debug/setblockrate` return 200, not 500.
    - `/stats` and `/info` have more keys, and an error may have a `detail`. Depths and message counts
      survive restarts, and `pub_counts` lists all of a producer's topics.
    - With `--tls-required`, `/livez`, `/readyz`, `/can-stop` and `/healthz` stay open on the plain port.
    - Access control covers HTTP too, and requests from other sites or for unknown host names are refused.
servers:
  - url: http://127.0.0.1:4151
security: [{}, {token: []}, {password: []}, {certificate: []}]
tags: [{name: messages}, {name: topics}, {name: channels}, {name: discovery}, {name: monitoring}, {name: cluster}, {name: access}, {name: node}]

paths:
  /pub:
    post:
      operationId: publish
      summary: Publish one message
      description: |
        The first of these selects the partition: `partition`; `key`, even an empty one, as `(murmur2(key) &
        0x7fffffff) % partitions`; the same hash of the idempotency key. Without any, each node uses the
        partitions in turn. The body is stored as it is, whatever its encoding.

        Idempotency keys are remembered by partition. Finishing or emptying messages forgets no key; deleting
        the topic forgets all.

        A message's own `ttl` is checked when the message is about to be delivered, so until then it counts
        toward the channel's depth. On a topic with `max_length`, the message at the head of each channel is
        also checked every second.

        On every route that publishes, a valid `traceparent` becomes a header of each message, together with
        `tracestate`, by the rules of the client libraries. These two never make a publish fail, and are left
        out below feature level 2.
      tags: [messages]
      x-permission: [publish]
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/key"
        - $ref: "#/components/parameters/header"
        - $ref: "#/components/parameters/ttl"
        - $ref: "#/components/parameters/format"
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/traceparent"
        - $ref: "#/components/parameters/tracestate"
        - $ref: "#/components/parameters/defer"
        - $ref: "#/components/parameters/delay"
        - $ref: "#/components/parameters/deliverAt"
      requestBody: {required: true, content: {application/octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        "200": {$ref: "#/components/responses/Published"}
        default: {$ref: "#/components/responses/Error"}
  /mpub:
    post:
      operationId: publishAtomically
      summary: Publish several messages to one partition, atomically
      description: |
        The messages share the key and the headers. `--max-body-size` applies before and after decompression.
      tags: [messages]
      x-permission: [publish]
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/key"
        - $ref: "#/components/parameters/header"
        - $ref: "#/components/parameters/ttl"
        - $ref: "#/components/parameters/format"
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/traceparent"
        - $ref: "#/components/parameters/tracestate"
        - $ref: "#/components/parameters/defer"
        - $ref: "#/components/parameters/delay"
        - $ref: "#/components/parameters/deliverAt"
        - $ref: "#/components/parameters/binary"
        - $ref: "#/components/parameters/encoding"
      requestBody: {$ref: "#/components/requestBodies/Bodies"}
      responses:
        "200": {$ref: "#/components/responses/Published"}
        default: {$ref: "#/components/responses/Error"}
  /channel/publish:
    post:
      operationId: publishToChannel
      summary: Publish messages that only one channel receives
      description: |
        The messages are not retained for a replay, and only that channel's length counts toward `max_length`.
        The channel must exist, and the topic must not be paused.
      tags: [messages]
      x-permission: [publish]
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/channel"
        - $ref: "#/components/parameters/partition"
        - $ref: "#/components/parameters/key"
        - $ref: "#/components/parameters/header"
        - $ref: "#/components/parameters/ttl"
        - $ref: "#/components/parameters/format"
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/traceparent"
        - $ref: "#/components/parameters/tracestate"
        - $ref: "#/components/parameters/binary"
        - $ref: "#/components/parameters/encoding"
      requestBody: {$ref: "#/components/requestBodies/Bodies"}
      responses:
        "200": {$ref: "#/components/responses/Published"}
        default: {$ref: "#/components/responses/Error"}
  /publish:
    post:
      operationId: publishBatch
      summary: Publish messages that each have their own key and headers, not atomically
      description: |
        The request may have at most `--max-body-size`.

        An unknown field or an invalid message fails the whole request, and nothing is stored. Half of a
        surrogate pair, such as `"\ud83d"`, is invalid. Otherwise the response has a result for each message, in
        order.

        The status is 200 only if every message is stored. Otherwise it is 409 or 503, and each failed result
        has an error code.

        With these results, the status is 503 only if nothing was stored and the node is unavailable for every
        message, as without a majority. You can then send the batch again. After 409, which includes a full
        topic and an unknown outcome, decide by each result's code whether to retry, because a blind retry could
        store other messages twice.

        Messages with the same key are stored in the order of the list, but a later one may be stored although
        an earlier one failed. With an `idempotency_key` on each message, it is safe to send the whole batch
        again.
      tags: [messages]
      x-permission: [publish]
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/encoding"
        - $ref: "#/components/parameters/traceparent"
        - $ref: "#/components/parameters/tracestate"
      requestBody: {required: true, content: {application/json: {schema: {type: array, minItems: 1, maxItems: 1000, items: {$ref: "#/components/schemas/BatchMessage"}}}}}
      responses:
        "200":
          description: Every message is stored.
          content: {application/json: {schema: {$ref: "#/components/schemas/BatchResults"}}}
        "409": {$ref: "#/components/responses/Incomplete"}
        "503": {$ref: "#/components/responses/Incomplete"}
        default: {$ref: "#/components/responses/Error"}
  /channel/pull:
    post:
      operationId: pull
      summary: Wait for messages, and lease them
      description: |
        Like `SUB`, it creates the topic and the channel on first use. A `wait` below 100ms is raised to that.
        The `lease` may be from 1s to `--max-msg-timeout`.

        The response comes soon after the first message, or when the messages have reached 1 MiB. An empty list
        does not prove that the channel is empty, but a node that knows that it lacks a majority responds with
        503 `READ_ONLY_DEGRADED` instead. Give clients and proxies a timeout longer than `wait`. A pull ends
        when its caller disconnects, but the messages of a lost response return only after their lease.

        A node serves all pulls of a channel from one limited subscription. It ends after 30 seconds without
        pulls and without messages that a worker may still finish.

        The statistics and the admin UI list each worker with the client ID `http`, its address, its
        `User-Agent` and its own counts. Behind a proxy, give each worker its own `User-Agent`. A new connection
        continues the row of an idle one with the same host and `User-Agent`.
      tags: [messages]
      x-permission: [subscribe]
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/channel"
        - {name: max, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 1}, description: The most messages to return.}
        - {name: wait, in: query, schema: {$ref: "#/components/schemas/Duration", default: 5s}, description: "How long to wait for the first message, up to 20s."}
        - {name: lease, in: query, schema: {$ref: "#/components/schemas/Duration"}, description: "The time to answer each message; by default, --msg-timeout."}
      responses:
        "200":
          description: The messages.
          content: {application/json: {schema: {$ref: "#/components/schemas/Pulled"}}}
        default: {$ref: "#/components/responses/Error"}
  /channel/answer:
    post:
      operationId: answer
      summary: Finish, retry, postpone, reject or extend pulled messages
      description: |
        - `finish`: The message is done, as with `FIN`. A late finish counts too.
        - `retry`: The message has failed, as with `REQ`. The channel's policy applies.
        - `postpone`: It returns after the delay, and no failure is counted.
        - `reject`: It becomes a dead letter.
        - `extend`: The lease starts again, up to `--max-msg-timeout` after the delivery. The receipt stays
          valid.

        The `delay` of a retry may be up to `--max-req-timeout`. The results and the status are as for
        `/publish`, with `{}` for a success. A result may have these errors:

        - `LEASE_LOST`: The lease has run out, the message was answered before, or the node that delivered it
          has restarted. For a late `finish`, a node remembers the last 32,768 expired leases of a channel for
          `--max-msg-timeout`.
        - `NO_ANSWER`: That node did not respond within 2 seconds, or lost the partition's leader during a late
          `finish`. It is safe to send the answer again.
        - `NO_DEAD_LETTER_TOPIC`: The message cannot be rejected, and is still leased.

        A receipt is an opaque string that stands for one delivery. Delivery is at least once: if the delivering
        node fails, its messages are delivered again, and so may those that were finished just before.
      tags: [messages]
      x-permission: [subscribe]
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/channel"
      requestBody: {required: true, content: {application/json: {schema: {type: array, minItems: 1, maxItems: 1000, items: {$ref: "#/components/schemas/Answer"}}}}}
      responses:
        "200":
          description: Every answer was accepted.
          content: {application/json: {schema: {$ref: "#/components/schemas/BatchResults"}}}
        "409": {$ref: "#/components/responses/Incomplete"}
        "503": {$ref: "#/components/responses/Incomplete"}
        default: {$ref: "#/components/responses/Error"}
  /channel/peek:
    get:
      operationId: peek
      summary: List a channel's unfinished messages without delivering them
      description: |
        The list is in offset order, and includes the messages that a paused topic holds back. One request reads
        up to 64 MiB, so a search can return no messages and still have a `next`. With `state=dead`, `partition`
        refers to the dead-letter topic, and `attempts` counts failures.

        Only a partition's leader knows which messages are in flight. Another node answers from the replicated
        state and sets `exact` to false: it lags by about 20 ms, and it shows a message that timed out as in
        flight and a redelivered one as waiting.
      tags: [messages]
      x-permission: [read]
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/channel"
        - $ref: "#/components/parameters/partition"
        - {name: state, in: query, schema: {type: string, enum: [waiting, in_flight, deferred, dead]}, description: "By default, all states except dead."}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 10}, description: The most messages to return.}
        - {name: from, in: query, schema: {type: string}, description: The field next of the previous response.}
        - {name: contains, in: query, schema: {type: string}, description: "Text that the body, key, ID or a header must contain, in any case."}
      responses:
        "200":
          description: One page of messages.
          content: {application/json: {schema: {$ref: "#/components/schemas/Peek"}}}
        default: {$ref: "#/components/responses/Error"}
  /log:
    get:
      operationId: readLog
      summary: Read the stored messages of a partition
      tags: [messages]
      x-permission: [read]
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/partition"
        - {name: offset, in: query, schema: {type: integer, minimum: 0}, description: The first offset.}
        - {name: count, in: query, schema: {type: integer, minimum: 1, maximum: 64, default: 1}, description: The most messages to return.}
        - {name: format, in: query, schema: {type: string, enum: [json, text], default: json}, description: The format of the response.}
      responses:
        "200":
          description: The messages.
          content: {application/json: {schema: {$ref: "#/components/schemas/Log"}}, text/plain: {schema: {type: string}}}
        default: {$ref: "#/components/responses/Error"}
  /message/cancel:
    post:
      operationId: cancelMessage
      summary: Remove a delayed message that is not due yet
      description: |
        It fails with `MESSAGE_ALREADY_DUE` if the delay has ended. Otherwise it is like `/message/delete`.
      tags: [messages]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/id"
      responses:
        "200": {$ref: "#/components/responses/Empty"}
        default: {$ref: "#/components/responses/Error"}
  /message/delete:
    post:
      operationId: deleteMessage
      summary: Remove a message in any state
      description: |
        Afterwards the message is not delivered again, not even by a replay. A delivery that was already on its
        way still arrives. The bytes stay in the journal until their file is freed. Removing a message searches
        the channel's deferred messages, which takes about a millisecond for each million of them.
      tags: [messages]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/id"
      responses:
        "200": {$ref: "#/components/responses/Empty"}
        default: {$ref: "#/components/responses/Error"}
  /topic/create:
    post:
      operationId: createTopic
      summary: Create a topic, unless it exists
      description: |
        - Asking for an existing topic with another count gives 409 `PARTITION_COUNT_MISMATCH`. Without
          `partitions`, any existing topic is accepted.
        - Clients may start before their topic is set up. If one created the topic by using it, and it has no
          ordered channel, the first request with a higher count adds the partitions.
      tags: [topics]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/topic"
        - {name: partitions, in: query, schema: {type: integer, minimum: 1, maximum: 1024}, description: "Without it, a new topic has one partition."}
      responses:
        "200": {$ref: "#/components/responses/Empty"}
        default: {$ref: "#/components/responses/Error"}
  /topic/grow:
    post:
      operationId: growTopic
      summary: Add partitions to a topic
      description: |
        The request is safe to repeat, and takes effect wholly or not at all. A topic with an ordered channel
        gives 409 `ORDER_AT_RISK`, unless `reorder` is set. Doubling the count moves half of the keys, and most
        other changes move more.

        Stored messages stay where they are, with their IDs, and clients stay connected. Publishes wait for
        about a tenth of a second, or until all of the topic's data groups have a leader. A new partition has
        every channel, policy, pause and retention limit before its first message. Limits that apply to each
        partition, such as `max_length`, then allow more in total, and the partitions of an ordered channel are
        rebalanced.

        **Idempotency keys stay valid.** A retry is recognized in the partition that stored the first attempt. A
        node that lags behind the change refuses an idempotent publish with `PARTITIONS_CHANGED`; nothing was
        stored, so retry.

        With a deduplication window, the old partitions keep their share of `max_keys`, and each new one gets
        the same share, as long as the total stays within 1,000,000. Beyond that, and when you set the window
        again, `max_keys` is divided anew, and the old partitions keep their larger share for one more window.
      tags: [topics]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/reorder"
        - {name: partitions, in: query, required: true, schema: {type: integer, minimum: 1, maximum: 1024}, description: The new number of partitions.}
      responses:
        "200":
          description: The old and the new number.
          content: {application/json: {schema: {$ref: "#/components/schemas/Growth"}}}
        default: {$ref: "#/components/responses/Error"}
  /topic/delete:
    post:
      operationId: deleteTopic
      summary: Delete a topic with its channels and messages
      tags: [topics]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/topic"
      responses:
        "200": {$ref: "#/components/responses/Empty"}
        default: {$ref: "#/components/responses/Error"}
  /topic/empty:
    post:
      operationId: emptyTopic
      summary: Discard the messages that no channel has received
      description: |
        It also discards the retained messages.
      tags: [topics]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/topic"
      responses:
        "200": {$ref: "#/components/responses/Empty"}
        default: {$ref: "#/components/responses/Error"}
  /topic/pause:
    post:
      operationId: pauseTopic
      summary: Stop passing new messages to the channels
      tags: [topics]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/topic"
      responses:
        "200": {$ref: "#/components/responses/Empty"}
        default: {$ref: "#/components/responses/Error"}
  /topic/unpause:
    post:
      operationId: unpauseTopic
      summary: Resume a paused topic
      tags: [topics]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/topic"
      responses:
        "200": {$ref: "#/components/responses/Empty"}
        default: {$ref: "#/components/responses/Error"}
  /topic/retention:
    get:
      operationId: getRetention
      summary: Show a topic's limits
      tags: [topics]
      x-permission: [read]
      parameters:
        - $ref: "#/components/parameters/topic"
      responses:
        "200": {$ref: "#/components/responses/Retention"}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: setRetention
      summary: Replace a topic's limits
      description: |
        A limit that the body leaves out is removed, and the response warns about that. If neither `max_age` nor
        `max_bytes` is left, the messages that were stored only for a replay are discarded. The response counts
        them in `discarded_count`, as does `/topic/apply`, also in a dry run.

        An unfinished message expires only under `ttl`, `drop_oldest` or `"keep_unfinished": false`.

        - A message that is too old is never delivered. Without a consumer, it expires within about a second.
        - A message never expires while a consumer holds it, or while it waits for a delay or a requeue. The age
          of a delayed message counts from its due time. On a topic without channels, the messages behind a
          delayed one expire only once `max_age` and `max_bytes` no longer retain them.
        - With `refuse`, a publish that does not fit stores nothing. It gets `TOPIC_FULL`. Messages in flight
          and deferred ones count toward the length. A batch of more than `max_length` messages can never fit,
          and gets `BATCH_TOO_BIG`.
        - `refuse` does not apply to `max_bytes`. To bound a backlog without losing messages, use `max_length`.
        - With `drop_oldest`, only waiting messages count, and not those for which a consumer has unused `RDY`.
          Partitions in which messages have waited for half a second divide that `RDY` among them. The next in
          line is dropped first; a requeued or delayed message joins the line when it is due. A burst first
          fills the consumers, and the rest is trimmed about 20 ms later. For example, with `max_length` 100 and
          an idle consumer with `RDY` 10, a burst of 150 messages delivers the first 10, drops the next 40 and
          keeps the last 100.
        - When you set `max_age` or `max_bytes`, the messages that are stored at that moment are retained too.
          `/topic/empty` discards the retained messages. `/channel/empty` does not.
        - Messages that were published while the topic was paused do not expire until it is resumed. With
          `refuse`, they do count toward `max_length`.

        `max_bytes` is approximate if sizes vary, because a message in an older journal file counts with the
        mean size of its index page. It limits the messages, not the files. A retained topic can take up to four
        times its size on disk, even if the other topics are small and idle: one of their messages is enough to
        keep an old journal file until it is compacted.
      tags: [topics]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/topic"
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RetentionLimits"}}}}
      responses:
        "200": {$ref: "#/components/responses/Retention"}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteRetention
      summary: Remove a topic's limits
      tags: [topics]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/topic"
      responses:
        "200": {$ref: "#/components/responses/Retention"}
        default: {$ref: "#/components/responses/Error"}
  /topic/deduplication:
    get:
      operationId: getDeduplication
      summary: Show a topic's deduplication window
      tags: [topics]
      x-permission: [read]
      parameters:
        - $ref: "#/components/parameters/topic"
      responses:
        "200": {$ref: "#/components/responses/Deduplication"}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: setDeduplication
      summary: Replace a topic's deduplication window
      description: |
        A key is remembered for `window` after the publish that stored it, and no longer. No other topic can
        shorten the window. Without a window, a key lasts at least 30 s, and the topics of a data group share
        32,768 older keys. Beyond that, the topics with the most of them forget their oldest.
      tags: [topics]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/topic"
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/DeduplicationWindow"}}}}
      responses:
        "200": {$ref: "#/components/responses/Deduplication"}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteDeduplication
      summary: Remove a topic's deduplication window
      tags: [topics]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/topic"
      responses:
        "200": {$ref: "#/components/responses/Deduplication"}
        default: {$ref: "#/components/responses/Error"}
  /topic/apply:
    post:
      operationId: applyTopics
      summary: Create and configure the topics and channels of a topics file
      tags: [topics]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/reorder"
        - {name: dry_run, in: query, schema: {type: boolean, default: false}, description: Only list the changes.}
        - {name: prune, in: query, schema: {type: boolean, default: false}, description: Remove the settings that a listed topic or channel omits.}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/TopicsFile"}}}}
      responses:
        "200":
          description: The changes.
          content: {application/json: {schema: {$ref: "#/components/schemas/Changes"}}}
        default: {$ref: "#/components/responses/Error"}
  /channel/create:
    post:
      operationId: createChannel
      summary: Create a channel, unless it exists
      description: |
        `start` takes the positions of a seek, and applies only if the channel is new. The request is atomic,
        and safe to repeat. A topic's first channel skips the waiting messages before its position.
      tags: [channels]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/channel"
        - $ref: "#/components/parameters/start"
        - $ref: "#/components/parameters/partition"
      responses:
        "200":
          description: The body is empty, unless a new channel was given a start.
          content: {application/json: {schema: {$ref: "#/components/schemas/Seek"}}, text/plain: {schema: {type: string}}}
        default: {$ref: "#/components/responses/Error"}
  /channel/delete:
    post:
      operationId: deleteChannel
      summary: Delete a channel with its messages
      description: |
        Its consumers are disconnected, and create it again if they reconnect.
      tags: [channels]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/channel"
      responses:
        "200": {$ref: "#/components/responses/Empty"}
        default: {$ref: "#/components/responses/Error"}
  /channel/empty:
    post:
      operationId: emptyChannel
      summary: Discard a channel's unfinished messages
      description: |
        It discards the waiting, deferred and in-flight messages.
      tags: [channels]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/channel"
      responses:
        "200": {$ref: "#/components/responses/Empty"}
        default: {$ref: "#/components/responses/Error"}
  /channel/pause:
    post:
      operationId: pauseChannel
      summary: Stop delivering
      description: |
        Messages in flight can still be finished.
      tags: [channels]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/channel"
      responses:
        "200": {$ref: "#/components/responses/Empty"}
        default: {$ref: "#/components/responses/Error"}
  /channel/unpause:
    post:
      operationId: unpauseChannel
      summary: Resume a paused channel
      tags: [channels]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/channel"
      responses:
        "200": {$ref: "#/components/responses/Empty"}
        default: {$ref: "#/components/responses/Error"}
  /channel/policy:
    get:
      operationId: getPolicy
      summary: Show a channel's policy for retries and order
      tags: [channels]
      x-permission: [read]
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/channel"
      responses:
        "200": {$ref: "#/components/responses/Policy"}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: setPolicy
      summary: Replace a channel's policy for retries and order
      description: |
        The body replaces the whole policy, so `{}` selects the defaults. The channel must exist, and its policy
        is deleted with it. When the request returns, the policy applies on every partition. The package
        broker/internal/policy has the rules for failures and dead letters.
      tags: [channels]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/channel"
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Policy"}}}}
      responses:
        "200": {$ref: "#/components/responses/Policy"}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deletePolicy
      summary: Remove a channel's policy for retries and order
      tags: [channels]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/channel"
      responses:
        "200": {$ref: "#/components/responses/Policy"}
        default: {$ref: "#/components/responses/Error"}
  /channel/redrive:
    get:
      operationId: getRedrive
      summary: Show the progress of a redrive
      tags: [channels]
      x-permission: [read]
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/channel"
      responses:
        "200": {$ref: "#/components/responses/Redrive"}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: startRedrive
      summary: Start to return a channel's dead letters to it
      description: |
        Of chosen dead letters, those that are gone or belong to another channel are skipped, so compare `moved`
        with `chosen` in the status.

        - It takes the dead letters of that channel that are stored when it starts. Those that every channel of
          the dead-letter topic has finished are gone, unless the topic retains them. A message that dies again
          waits for the next redrive.
        - Each message goes to the end of its original partition with a new ID, no failures and no dead-letter
          headers. No other channel receives it.
        - The same entry removes the dead letter from its topic, for all channels. A redrive continues after a
          leader change or restart, and moves no message twice.
        - The dead letters of one Raft group return in the order in which they died. The redrive waits while the
          topic is paused, the disk is full, or the channel has `max_length` unfinished messages, even with
          `drop_oldest`. It also waits for a paused dead-letter topic to be resumed, if that has received dead
          letters during the pause.
        - A second redrive replaces the running one, for example to change the rate.

        A redrive finds only the dead letters in the Raft groups that have a partition of the topic. Others can
        exist after the topic was deleted and created again, or after the salvage of a dead-letter topic that is
        shared or has several partitions. The status counts all messages in other groups as `unsearched`.
        `pestle channel redrive --wait` then exits with 3, unless all chosen dead letters have moved or a peek
        shows that the channel has none left. To reach them, consume them from their topic, or grow the topic
        into every data group, which resumes the redrive there.
      tags: [channels]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/channel"
        - {name: rate, in: query, schema: {type: integer, minimum: 1, maximum: 1000000}, description: "As in the body, for a request without one."}
        - {name: from, in: query, schema: {$ref: "#/components/schemas/Name"}, description: "As in the body, for a request without one."}
      requestBody: {required: false, content: {application/json: {schema: {$ref: "#/components/schemas/RedriveRequest"}}}}
      responses:
        "200": {$ref: "#/components/responses/Redrive"}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: cancelRedrive
      summary: Cancel the rest of a redrive
      tags: [channels]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/channel"
      responses:
        "200": {$ref: "#/components/responses/Redrive"}
        default: {$ref: "#/components/responses/Error"}
  /channel/seek:
    get:
      operationId: previewSeek
      summary: Count what a seek or a new channel would skip and replay
      tags: [channels]
      x-permission: [read]
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/channel"
        - $ref: "#/components/parameters/start"
        - $ref: "#/components/parameters/partition"
        - {name: to, in: query, schema: {$ref: "#/components/schemas/Position"}, description: The position of a seek. Give either to or start.}
      responses:
        "200":
          description: The counts.
          content: {application/json: {schema: {$ref: "#/components/schemas/Seek"}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: seek
      summary: Move a channel to another position
      description: |
        The channel then delivers every stored message from the position on, as if for the first time. A time
        selects the first message whose timestamp is not before it. An offset needs `partition` if the topic has
        several. With an offset or a message ID, only that partition moves.

        The direction is decided for each partition:

        - A seek goes forwards to `latest`, to an offset or ID after the newest message that the channel has
          ever delivered, or to a time that is later than a message without a delay which still waits for its
          first delivery. It skips the earlier unfinished messages, even delayed ones.
        - Any other seek goes backwards. The earlier unfinished messages stay, with their delays, attempts and
          failures. Only the part of an earlier replay that the channel has not come to is skipped, apart from
          messages that are not due yet.

        Consumers stay connected. The messages that they hold are taken back, and a late `FIN` for one of them
        fails. A message that stays counts no failure for that, and an attempt only if its leader had sent
        it. From the position on, attempts, failure counts and requeue delays start again, but a message
        that was published with a delay is still never early. Without `max_age` or `max_bytes`, only the
        messages that some channel has not finished are left to replay.

        The `ttl` of a replayed message, and its own time to live, count from the channel's latest seek.
        `max_age` still counts from the publish or the due time. Replayed messages do not count toward
        `max_length`. `drop_oldest` never drops them, and trims the later messages once the replay is over.

        A replay includes the messages that became dead letters. If the channel has not finished the redriven
        copy of one, it receives both. A redriven copy, like a message from `/channel/publish`, never reaches
        another channel, from feature level 3.

        A seek is atomic in each partition. If it fails with `QUORUM_LOST`, repeat it.
      tags: [channels]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/channel"
        - $ref: "#/components/parameters/partition"
        - {name: to, in: query, required: true, schema: {$ref: "#/components/schemas/Position"}, description: The new position.}
      responses:
        "200":
          description: The counts.
          content: {application/json: {schema: {$ref: "#/components/schemas/Seek"}}}
        default: {$ref: "#/components/responses/Error"}
  /lookup:
    get:
      operationId: lookUpTopic
      summary: List the nodes and channels of a topic
      tags: [discovery]
      x-permission: [lookup]
      parameters:
        - $ref: "#/components/parameters/topic"
      responses:
        "200":
          description: nsqlookupd's answer. Without NSQ's Accept header, it also has the fields status_code, status_txt and data.
          content: {application/json: {schema: {$ref: "#/components/schemas/Lookup"}}}
        default: {$ref: "#/components/responses/Error"}
  /topics:
    get:
      operationId: listTopics
      summary: List the topics
      tags: [discovery]
      x-permission: [lookup]
      responses:
        "200":
          description: The names.
          content: {application/json: {schema: {$ref: "#/components/schemas/Topics"}}}
        default: {$ref: "#/components/responses/Error"}
  /channels:
    get:
      operationId: listChannels
      summary: List the channels of a topic
      tags: [discovery]
      x-permission: [lookup]
      parameters:
        - $ref: "#/components/parameters/topic"
      responses:
        "200":
          description: The names.
          content: {application/json: {schema: {$ref: "#/components/schemas/Channels"}}}
        default: {$ref: "#/components/responses/Error"}
  /nodes:
    get:
      operationId: listNodes
      summary: List the nodes that take clients
      tags: [discovery]
      x-permission: [lookup]
      responses:
        "200":
          description: The nodes.
          content: {application/json: {schema: {$ref: "#/components/schemas/Nodes"}}}
        default: {$ref: "#/components/responses/Error"}
  /topic/tombstone:
    post:
      operationId: tombstoneTopic
      summary: Refuse nsqadmin's tombstone with 409 TOMBSTONE_NOT_SUPPORTED
      tags: [discovery]
      x-permission: [admin]
      parameters:
        - {name: topic, in: query, schema: {type: string}, description: The topic.}
        - {name: node, in: query, schema: {type: string}, description: It is ignored.}
      responses:
        default: {$ref: "#/components/responses/Error"}
  /livez:
    get:
      operationId: checkAlive
      summary: Check that the node responds
      description: |
        It fails if the event loop has not responded for 2 s. A long recovery, a lost majority and a full disk
        do not count.
      tags: [monitoring]
      security: []
      responses:
        "200": {$ref: "#/components/responses/OK"}
        "503": {$ref: "#/components/responses/Unhealthy"}
        default: {$ref: "#/components/responses/Error"}
  /readyz:
    get:
      operationId: checkReady
      summary: Check that the node should get clients
      description: |
        - A node is not ready until it has caught up with every group once since its start. It is not ready
          while it is stopping, quarantined, no member or cut off from a majority, or while its disk hangs or
          its access file is broken. A full disk counts only while a majority has room.
        - A node is also not ready while it catches up later: while it copies a snapshot, or lags a second or
          two behind a leader. After two more seconds it gives up its leaderships, if a majority of the nodes is
          current.
      tags: [monitoring]
      security: []
      responses:
        "200": {$ref: "#/components/responses/OK"}
        "503": {$ref: "#/components/responses/Unhealthy"}
        default: {$ref: "#/components/responses/Error"}
  /healthz:
    get:
      operationId: checkHealth
      summary: Check that every group has a working leader
      description: |
        It fails if the node is quarantined, stopping or catching up, a group has no leader, or the disk hangs
        or is full. An election causes a 503 for less than a second.
      tags: [monitoring]
      security: []
      responses:
        "200": {$ref: "#/components/responses/OK"}
        "503": {$ref: "#/components/responses/Unhealthy"}
        default: {$ref: "#/components/responses/Error"}
  /ping:
    get:
      operationId: ping
      summary: Check the node's health, as with nsqd
      description: |
        It is like `/healthz`, but elections and catching up do not affect it.
      tags: [monitoring]
      security: []
      responses:
        "200": {$ref: "#/components/responses/OK"}
        "500": {$ref: "#/components/responses/Unhealthy"}
        default: {$ref: "#/components/responses/Error"}
  /can-stop:
    get:
      operationId: checkCanStop
      summary: Check that the cluster keeps its majority without a node
      description: |
        It fails if some group would lack a majority of voters that respond, hear each other, have disk space,
        and apply within 2 s what was committed before the request.

        - `can-stop` reserves nothing, so stop one node at a time.
        - With fewer than three voters, the answer is always no (`NO_SPARE_NODE`).
        - If full disks already refuse publishes, disk space does not count, so that you can restart a node to
          grow its disk.
      tags: [monitoring]
      security: []
      parameters:
        - {name: node, in: query, schema: {type: integer, minimum: 1}, description: "By default, the queried node."}
      responses:
        "200": {$ref: "#/components/responses/OK"}
        default: {$ref: "#/components/responses/Error"}
  /stats:
    get:
      operationId: getStats
      summary: Show the statistics of topics, channels and clients
      description: |
        It has nsqd's fields, filters and text layout.

        Topics and channels are sorted by name. The filter `channel` leaves out the topics without that channel.
        Each node lists only the clients that are connected to it, with their own counters. A producer's
        `pub_counts` has the number of messages that the connection has sent to each topic, for its first 1,000
        topics. `backend_depth` is always 0. With more than 1,000 topics, the numbers of different topics in
        `/stats` or `/metrics` can be from different moments.

        The counters of a topic and its channels are sums over its partitions, but its `group` and `leads`
        describe partition 0. Redriven messages count in `message_count` again, and those in backoff in
        `deferred_count`.

        The scope selects what `depth`, `message_count` and `message_bytes` include.

        In-flight, deferred, requeued and timed-out messages are counted only by a partition's leader
        (`"leads":true`), in both scopes and wherever the consumer is connected. With `cluster`, another node
        includes the in-flight and deferred messages in `depth`.

        A request without `scope` gets `cluster`, unless it comes from nsqadmin or `nsq_stat`. The broker
        recognises these two by the header `Accept: application/vnd.nsq; version=1.0`, and gives them `node`.
        They show true totals if they query every node.

        `--stats-scope` sets one default for all callers. Choose `node` for an exporter or agent that adds up
        the nodes, and `cluster` if nsqadmin can reach only one node.

        A node that knows no leader for a partition counts that partition itself. During an election or a
        network partition, the sum can therefore be too high. It is too low between the death of a leader and
        the moment when the other nodes notice it.

        A channel's `removed` and `pestle_channel_removed_total` count the messages that have left it, by cause:

        - `finished`: the message was finished by a consumer, or was outside its sample.
        - `dead_letter`: the message became a dead letter.
        - `ttl`, `max_age`, `max_bytes`, `max_length`: the message exceeded that limit of its topic. Its own time to live
          counts as `ttl`.
        - `expired`: the message exceeded one of those limits at feature level 2.
        - `deleted`: the message was cancelled or deleted by its ID. At level 2, this includes `redriven`.
        - `redriven`: the message was a dead letter, and a redrive took it.
        - `emptied`: the message was discarded by `/channel/empty`.
        - `skipped`: the message was passed over by a seek.

        A topic's `removed` and `pestle_topic_removed_total` count the messages that no channel had received yet
        (`expired`, `deleted`, `redriven` and `emptied`), and the unfinished messages of deleted channels
        (`channel_deleted`). All of these counts are replicated. Except for `dead_letter`, `expired` and a
        channel's `deleted`, they start with the first publish or delivery at feature level 3.

        A topic's `refused` counts the messages of well-formed publishes that stored nothing, by error code, and
        `duplicate_count` counts those that had a known idempotency key. Each node counts the publishes that it
        has answered since it started, so add up the nodes. A node also logs `TOPIC_FULL`, once a minute for
        each topic.

        With `--e2e-processing-latency-percentile 0.5,0.99`, each topic and channel reports these percentiles of
        the time from publish to `FIN` as `e2e_processing_latency`, in nanoseconds. Without the flag, nothing is
        measured.

        - The values cover between a half and the whole of `--e2e-processing-latency-window-time`, which is 10
          minutes by default. They are accurate to about 3%.
        - The partition's leader measures them, wherever the consumer is connected. A node without measurements
          reports a `count` of 0.
        - They include messages that a sampling consumer has skipped.

        With `--statsd-address HOST:PORT`, each node sends nsqd's keys for topics, channels, memory and latency
        by UDP, at startup and then every `--statsd-interval`. The numbers have the scope `node`, so add up the
        nodes. With the default `--statsd-prefix`, a key looks like
        `nsq.mq1_example_com_4151.topic.orders.depth`.

        - Under `topic.T.`, the counters are `message_count` and `message_bytes`. The gauges are `depth`,
          `backend_depth`, and for each percentile a key such as `e2e_processing_latency_99`.
        - Under `topic.T.channel.C.`, the counters are `message_count`, `requeue_count` and `timeout_count`. The
          gauges are those of a topic, and `in_flight_count`, `deferred_count` and `clients`.
        - Under `mem.`, the counter is `gc_runs`. The gauges are the fields of `memory`, except `gc_total_runs`.

        The message counters are approximate for the interval in which a partition's leader changes, because the
        old and the new leader report at different moments.
      tags: [monitoring]
      x-permission: [read, metrics]
      parameters:
        - $ref: "#/components/parameters/format"
        - $ref: "#/components/parameters/onlyTopic"
        - $ref: "#/components/parameters/onlyChannel"
        - {name: include_clients, in: query, schema: {type: boolean, default: true}, description: List consumers and producers.}
        - {name: include_idle, in: query, schema: {type: boolean, default: false}, description: List the connections that have neither published nor subscribed.}
        - {name: include_mem, in: query, schema: {type: boolean, default: true}, description: Include the memory statistics.}
        - {name: scope, in: query, schema: {type: string, enum: [cluster, node]}, description: "Count all messages, or those of the partitions that this node leads."}
      responses:
        "200":
          description: The statistics.
          content: {application/json: {schema: {$ref: "#/components/schemas/Stats"}}, text/plain: {schema: {type: string}}}
        default: {$ref: "#/components/responses/Error"}
  /stats/history:
    get:
      operationId: getHistory
      summary: Show the last hour's depths and totals
      description: |
        A node takes a sample every 10 s, and keeps one a minute after five minutes. The samples are in memory,
        so a restart loses them. Only the first 2,048 topics and channels have samples of their own; a node with
        more samples once a minute.
      tags: [monitoring]
      x-permission: [read, metrics]
      parameters:
        - $ref: "#/components/parameters/onlyTopic"
        - $ref: "#/components/parameters/onlyChannel"
      responses:
        "200":
          description: The samples.
          content: {application/json: {schema: {$ref: "#/components/schemas/History"}}}
        default: {$ref: "#/components/responses/Error"}
  /metrics:
    get:
      operationId: getMetrics
      summary: Show the metrics
      description: |
        In an alert rule, take the maximum of `pestle_group_state` over all nodes, because a follower that hears
        from its leader reports 0.
      tags: [monitoring]
      x-permission: [metrics]
      responses:
        "200":
          description: Prometheus's text format.
          content: {text/plain: {schema: {type: string}}}
        default: {$ref: "#/components/responses/Error"}
  /cluster:
    get:
      operationId: getCluster
      summary: Show the members and the Raft groups
      tags: [cluster]
      x-permission: [read, metrics]
      responses:
        "200":
          description: This node's view.
          content: {application/json: {schema: {$ref: "#/components/schemas/ClusterStatus"}}}
        default: {$ref: "#/components/responses/Error"}
  /cluster/transfer:
    post:
      operationId: transferLeadership
      summary: Transfer the leadership of a group to a node
      tags: [cluster]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/node"
        - {name: group, in: query, required: true, schema: {type: string}, description: "A number, metadata or all."}
      responses:
        "200": {$ref: "#/components/responses/OK"}
        default: {$ref: "#/components/responses/Error"}
  /cluster/drain:
    post:
      operationId: drainNode
      summary: Keep all leadership away from a node
      tags: [cluster]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/node"
        - {name: undo, in: query, schema: {type: boolean, default: false}, description: End the drain.}
      responses:
        "200": {$ref: "#/components/responses/OK"}
        default: {$ref: "#/components/responses/Error"}
  /cluster/add:
    post:
      operationId: addNode
      summary: Add a node
      tags: [cluster]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/node"
        - {name: address, in: query, required: true, schema: {type: string}, description: "Its peer address, as HOST:PORT."}
      responses:
        "200": {$ref: "#/components/responses/OK"}
        default: {$ref: "#/components/responses/Error"}
  /cluster/remove:
    post:
      operationId: removeNode
      summary: Remove a node
      tags: [cluster]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/node"
      responses:
        "200": {$ref: "#/components/responses/OK"}
        default: {$ref: "#/components/responses/Error"}
  /cluster/replace:
    post:
      operationId: replaceNode
      summary: Replace a node with a new one
      tags: [cluster]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/node"
        - {name: new, in: query, schema: {type: integer, minimum: 1}, description: "The ID of the new node. Without new and address, the old node is only removed."}
        - {name: address, in: query, schema: {type: string}, description: The peer address of the new node.}
      responses:
        "200": {$ref: "#/components/responses/OK"}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: cancelReplacement
      summary: Cancel the replacement of a node
      tags: [cluster]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/node"
      responses:
        "200": {$ref: "#/components/responses/OK"}
        default: {$ref: "#/components/responses/Error"}
  /cluster/upgrade:
    post:
      operationId: upgradeCluster
      summary: Start to raise the feature level
      description: |
        The upgrade is complete when `level` in `GET /cluster` has risen.
      tags: [cluster]
      x-permission: [admin]
      responses:
        "200": {$ref: "#/components/responses/OK"}
        default: {$ref: "#/components/responses/Error"}
  /backup:
    get:
      operationId: takeBackup
      summary: Stream a backup of the whole cluster
      tags: [cluster]
      x-permission: [admin]
      parameters:
        - {name: allow_unreadable, in: query, schema: {type: boolean, default: false}, description: Continue if a message cannot be read.}
      responses:
        "200":
          description: The backup. After a later failure, the node breaks the connection.
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        default: {$ref: "#/components/responses/Error"}
  /whoami:
    get:
      operationId: whoAmI
      summary: Show the name and grants of the caller
      tags: [access]
      responses:
        "200":
          description: The caller.
          content: {application/json: {schema: {$ref: "#/components/schemas/Caller"}}}
        default: {$ref: "#/components/responses/Error"}
  /access:
    get:
      operationId: listAccessRules
      summary: List the access rules
      tags: [access]
      x-permission: [admin]
      responses:
        "200": {$ref: "#/components/responses/Access"}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: addAccessRule
      summary: Add a token or a certificate
      tags: [access]
      x-permission: [admin]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/AccessRule"}}}}
      responses:
        "200": {$ref: "#/components/responses/Access"}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: revokeAccessRule
      summary: Revoke a token or a certificate
      tags: [access]
      x-permission: [admin]
      parameters:
        - {name: name, in: query, required: true, schema: {type: string}, description: The name of the rule.}
        - {name: kind, in: query, schema: {type: string, enum: [token, certificate], default: token}, description: The kind of the rule.}
      responses:
        "200": {$ref: "#/components/responses/Access"}
        default: {$ref: "#/components/responses/Error"}
  /info:
    get:
      operationId: getInfo
      summary: Show the node's addresses and limits
      tags: [node]
      security: []
      responses:
        "200":
          description: As in nsqd.
          content: {application/json: {schema: {$ref: "#/components/schemas/Info"}}}
        default: {$ref: "#/components/responses/Error"}
  /config/{option}:
    get:
      operationId: getOption
      summary: Show a setting of this node
      description: |
        The value has nsqd's form: a duration is in nanoseconds, and `log_level` is 1 (debug) to 5 (fatal).
      tags: [node]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/option"
      responses:
        "200": {$ref: "#/components/responses/Option"}
        default: {$ref: "#/components/responses/Error"}
    put:
      operationId: setOption
      summary: Change log_level or nsqlookupd_tcp_addresses until the node restarts
      description: |
        The body is the level's name, or a JSON list of addresses. An unknown key, or one that cannot be
        changed, gives 400 `INVALID_OPTION`. A bad value gives 400 `INVALID_VALUE`, and an empty body or one
        above 64 KiB gives 413.
      tags: [node]
      x-permission: [admin]
      parameters:
        - $ref: "#/components/parameters/option"
      requestBody: {required: true, content: {text/plain: {schema: {type: string}}}}
      responses:
        "200": {$ref: "#/components/responses/Option"}
        default: {$ref: "#/components/responses/Error"}
  /debug/pprof/{profile}:
    get:
      operationId: getProfile
      summary: Take one of Go's runtime profiles
      tags: [node]
      x-permission: [admin]
      parameters:
        - {name: profile, in: path, required: true, schema: {type: string}, description: "Such as heap, goroutine, profile, trace, cmdline or symbol."}
        - {name: seconds, in: query, schema: {type: integer, minimum: 1}, description: How long to record.}
        - {name: debug, in: query, schema: {type: integer, minimum: 0}, description: "Above 0, the profile is text."}
      responses:
        "200":
          description: The profile.
          content: {application/octet-stream: {schema: {type: string, format: binary}}, text/plain: {schema: {type: string}}}
        default: {$ref: "#/components/responses/Error"}
  /debug/setblockrate:
    put:
      operationId: setBlockRate
      summary: Set the sampling rate of the block profile
      tags: [node]
      x-permission: [admin]
      parameters:
        - {name: rate, in: query, required: true, schema: {type: integer, minimum: 0}, description: In nanoseconds. 0 turns the profile off.}
      responses:
        "200": {$ref: "#/components/responses/Empty"}
        default: {$ref: "#/components/responses/Error"}
  /debug/freememory:
    post:
      operationId: freeMemory
      summary: Return unused memory to the operating system
      tags: [node]
      x-permission: [admin]
      responses:
        "200": {$ref: "#/components/responses/Empty"}
        default: {$ref: "#/components/responses/Error"}

components:
  securitySchemes:
    token: {type: http, scheme: bearer}
    password: {type: http, scheme: basic, description: The password is the token.}
    certificate: {type: mutualTLS}

  parameters:
    topic: {name: topic, in: query, required: true, schema: {$ref: "#/components/schemas/Name"}, description: The topic.}
    channel: {name: channel, in: query, required: true, schema: {$ref: "#/components/schemas/Name"}, description: The channel.}
    onlyTopic: {name: topic, in: query, schema: {$ref: "#/components/schemas/Name"}, description: Include only this topic.}
    onlyChannel: {name: channel, in: query, schema: {$ref: "#/components/schemas/Name"}, description: Include only this channel.}
    partition: {name: partition, in: query, schema: {type: integer, minimum: 0}, description: The number of a partition.}
    node: {name: node, in: query, required: true, schema: {type: integer, minimum: 1}, description: The ID of a node.}
    id: {name: id, in: query, required: true, schema: {$ref: "#/components/schemas/MessageID"}, description: The message.}
    key: {name: key, in: query, schema: {type: string}, description: "Up to 1,024 bytes. Messages with one key go to one partition."}
    header: {name: header, in: query, schema: {type: array, items: {type: string}, maxItems: 64}, description: "The headers of the message, each as NAME:VALUE."}
    ttl: {name: ttl, in: query, schema: {$ref: "#/components/schemas/Duration"}, description: The duration after which an unfinished message expires.}
    defer: {name: defer, in: query, schema: {type: integer, minimum: 0}, description: "A delay in milliseconds, of at most --max-defer-timeout."}
    delay: {name: delay, in: query, schema: {$ref: "#/components/schemas/Duration"}, description: "A duration of up to 100 years. Give only one of defer, delay and deliver_at."}
    deliverAt: {name: deliver_at, in: query, schema: {type: string, format: date-time}, description: The earliest time of delivery.}
    format: {name: format, in: query, schema: {type: string, enum: [text, json], default: text}, description: The format of the response.}
    binary: {name: binary, in: query, schema: {type: boolean, default: false}, description: "The body is a count, and then the size and bytes of each message. The numbers are 4 bytes, big-endian."}
    idempotencyKey: {name: Idempotency-Key, in: header, schema: {type: string, minLength: 1, maxLength: 255}, description: "A publish that repeats a recent key stores nothing, and gets the first receipt."}
    traceparent: {name: traceparent, in: header, schema: {type: string}, description: "A W3C trace context, which becomes a header of each message that has none."}
    tracestate: {name: tracestate, in: header, schema: {type: string}, description: It is stored together with traceparent.}
    encoding: {name: Content-Encoding, in: header, schema: {type: string, enum: [gzip]}, description: The body is compressed.}
    reorder: {name: reorder, in: query, schema: {type: boolean, default: false}, description: Add partitions even if a channel is ordered.}
    start: {name: start, in: query, schema: {$ref: "#/components/schemas/Position"}, description: Where a new channel starts.}
    option: {name: option, in: path, required: true, schema: {type: string}, description: "The key in the configuration file, such as log_level."}

  requestBodies:
    Bodies:
      description: One message on each line, unless binary is set.
      required: true
      content: {application/octet-stream: {schema: {type: string, format: binary}}}

  responses:
    Empty:
      description: The request has taken effect. The body is empty.
    OK:
      description: The text OK.
      content: {text/plain: {schema: {type: string}}}
    Unhealthy:
      description: The reason why the check failed.
      content: {text/plain: {schema: {type: string}}, application/json: {schema: {$ref: "#/components/schemas/Error"}}}
    Error:
      description: The request failed. The code in the field message says whether it may have had an effect.
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}
    Incomplete:
      description: With BATCH_INCOMPLETE, the results say which items failed. With another code, the whole request failed.
      content: {application/json: {schema: {anyOf: [{$ref: "#/components/schemas/BatchResults"}, {$ref: "#/components/schemas/Error"}]}}}
    Published:
      description: The messages are on the disks of a majority. The body is OK, unless format is json.
      content: {application/json: {schema: {$ref: "#/components/schemas/Receipt"}}, text/plain: {schema: {type: string}}}
    Retention:
      description: The limits in force.
      content: {application/json: {schema: {$ref: "#/components/schemas/TopicRetention"}}}
    Deduplication:
      description: The window in force.
      content: {application/json: {schema: {$ref: "#/components/schemas/TopicDeduplication"}}}
    Policy:
      description: The policy in force.
      content: {application/json: {schema: {$ref: "#/components/schemas/ChannelPolicy"}}}
    Redrive:
      description: The latest redrive.
      content: {application/json: {schema: {$ref: "#/components/schemas/ChannelRedrive"}}}
    Access:
      description: The rules.
      content: {application/json: {schema: {$ref: "#/components/schemas/Access"}}}
    Option:
      description: The value in force. A string is sent as text.
      content: {application/json: {schema: {}}, text/plain: {schema: {type: string}}}

  schemas:
    Name: {type: string, pattern: "^[.a-zA-Z0-9_-]+(#ephemeral)?$", maxLength: 64}
    Duration: {type: string, pattern: '^(0|(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|ms|s|m|h|d))+)$', examples: [500ms, 1h30m, 7d]}
    MessageID: {type: string, pattern: "^[0-9a-f]{16}$"}
    Position: {type: string, description: "earliest, latest, an RFC 3339 time, an age such as -1h, an offset or a message ID."}
    Growth:
      type: object
      required: [topic, partitions, previous_partitions]
      properties:
        topic: {type: string}
        partitions: {type: integer}
        previous_partitions: {type: integer}
    RetentionLimits:
      type: object
      description: Each limit applies to each partition.
      properties:
        max_age: {$ref: "#/components/schemas/Duration", description: "Keep finished messages for this duration."}
        max_bytes: {type: [integer, string], description: "Keep finished messages while they are among the newest that fit in this size, such as 1GiB."}
        keep_unfinished: {type: boolean, default: true, description: "If false, max_age and max_bytes also discard unfinished messages. It needs one of them."}
        ttl: {$ref: "#/components/schemas/Duration", description: The age at which an unfinished message expires.}
        max_length: {type: integer, description: The most unfinished messages of any channel.}
        when_full: {type: string, enum: [refuse, drop_oldest]}
    TopicRetention:
      type: object
      required: [topic, retention]
      properties:
        topic: {type: string}
        retention: {oneOf: [{$ref: "#/components/schemas/RetentionLimits"}, {type: "null"}]}
        retained_count: {type: integer, description: Messages that are stored only for a replay.}
        discarded_count: {type: integer, description: Retained messages that the request has discarded.}
    DeduplicationWindow:
      type: object
      required: [window]
      properties:
        window: {$ref: "#/components/schemas/Duration", description: The duration for which an idempotency key is remembered.}
        max_keys: {type: integer, maximum: 1000000, default: 1000000}
    TopicDeduplication:
      type: object
      required: [topic, deduplication]
      properties:
        topic: {type: string}
        deduplication: {oneOf: [{$ref: "#/components/schemas/DeduplicationWindow"}, {type: "null"}]}
    ChannelPolicy:
      type: object
      required: [topic, channel, policy]
      properties:
        topic: {type: string}
        channel: {type: string}
        policy: {oneOf: [{$ref: "#/components/schemas/Policy"}, {type: "null"}]}
    RedriveRequest:
      type: object
      properties:
        rate: {type: integer, minimum: 1, maximum: 1000000, default: 100, description: Messages a second.}
        from: {type: string, description: "The topic that holds the dead letters; by default, that of the policy."}
        ids: {type: array, maxItems: 256, items: {$ref: "#/components/schemas/MessageID"}, description: "By default, all dead letters."}
    ChannelRedrive:
      type: object
      required: [topic, channel, redrive]
      properties:
        topic: {type: string}
        channel: {type: string}
        redrive:
          type: [object, "null"]
          required: [state, from, rate, moved]
          properties:
            state: {type: string, enum: [running, done]}
            from: {type: string}
            rate: {type: integer}
            moved: {type: integer}
            chosen: {type: integer, description: The number of IDs in the request.}
            unsearched: {type: integer, description: The messages of the dead-letter topic in Raft groups that the redrive cannot reach. They may belong to other topics.}
    TopicsFile:
      type: object
      required: [topics]
      properties:
        topics:
          type: array
          items:
            type: object
            required: [name]
            properties:
              name: {$ref: "#/components/schemas/Name"}
              partitions: {type: integer, minimum: 1, maximum: 1024}
              retention: {$ref: "#/components/schemas/RetentionLimits"}
              deduplication: {$ref: "#/components/schemas/DeduplicationWindow"}
              channels:
                type: array
                items:
                  type: object
                  required: [name]
                  properties:
                    name: {$ref: "#/components/schemas/Name"}
                    policy: {$ref: "#/components/schemas/Policy"}
    Changes:
      type: object
      required: [dry_run, changes]
      properties:
        dry_run: {type: boolean}
        changes:
          type: array
          items:
            type: object
            required: [action, topic]
            properties:
              action: {type: string, description: Such as create topic or set policy.}
              topic: {type: string}
              channel: {type: string}
              old: {type: object}
              new: {type: object}
              discarded_count: {type: integer, description: Retained messages that the change discards.}
    Caller:
      type: object
      required: [protected, kind, name, allow]
      properties:
        protected: {type: boolean, description: The broker has access control.}
        kind: {type: string}
        name: {type: string}
        allow: {type: array, items: {type: string}}
    # Generated from here on: .ci/run fix
    Access:
      type: object
      required: [entries, unconfirmed_nodes, unprotected_nodes]
      properties:
        entries: {type: [array, "null"], items: {$ref: "#/components/schemas/AccessRule"}}
        unconfirmed_nodes: {type: [array, "null"], items: {type: integer, format: int64}, description: "nodes that are not known to have the cluster's rules"}
        unprotected_nodes: {type: [array, "null"], items: {type: integer, format: int64}, description: "nodes that run without access control"}
    AccessRule:
      type: object
      required: [kind, allow]
      properties:
        kind: {type: string, description: "token or certificate; in a list, also anonymous"}
        name: {type: string, description: "of a certificate, its common name"}
        sha256: {type: string, description: "of the token, in hexadecimal; never in a response"}
        expires: {type: string, format: date-time}
        allow: {type: [array, "null"], items: {type: string}}
        source: {type: string, description: "in a response: SourceCluster or SourceFile"}
    Answer:
      type: object
      additionalProperties: false
      oneOf:
        - {properties: {action: {enum: [finish, extend]}, reason: {maxLength: 0}}, not: {required: [delay]}}
        - {properties: {action: {const: retry}, reason: {maxLength: 0}}}
        - {properties: {action: {const: postpone}, reason: {maxLength: 0}}, required: [delay]}
        - {properties: {action: {const: reject}}, not: {required: [delay]}}
      required: [receipt, action]
      properties:
        receipt: {type: string, minLength: 1, description: "from the pulled message"}
        action: {type: string, enum: [extend, finish, postpone, reject, retry], description: "finish, retry, postpone, reject or extend"}
        delay: {type: string, $ref: "#/components/schemas/Duration", description: "a duration; required for postpone, and optional for retry"}
        reason: {type: string, maxLength: 1024, description: "only for reject; up to 1,024 bytes"}
    BatchMessage:
      type: object
      additionalProperties: false
      oneOf: [{required: [body]}, {required: [body_base64]}]
      properties:
        body: {type: string, minLength: 1, description: "the message as text; give this or body_base64"}
        body_base64: {type: string, contentEncoding: base64, minLength: 4, description: "the message in base64"}
        key: {type: string, maxLength: 1024, description: "messages with the same key go to the same partition"}
        partition: {type: integer, format: int64, minimum: 0, maximum: 2147483647, description: "overrides the key's partition"}
        idempotency_key: {type: string, minLength: 1, maxLength: 255, description: "a message that repeats a recent one is not stored again"}
        headers: {type: object, additionalProperties: {type: string}, maxProperties: 64, propertyNames: {pattern: '^[^:\x00-\x1f\x7f-\x9f]{1,255}$'}}
        delay: {type: string, $ref: "#/components/schemas/Duration", description: "a duration such as 90s or 30d"}
        ttl: {type: string, $ref: "#/components/schemas/Duration", description: "a duration after which the message expires"}
    BatchResult:
      type: object
      properties:
        id: {type: string}
        ids: {type: array, items: {type: string}}
        partition: {type: integer, format: int64}
        offset: {type: integer, format: int64}
        duplicate: {type: boolean}
        error: {$ref: "#/components/schemas/Error", description: "absent if the item has succeeded"}
    BatchResults:
      type: object
      required: [results]
      properties:
        message: {type: string, description: "BATCH_INCOMPLETE if an item has failed"}
        detail: {type: string}
        results: {type: [array, "null"], items: {$ref: "#/components/schemas/BatchResult"}, description: "in the order of the request"}
    Channel:
      type: object
      required: [channel_name, depth, backend_depth, in_flight_count, deferred_count, message_count, requeue_count, timeout_count, client_count, clients, paused, e2e_processing_latency, finished_below, expired_count, removed_count, oldest_message_age_ms, dead_letter_count, redriven_count, retrying_count, relayed_count]
      properties:
        channel_name: {type: string}
        depth: {type: integer, format: int64, description: "waiting messages, excluding in-flight and deferred ones"}
        backend_depth: {type: integer, format: int64}
        in_flight_count: {type: integer, format: int64}
        deferred_count: {type: integer, format: int64}
        message_count: {type: integer, format: int64}
        requeue_count: {type: integer, format: int64}
        timeout_count: {type: integer, format: int64}
        client_count: {type: integer, format: int64}
        clients: {type: [array, "null"], items: {$ref: "#/components/schemas/Connection"}, description: "null if include_clients is false"}
        paused: {type: boolean}
        e2e_processing_latency: {$ref: "#/components/schemas/Latency"}
        finished_below: {type: integer, format: int64, description: "every offset below this one is finished; not an NSQ key"}
        expired_count: {type: integer, format: int64}
        removed_count: {type: integer, format: int64, description: "cancelled or deleted by ID"}
        removed: {type: object, additionalProperties: {type: integer, format: int64}, description: "all messages that have left the channel, by cause"}
        oldest_message_age_ms: {type: integer, format: int64}
        dead_letter_count: {type: integer, format: int64}
        redriven_count: {type: integer, format: int64}
        retrying_count: {type: integer, format: int64}
        policy: {type: object, description: "as in GET /channel/policy"}
        relayed_count: {type: integer, format: int64, description: "part of in_flight_count that went through the relay"}
        owner: {$ref: "#/components/schemas/Owner", description: "only on an ordered channel of a topic with one partition"}
    Channels:
      type: object
      required: [channels]
      properties:
        channels: {type: [array, "null"], items: {type: string}}
    ClusterStatus:
      type: object
      required: [node, health, members, draining, groups, level]
      properties:
        node: {type: integer, format: int64}
        health: {type: string, description: "\"OK\", or the reason why publishes are refused or soon may be"}
        quarantine: {type: string, description: "why this node has stopped participating; empty if it has not"}
        members: {type: [array, "null"], items: {$ref: "#/components/schemas/MemberStatus"}}
        draining: {type: [array, "null"], items: {type: integer, format: int64}, description: "nodes that must not become leader"}
        groups: {type: [array, "null"], items: {$ref: "#/components/schemas/GroupStatus"}, description: "sorted by group; group 0 holds the metadata"}
        level: {type: integer, format: int64, description: "the cluster's feature level"}
        cluster_number: {type: integer, format: int64, description: "the first hexadecimal digit of the cluster's message IDs"}
        joining: {type: array, items: {$ref: "#/components/schemas/JoiningStatus"}, description: "members that do not vote in every group yet"}
        leaving: {type: array, items: {type: integer, format: int64}, description: "removed or replaced nodes that a group still needs"}
        removed: {type: array, items: {type: integer, format: int64}, description: "nodes whose removal is complete"}
        peer_tls: {$ref: "#/components/schemas/PeerTLSStatus", description: "nil if the node has no peer address"}
    Connection:
      type: object
      required: [client_id, hostname, version, remote_address, state, ready_count, in_flight_count, message_count, finish_count, requeue_count, connect_ts, sample_rate, deflate, snappy, user_agent, topology_zone, topology_region, tls, tls_cipher_suite, tls_version, tls_negotiated_protocol, tls_negotiated_protocol_is_mutual, relayed_count, connection]
      properties:
        client_id: {type: string}
        hostname: {type: string}
        version: {type: string}
        remote_address: {type: string}
        state: {type: integer, format: int64}
        ready_count: {type: integer, format: int64}
        in_flight_count: {type: integer, format: int64}
        message_count: {type: integer, format: int64}
        finish_count: {type: integer, format: int64}
        requeue_count: {type: integer, format: int64}
        connect_ts: {type: integer, format: int64, description: "seconds since the Unix epoch"}
        sample_rate: {type: integer, format: int64}
        deflate: {type: boolean}
        snappy: {type: boolean}
        user_agent: {type: string}
        authed: {type: boolean}
        auth_identity: {type: string}
        auth_identity_url: {type: string}
        topology_zone: {type: string}
        topology_region: {type: string}
        pub_counts: {type: array, items: {$ref: "#/components/schemas/PubCount"}}
        tls: {type: boolean}
        tls_cipher_suite: {type: string}
        tls_version: {type: string}
        tls_negotiated_protocol: {type: string}
        tls_negotiated_protocol_is_mutual: {type: boolean}
        relayed_count: {type: integer, format: int64, description: "part of in_flight_count that came through the relay"}
        connection: {type: integer, format: int64, description: "not an NSQ key"}
    Deduplication:
      type: object
      required: [keys, window_ms]
      properties:
        keys: {type: integer, format: int64}
        window_ms: {type: integer, format: int64, description: "how far back a retry is recognized"}
    Error:
      type: object
      required: [message]
      properties:
        message: {type: string, description: "for programs, such as TOPIC_NOT_FOUND"}
        detail: {type: string, description: "for people; its wording may change"}
    GroupStatus:
      type: object
      required: [group, role, state, term, lead, first, commit, applied, last]
      properties:
        group: {type: integer, format: int64}
        role: {type: string, description: "follower, candidate, leader or learner"}
        state: {type: string, description: "healthy, degraded, read-only or electing"}
        term: {type: integer, format: int64}
        lead: {type: integer, format: int64, description: "ID of the leader; 0 if unknown"}
        first: {type: integer, format: int64}
        commit: {type: integer, format: int64}
        applied: {type: integer, format: int64}
        last: {type: integer, format: int64}
        peers: {type: array, items: {$ref: "#/components/schemas/PeerStatus"}, description: "set only if the queried node is the leader"}
    History:
      type: object
      required: [samples]
      properties:
        samples: {type: [array, "null"], items: {$ref: "#/components/schemas/Sample"}, description: "the oldest first"}
    Info:
      type: object
      required: [version, broadcast_address, hostname, http_port, tcp_port, start_time, max_heartbeat_interval, max_output_buffer_size, max_output_buffer_timeout, max_deflate_level, topology_zone, topology_region, start_time_ns]
      properties:
        version: {type: string}
        broadcast_address: {type: string}
        hostname: {type: string}
        http_port: {type: integer, format: int64}
        tcp_port: {type: integer, format: int64}
        start_time: {type: integer, format: int64}
        max_heartbeat_interval: {type: integer, format: int64}
        max_output_buffer_size: {type: integer, format: int64}
        max_output_buffer_timeout: {type: integer, format: int64}
        max_deflate_level: {type: integer, format: int64}
        topology_zone: {type: string}
        topology_region: {type: string}
        https_port: {type: integer, format: int64, description: "not in NSQ"}
        start_time_ns: {type: integer, format: int64, description: "not in NSQ; StartTime in nanoseconds"}
    JoiningStatus:
      type: object
      required: [node, reachable, voting_groups, pending_messages]
      properties:
        node: {type: integer, format: int64}
        reachable: {type: boolean, description: "the queried node has heard from it recently"}
        voting_groups: {type: integer, format: int64, description: "number of groups in which it votes"}
        pending_messages: {type: integer, format: int64, description: "upper bound on the messages that it still has to copy"}
        replaces: {type: integer, format: int64, description: "the member that is removed once it has joined; set from feature level 3 on"}
    Latency:
      type: object
      required: [count, percentiles]
      properties:
        count: {type: integer, format: int64}
        percentiles: {type: [array, "null"], items: {$ref: "#/components/schemas/Percentile"}, description: "null unless percentiles are configured"}
    LinkStatus:
      type: object
      required: [node, outgoing, incoming]
      properties:
        node: {type: integer, format: int64}
        outgoing: {type: string}
        incoming: {type: string}
    Log:
      type: object
      required: [topic, messages]
      properties:
        topic: {type: string}
        partition: {type: integer, format: int64}
        messages: {type: [array, "null"], items: {$ref: "#/components/schemas/LogMessage"}}
    LogMessage:
      type: object
      required: [offset, timestamp, body]
      properties:
        offset: {type: integer, format: int64}
        timestamp: {type: integer, format: int64, description: "publish time, in ns since the Unix epoch"}
        body: {type: [string, "null"], contentEncoding: base64, description: "base64-encoded in the JSON"}
        key: {type: string}
        headers: {type: object, additionalProperties: {type: string}}
        id: {type: string}
    Lookup:
      type: object
      required: [channels, producers]
      properties:
        channels: {type: [array, "null"], items: {type: string}}
        producers: {type: [array, "null"], items: {$ref: "#/components/schemas/Producer"}}
    MemberStatus:
      type: object
      required: [id, address, learner, version, supported_level, prepared_level]
      properties:
        id: {type: integer, format: int64}
        address: {type: string}
        learner: {type: boolean, description: "the node replicates the log but cannot vote yet"}
        pending_messages: {type: integer, format: int64, description: "upper bound on the messages that it still has to copy for its current snapshots"}
        tag: {type: integer, format: int64, description: "a random number that lasts as long as the member's data; missing until the queried node has met it"}
        version: {type: string, description: "empty until the node has announced it"}
        supported_level: {type: integer, format: int64, description: "highest feature level of the member's release"}
        prepared_level: {type: integer, format: int64, description: "feature level that a release needs to open the member's data"}
        tcp_address: {type: string, description: "host:port for clients"}
        http_address: {type: string}
        https_address: {type: string}
        serving: {type: boolean, description: "the member is alive and takes new clients"}
    Memory:
      type: object
      required: [heap_objects, heap_idle_bytes, heap_in_use_bytes, heap_released_bytes, gc_pause_usec_100, gc_pause_usec_99, gc_pause_usec_95, next_gc_bytes, gc_total_runs]
      properties:
        heap_objects: {type: integer, format: int64}
        heap_idle_bytes: {type: integer, format: int64}
        heap_in_use_bytes: {type: integer, format: int64}
        heap_released_bytes: {type: integer, format: int64}
        gc_pause_usec_100: {type: integer, format: int64}
        gc_pause_usec_99: {type: integer, format: int64}
        gc_pause_usec_95: {type: integer, format: int64}
        next_gc_bytes: {type: integer, format: int64}
        gc_total_runs: {type: integer, format: int64}
    Node:
      type: object
      required: [remote_address, hostname, broadcast_address, tcp_port, http_port, version, tombstones, topics]
      properties:
        remote_address: {type: string}
        hostname: {type: string}
        broadcast_address: {type: string}
        tcp_port: {type: integer, format: int64}
        http_port: {type: integer, format: int64}
        version: {type: string}
        topology_zone: {type: string}
        topology_region: {type: string}
        node_id: {type: integer, format: int64}
        tombstones: {type: [array, "null"], items: {type: boolean}}
        topics: {type: [array, "null"], items: {type: string}}
    Nodes:
      type: object
      required: [producers]
      properties:
        producers: {type: [array, "null"], items: {$ref: "#/components/schemas/Node"}}
    Owner:
      type: object
      required: [node, connection]
      properties:
        node: {type: integer, format: int64}
        connection: {type: integer, format: int64}
    Partition:
      type: object
      required: [partition, group, leader, leads, depth, message_count, message_bytes, channels]
      properties:
        partition: {type: integer, format: int64}
        group: {type: integer, format: int64}
        leader: {type: integer, format: int64, description: "0 if none is known"}
        leads: {type: boolean}
        depth: {type: integer, format: int64}
        message_count: {type: integer, format: int64}
        message_bytes: {type: integer, format: int64}
        channels: {type: [array, "null"], items: {$ref: "#/components/schemas/PartitionChannel"}}
    PartitionChannel:
      type: object
      required: [channel_name, depth, in_flight_count, deferred_count, finished_below, paused]
      properties:
        channel_name: {type: string}
        depth: {type: integer, format: int64}
        in_flight_count: {type: integer, format: int64}
        deferred_count: {type: integer, format: int64}
        finished_below: {type: integer, format: int64}
        paused: {type: boolean}
        owner: {$ref: "#/components/schemas/Owner"}
    Peek:
      type: object
      required: [topic, channel, messages, exact]
      properties:
        topic: {type: string}
        channel: {type: string}
        messages: {type: [array, "null"], items: {$ref: "#/components/schemas/PeekedMessage"}}
        next: {type: string, description: "the value of \"from\" that continues the list; absent at its end"}
        exact: {type: boolean}
    PeekedMessage:
      type: object
      required: [id, topic, partition, offset, state, attempts, timestamp, body]
      properties:
        id: {type: string}
        topic: {type: string, description: "for a dead letter, the dead-letter topic"}
        partition: {type: integer, format: int64}
        offset: {type: integer, format: int64}
        state: {type: string}
        attempts: {type: integer, format: int64}
        timestamp: {type: integer, format: int64, description: "publish time, in ns since the Unix epoch"}
        due: {type: string}
        key: {type: string}
        headers: {type: object, additionalProperties: {type: string}}
        body: {type: [string, "null"], contentEncoding: base64, description: "base64-encoded in the JSON"}
        unreadable: {type: boolean}
    PeerStatus:
      type: object
      required: [node, match, active, learner]
      properties:
        node: {type: integer, format: int64}
        match: {type: integer, format: int64, description: "highest log index known to be on the peer's disk"}
        active: {type: boolean, description: "the leader has heard from the peer recently"}
        learner: {type: boolean}
    PeerTLSStatus:
      type: object
      required: [mode, links]
      properties:
        mode: {type: string, description: "off, accept, dial or require"}
        expires: {type: string, format: date-time, description: "first expiry in the chain of the node's certificate; zero in the mode off"}
        links: {type: [array, "null"], items: {$ref: "#/components/schemas/LinkStatus"}, description: "one for each other member"}
    Percentile:
      type: object
      required: [quantile, value]
      properties:
        quantile: {type: number}
        value: {type: number, description: "in ns"}
    Policy:
      type: object
      properties:
        max_attempts: {type: integer, description: "failures after which a message becomes a dead letter; 0 for never (default 5)"}
        backoff: {type: string, $ref: "#/components/schemas/Duration", description: "duration to wait after the first failure (default 1s)"}
        backoff_multiplier: {type: number, description: "factor by which the wait grows with each failure (default 2)"}
        max_backoff: {type: string, $ref: "#/components/schemas/Duration", description: "longest duration to wait (default 30s)"}
        jitter: {type: number, description: "largest fraction that is added to a wait at random (default 0.2)"}
        dead_letter_topic: {type: string, description: "topic that receives the dead letters (default TOPIC.dead)"}
        honor_requeue_delay: {type: boolean, description: "wait for the delay that a consumer requests, if that is longer"}
        max_reported_attempts: {type: integer, description: "highest attempt count that consumers see; 0 for no limit (default 5)"}
        max_retrying: {type: integer, description: "failed messages at which the channel delivers nothing new (default 100000)"}
        pause_after_dead: {type: integer, description: "pause the channel after this number of dead letters in --pause-window"}
        pause_window: {type: string, $ref: "#/components/schemas/Duration", description: "duration in which --pause-after-dead counts (default 1m)"}
        ordered: {type: boolean, description: "deliver each partition in order to one consumer"}
    Producer:
      type: object
      required: [remote_address, hostname, broadcast_address, tcp_port, http_port, version]
      properties:
        remote_address: {type: string}
        hostname: {type: string}
        broadcast_address: {type: string}
        tcp_port: {type: integer, format: int64}
        http_port: {type: integer, format: int64}
        version: {type: string}
        topology_zone: {type: string}
        topology_region: {type: string}
        node_id: {type: integer, format: int64}
    PubCount:
      type: object
      required: [topic, count]
      properties:
        topic: {type: string}
        count: {type: integer, format: int64}
    Pulled:
      type: object
      required: [messages]
      properties:
        messages: {type: [array, "null"], items: {$ref: "#/components/schemas/PulledMessage"}, description: "an empty list does not prove that the channel is empty"}
    PulledMessage:
      type: object
      required: [id, receipt, attempts, timestamp, partition, offset]
      properties:
        id: {type: string}
        receipt: {type: string, description: "identifies this delivery in an answer"}
        attempts: {type: integer, format: int64, description: "1 for the first delivery"}
        timestamp: {type: integer, format: int64, description: "of the publish, in ns since the Unix epoch"}
        key: {type: string}
        headers: {type: object, additionalProperties: {type: string}}
        body: {type: string, description: "present if the body is valid UTF-8"}
        body_base64: {type: string, contentEncoding: base64, description: "present otherwise"}
        partition: {type: integer, format: int64, description: "-1 if it is so new that the node does not know its number"}
        offset: {type: integer, format: int64}
        ttl: {type: string, description: "the message's own time to live"}
    Receipt:
      type: object
      required: [partition, offset, duplicate]
      properties:
        id: {type: string, description: "of the first message; absent if the request had none"}
        ids: {type: array, items: {type: string}, description: "only for /mpub"}
        partition: {type: integer, format: int64}
        offset: {type: integer, format: int64}
        duplicate: {type: boolean, description: "the other fields describe the earlier publish with the same idempotency key"}
    Sample:
      type: object
      required: [time, published, received, finished, depth, in_flight, deferred]
      properties:
        time: {type: integer, format: int64, description: "in ms since the Unix epoch; the same on all nodes"}
        published: {type: integer, format: int64}
        received: {type: integer, format: int64}
        finished: {type: integer, format: int64}
        depth: {type: integer, format: int64, description: "includes the messages that have reached no channel"}
        in_flight: {type: integer, format: int64}
        deferred: {type: integer, format: int64}
    Seek:
      type: object
      required: [skipped_count, replayed_count]
      properties:
        skipped_count: {type: integer, format: int64, description: "unfinished messages that the channel gives up"}
        replayed_count: {type: integer, format: int64, description: "messages that become unfinished"}
    Stats:
      type: object
      required: [version, health, start_time, topics, producers, node, groups, journal_bytes, journal_needed_bytes]
      properties:
        version: {type: string}
        health: {type: string}
        start_time: {type: integer, format: int64, description: "seconds since the Unix epoch"}
        topics: {type: [array, "null"], items: {$ref: "#/components/schemas/Topic"}, description: "null if the requested topic does not exist; [] if there are no topics"}
        memory: {$ref: "#/components/schemas/Memory"}
        producers: {type: [array, "null"], items: {$ref: "#/components/schemas/Connection"}}
        node: {type: integer, format: int64}
        quarantine: {type: string, description: "why this node has stopped participating; empty if it has not"}
        groups: {type: [array, "null"], items: {$ref: "#/components/schemas/GroupStatus"}}
        busy: {type: boolean, description: "this node has refused publishes in the last seconds, because the cluster is overloaded"}
        journal_bytes: {type: integer, format: int64, description: "size of this node's journal files"}
        journal_needed_bytes: {type: integer, format: int64, description: "the part of them that stored messages take"}
        disk_free_bytes: {type: integer, format: int64}
        disk_total_bytes: {type: integer, format: int64}
        idle_clients: {type: array, items: {$ref: "#/components/schemas/Connection"}, description: "they have neither published nor subscribed; only with include_idle"}
    Topic:
      type: object
      required: [topic_name, channels, depth, backend_depth, message_count, message_bytes, paused, e2e_processing_latency, group, leads, partition_count, stored_bytes, expired_count, duplicate_count]
      properties:
        topic_name: {type: string}
        channels: {type: [array, "null"], items: {$ref: "#/components/schemas/Channel"}}
        depth: {type: integer, format: int64}
        backend_depth: {type: integer, format: int64}
        message_count: {type: integer, format: int64}
        message_bytes: {type: integer, format: int64}
        paused: {type: boolean}
        e2e_processing_latency: {$ref: "#/components/schemas/Latency"}
        group: {type: integer, format: int64}
        leads: {type: boolean, description: "this node is the group's leader; only the leader knows in-flight and deferred counts"}
        partition_count: {type: integer, format: int64}
        partitions: {type: array, items: {$ref: "#/components/schemas/Partition"}, description: "absent if there is only one"}
        stored_bytes: {type: integer, format: int64}
        expired_count: {type: integer, format: int64, description: "while the topic had no channel"}
        removed: {type: object, additionalProperties: {type: integer, format: int64}, description: "by cause: before a channel had them, or with their channel"}
        refused: {type: object, additionalProperties: {type: integer, format: int64}, description: "messages that this node has refused, by error code"}
        duplicate_count: {type: integer, format: int64, description: "messages that this node has answered as duplicates"}
        deduplication: {$ref: "#/components/schemas/Deduplication", description: "absent if the topic has neither a window nor keys"}
        topic_id: {type: integer, format: int64, description: "changes when the topic is deleted and created again"}
    Topics:
      type: object
      required: [topics]
      properties:
        topics: {type: [array, "null"], items: {type: string}}
