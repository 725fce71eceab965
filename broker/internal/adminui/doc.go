// Package adminui serves the admin UI: its static files, a merged view of all nodes, and the
// actions. A broker node serves it under /admin/, and "pestle admin" serves it on its own.
//
// The package knows the brokers only through their HTTP API, and sends every request with the
// visitor's credentials, so the brokers' access list and audit log apply. It keeps no figures
// between requests.
//
//	ui := adminui.New(adminui.Config{
//		Brokers: []string{"127.0.0.1:4151"},
//		Client:  direct.Client(0),
//	})
//	err := http.ListenAndServe("127.0.0.1:4171", ui)
//
// # Where the figures come from
//
// For each refresh, the server of the UI asks every node for its statistics, at the node's
// --broadcast-address and HTTP port. It takes each partition's figures from the partition's
// leader. A topic's figures are the sums over its channels.
//
// Charts start with the last hour's samples of all nodes, so one node's restart leaves no gap. An
// nsqd has no history.
//
// Dead letters count only until they are redriven, consumed, deleted or expired. The number comes
// from the backlog of the dead-letter topics, so it outlasts a recreated channel and a changed
// policy. The UI reads the headers of up to 50 messages of each partition there. The number has ≤ if
// those and the counters leave open whose letters they are, or if the channel's list lacks some. That list
// is exact for the topic that the policy names, and links to any former one.
//
// The UI recognizes a former dead-letter topic by the name TOPIC.dead, or else by those headers,
// provided that it has no consumer and the visitor may read it.
//
// A node is unreachable if the other nodes hear from it but its HTTP port does not answer the UI,
// and down if neither hears from it, which the other nodes notice after 2.5 seconds. The consumers of such
// a node are missing. If it leads a partition, the page says so and uses a follower's figures, which count in-flight and deferred
// messages as waiting.
//
// # Who may use it
//
// If the brokers have an access list that grants admin only to clients with credentials, the UI is
// served to everybody. Without an access list, it is served only to this machine, under a name
// that no other site can own.
//
// A token needs read to see a topic, and admin to change it. With one cluster, the buttons that a
// token does not allow are disabled. The UI sends each request with the visitor's token, so the
// broker's audit line names that token. With pestle admin, the line has that process's address.
// The browser keeps the token until the tab is closed, and never in a cookie.
//
// Two flags admit others without an access list:
//
//   - --admin-allow-from on a node, or --allow-from in pestle admin, admits a network. A
//     container's published port needs the address of its gateway. A reverse proxy that sends
//     Forwarded, X-Forwarded-For or X-Real-IP needs its own address, even on loopback.
//   - --allow-host admits a public host name. On a node, --admin-allow-host admits it for the UI
//     alone, and not for the API.
//
// --admin-ui=false turns the UI off. --admin-allow-from guards only the UI. Whoever reaches the
// HTTP port of a node without an access list can still use its API.
//
// The pages cannot be framed, and their Content-Security-Policy allows only their own files.
//
// A node also serves the UI on its HTTPS port. It reaches the other nodes over HTTPS if they
// require that, or if it has an access list and an HTTPS port itself. It trusts --tls-root-ca-file
// and the system's authorities, and presents its own certificate if it requires one from its
// clients.
//
// A visitor who is identified only by a client certificate has no token to pass on. Grant metrics
// to the nodes' certificates, or the other nodes are shown as unreachable. The visitor still sees
// only the topics that its own certificate allows.
//
// # Differences from nsqadmin
//
//   - --http-address: The default is 127.0.0.1:4171, not 0.0.0.0:4171.
//   - TLS files: They are reloaded when they change.
//   - --nsqd-http-address, --lookupd-http-address: They can be combined. One node of a cluster is
//     enough, if it is up when the UI is first used.
//   - --admin-user: It limits changes further, and admits nobody: give the proxy that sets the
//     header with --allow-from.
//   - --notification-http-endpoint: The same JSON, sent only for changes that took effect.
//   - --graphite-url, --proxy-graphite, --statsd-*, --allow-config-from-cidr, --dev-static-dir,
//     --log-prefix: No effect. There is no /config and no /api/graphite.
//   - Links such as /topics/orders/billing: They lead to the same page.
//   - /api/topics, /api/nodes, /api/counter: The same requests, with the main fields of the
//     responses. A channel's message_count is given for all nodes together.
//
// In a fleet of several clusters and nsqd processes, topics of the same name are added up.
// Creating, pausing, emptying and deleting go to all of them, and the error PARTIAL_FAILURE names
// the hosts where that failed. Messages and settings come from one Pestle cluster, which the page
// names.
//
// The directories have no access list, so viewing them needs read:* on protected brokers, and
// changing only them needs admin:*.
//
// Tombstone is offered with --lookupd-http-address. On an nsqd it also deletes the topic there, as
// in nsqadmin. On a Pestle node it only hides the node in those directories, and deletes nothing.
//
// # Limits
//
//   - A page refreshes every 2 seconds, and less often, down to every 15, if two refreshes take over
//     half a second each. A hidden or frozen page does not refresh. The page shows No answer when a
//     refresh takes over 3 seconds and twice as long as the last one.
//   - An open list of messages is read again after your own changes. After those of others, it
//     says that it is outdated.
//   - A page that covers all topics fetches the statistics of all of them. With thousands of
//     topics, that is a noticeable load on the serving node. pestle admin moves most of that work
//     off the nodes. The page of one topic or channel fetches the other topics from only one node.
//   - Charts show up to an hour, and those of a node's memory start empty. For a longer history,
//     use the metrics.
//   - Messages are listed 20 at a time, by partition and offset, not by due time. A search reads
//     the whole backlog.
//   - The UI publishes only text, of at most 1 MiB.
//   - It needs a browser from 2023 or later.
package adminui
