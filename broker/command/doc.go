// Package command holds the commands that run and operate Pestle's broker. The pestle and
// pestled programs both register them. The package must not import the harness, so that
// pestled stays small. docs/broker/operate.md has the instructions for operators.
//
// # The configuration file
//
// The file is TOML without sections, of at most 1 MiB. A key is the name of a flag with
// underscores or dashes.
//
//   - A duration is text with a unit. As in nsqd, a whole number without quotes means
//     milliseconds.
//   - A flag that can be repeated takes a list, or one text with commas.
//   - Relative paths start at the broker's working directory, as in nsqd, and not at the file.
//   - An empty file is an error, because a failed template would otherwise start an unprotected
//     broker. A file with only a comment, or /dev/null, selects the defaults.
//   - An unknown key is an error, although nsqd ignores it: a misspelt tls_required must not leave
//     a broker open. Each error names the file and the line.
//
// As in nsqd, four keys differ from their flags: id (for --node-id), nsqlookupd_tcp_addresses,
// auth_http_addresses and e2e_processing_latency_percentiles. The flag's name works too.
//
// # Environment variables
//
// A variable is PESTLE_ and the flag's name or key in capitals, with underscores. Lists are
// separated by commas. An empty variable counts as not set. These variables configure the servers
// (broker, lookupd and admin). They do not apply to commands such as pestle topic or pestle broker
// restore.
//
//   - An unknown PESTLE_* variable causes a warning that suggests the nearest name.
//   - The variables of Pestle's other commands, such as PESTLE_TOKEN, are ignored without a
//     warning. So are those that Kubernetes adds for a Service, such as PESTLE_PORT.
//   - PESTLE_DEFAULT_HOST replaces 127.0.0.1 in the default addresses of broker and lookupd. The
//     container image sets it to 0.0.0.0.
//   - PESTLE_IGNORE_ENVIRONMENT=1 turns all of them off.
//
// # Printing the settings
//
// --print-config does not open ports, the data directory, certificates or the access file.
//
// The output is a valid configuration file, with the defaults as comments. The user, password and
// query of a URL are replaced by xxxxx.
//
// # Logs and SIGHUP
//
// The broker logs to standard error. --log-format json writes one object on each line, with time,
// level, msg and the line's own keys. An error in the settings themselves is printed as plain
// text, and so is the listening line on standard output.
//
// The level error logs failures, and warn adds problems that the broker works around. The default,
// info, adds starts, stops, elections and membership changes. debug adds each client connection
// and HTTP request.
//
// SIGHUP reloads the certificates, and reads the configuration file again, if there is one. The
// log level then returns to what a restart would give. Other changed keys are logged and need a
// restart. A file with an error changes nothing.
//
// # Flags that stop the start
//
// The start fails with exit code 64 if --broadcast-address names another host while a client port
// is on loopback by default. It also does if the node has --access-file or --auth-http-address,
// and its peer port is neither on loopback nor protected by TLS in the mode require.
//
// A node compares its flags with its data directory. If they contradict it, the node changes
// nothing, prints the command that does what you probably meant, and exits with code 2. These are
// the contradictions:
//
//   - --node-id: It is not the ID of the directory.
//   - --cluster-number: It is not 0, and differs from the cluster's number.
//   - --data-groups: It is given, and differs from the number with which the cluster was created.
//   - --cluster: It lists a node that the directory does not know as a current or former member.
//   - --cluster: It omits a founding node that is still a member.
//   - --cluster: It is missing, and the cluster has other nodes.
//   - --join: None of the other nodes in --cluster belongs to the directory's cluster.
//
// With --join, the list only says where to find the cluster, so it may be incomplete or name nodes
// that are not members yet.
//
// A new node that was first started without --join exits as soon as the cluster contacts it. One
// that has the ID of a member or a removed node waits or is quarantined.
//
// Founders of a new cluster must have exactly the same --cluster entries, --cluster-number and
// --data-groups. Otherwise they do not form a cluster, and log "peer has a different --cluster" or
// "peer has a different --data-groups" with both values. /healthz and pestle cluster status name
// the flag too.
//
// # TLS
//
// --tls-cert names a PEM file with the certificate and its intermediates, and --tls-key one with
// the unencrypted key. The HTTPS port serves the same routes as the HTTP port. nsqd's older values
// of --tls-min-version mean tls1.2, and cause a warning. The two verifying values of
// --tls-client-auth-policy need --tls-root-ca-file; nsqd would trust all of the system's
// authorities instead.
//
// With --tls-required, an NSQ client without TLS gets E_INVALID for any command but IDENTIFY. With
// the value true, the plain HTTP port responds with 403 TLS_REQUIRED and the https_port. A broker
// without a certificate answers a request for TLS with "tls_v1": false, as nsqd does, because
// refusing would break clients that were configured before their broker.
//
// --http may name the HTTPS port or the plain one. With a TLS flag, a command asks the plain port
// only for the number of the HTTPS port (https_port in /info), and sends every other request
// there. Without a TLS flag, it moves to HTTPS if the broker answers TLS_REQUIRED; by then it has
// sent its first request in plain text.
//
// A node refuses to start, with exit code 2, if its own peer certificate has expired, is for
// another node, or is not signed by an authority in --peer-tls-ca-file. One authority can sign for
// clients and for several clusters. A node never falls back to plain text when a handshake fails.
//
// After a reload, open connections of clients continue, and an expired certificate for clients is
// loaded with a warning. Connections between nodes are verified again every 5 seconds, and an
// expired certificate or a removed authority closes them. Removing a node from the cluster does
// not invalidate its certificate.
//
// pestle_tls_certificate_expiry_timestamp_seconds has the labels use (client or peer) and kind
// (certificate, intermediate or ca). An authority that signs only clients' certificates is not
// tracked beside a longer-lived one.
//
// Only a connection is compressed: messages are stored and replicated as they were published.
//
// # Stopping
//
// During --stop-grace-period, consumers receive no new messages, the node accepts no new TCP
// connections, and /readyz, /healthz and /ping fail; publishes still work. The period ends as soon
// as no message is in flight. The node then refuses new publishes, records which messages are
// finished, transfers its leaderships, and exits with code 0.
//
// # Changing the members
//
// With --json, pestle cluster add and remove print command, node, message, status (done, accepted,
// pending or failed) and, when done, members.
//
// A new node first copies all data as a learner, without a vote, so a node that is slow or never
// starts does not affect the majority. pestle cluster status shows its progress. Leadership spreads
// to a new node about three seconds after it is added.
//
// A node can always restart with the flags that it had before a change, including --join. But if a
// node that began as a single broker loses its data while it lists only itself, it starts as a new
// single broker, and accepts messages for a moment until another node contacts it and it
// quarantines itself.
//
// A removed node goes into quarantine. A cluster can shrink down to one node, which then starts
// with or without --cluster.
//
// A removal is refused unless a majority of the voters that would remain responds within two
// seconds. If a voter fails after a removal was accepted, the removal pauses until the cluster can
// do without the removed node. A cluster that has already lost its majority cannot change its
// members.
//
// During a replacement, a cluster of three has four voters for a short time, including the lost
// node, and needs three of them. If --cluster holds host names, a change of IP address needs no
// action. pestle cluster transfer-leader moves leadership for only three seconds, after which it
// returns to the group's preferred node.
//
// # Several clusters
//
// The cluster number is the first digit of every message ID. Later starts and joining nodes may
// omit the flag. Within one cluster, the IDs of one topic are distinct. Different topics can have
// the same IDs once the cluster has created about 61,000 partitions.
//
// A cluster adopts the directory's channels when it creates a topic. A channel that is created
// later in one cluster misses the others' messages until it exists there too.
//
// If a cluster fails after all have accepted the file of pestle topic apply, the others are still
// changed, and running the command again completes the work.
//
// apply then reports how the clusters differ in any topic or channel that the token may see,
// listed in the file or not, and whether two have the same number. It compares existence,
// partition counts, pauses and settings, and leaves out ephemeral names. Differences do not change
// the exit code; with --json, a script finds them in differences.
//
// # Below the highest feature level
//
// If one of five initial nodes has not started yet, a new cluster works at level 1 until that node
// starts or is replaced. A node that joins adopts the cluster's level. If its release does not
// support that level, the others send it no data, and it stays a learner until it is restarted
// with a newer release.
//
// At level 1, in addition to what levels 2 and 3 lack:
//
//   - Only a topic's leader delivers, so a consumer must connect to every node. A leader change
//     disconnects its consumers, and their messages are redelivered.
//   - Partitions, keys, headers, idempotent publishes, policies, retention, replay, long delays
//     and removing messages are refused. So are publishing to one channel, importing from nsqd,
//     publishes above 8 MiB and adding a node. A salvage gives each message to all channels.
//   - A node's changed address must be put into every node's --cluster.
//   - A message whose consumer disconnects for the second time is redelivered at once.
//   - A topic discards the backlog that its only, ephemeral channel did not finish, as in nsqd.
//   - A cluster can create 1,048,575 partitions in its life.
//
// At level 2, in addition to what level 3 lacks:
//
//   - REJECT, POSTPONE, consuming over HTTP, a redrive of chosen dead letters, adding partitions,
//     access rules in the cluster, a deduplication window, a cluster number and cancelling a
//     replacement are refused. So is the removal of a replacement's new node while the old one
//     runs.
//   - A topic with many partitions can displace the idempotency keys of other topics.
//   - The first digit of message IDs rises with every 65,536 partitions that the cluster creates,
//     of which it may create 4,294,967,295.
//   - Every seek skips the earlier unfinished messages.
//   - A replay can deliver messages that were redriven or published to another channel, unless the
//     topic has retained messages without interruption. It counts toward max_length, and delivers
//     nothing that is older than the TTL.
//   - Any full channel holds up a redrive, or a publish to one channel.
//   - The connection of a message that crashes its consumers may hold messages of other
//     partitions.
//   - Only dead, expired and deleted messages are counted as removed.
//
// At level 3:
//
//   - If a node fails while it creates a channel with a start position, the channel may exist
//     without that position.
//   - A delayed message that is finished is retained by max_age from its publish, not from its due
//     time.
//   - On a topic without channels, messages behind a delayed one wait until that one expires.
//   - A seek backwards shortens an earlier replay only up to the first of its delayed messages.
//   - A growth that would forget idempotency keys is refused. Setting the window again after a
//     growth can forget keys.
//
// At level 4, and at all lower levels:
//
//   - The idempotency keys of a topic without a window have no minimum age, and a retry whose key is
//     forgotten is stored again.
//   - A restore at that level gives out the IDs again that the old cluster used after the backup.
//   - A seek or a leader change can count an attempt for a delivery that never left the broker.
package command
