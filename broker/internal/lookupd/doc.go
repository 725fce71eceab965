// Package lookupd implements NSQ's discovery protocol: the JSON that clients read, the client
// with which a broker registers (Registrar), and a replacement for nsqlookupd (Daemon). It
// knows nothing about the broker's state, and keeps nothing on disk.
//
// A broker connects over TCP, sends the four bytes "  V1", and then these commands:
//
//	IDENTIFY\n, size, JSON         once; the JSON is a Producer
//	REGISTER topic [channel]\n
//	UNREGISTER topic [channel]\n
//	PING\n
//
// Each response is a size and that many bytes: JSON for IDENTIFY, otherwise OK or an error
// that starts with E_. Sizes have four bytes and are big-endian.
//
// # A cluster as its own directory
//
// Every node answers GET /lookup, /topics, /channels and /nodes. It lists all live nodes for every
// topic, the leader first, because any node delivers.
//
// The responses have nsqlookupd's format, including the envelope that clients from before NSQ 1.0
// expect. With --tls-required=true, give consumers https:// URLs of the HTTPS port.
//
// Before a node reports that a topic does not exist, it waits up to a second to catch up with the
// others. Each node must advertise its own address, not that of a load balancer. GET /cluster
// shows what every member advertises.
//
// # When a node leaves the list
//
//   - A node that gets SIGTERM leaves every directory at once.
//   - One that is killed, quarantined or removed leaves the daemons' lists at once, and those of
//     the other nodes within 3 s.
//   - One that freezes, loses power or is cut off leaves the other nodes' lists within 3 s, and
//     that of pestle lookupd within 5 s. nsqlookupd waits for --inactive-producer-timeout, by
//     default 5 minutes.
//
// A node that starts or returns is listed within 5 s, and usually within one. If --max-msg-size or
// --max-body-size is above 8 MiB, the other nodes' times grow up to fourfold, like the other
// timeouts between nodes. A drained node stays listed, because it still delivers.
//
// A node that is cut off from the others lists only itself, and stays registered with any daemon
// that it can reach. When it closes its consumers' connections, go-nsq asks the next directory.
//
// # Consumers with a small max_in_flight
//
// A consumer divides its max_in_flight among its connections. With go-nsq's default of 1, one
// connection has the credit, and receives the messages of all partitions. go-nsq moves the credit
// every 30 s, without a pause.
//
// If the node with the credit dies, go-nsq takes up to 5 s to move it. If that node freezes,
// go-nsq takes 10 to 15 s, and may choose the same connection again. Set max_in_flight to at least
// the number of nodes to avoid both pauses.
//
// # Registration
//
// A node registers with at most 16 daemons.
//
// A daemon that is slow or down does not keep a node from starting or serving. The node logs one
// warning, and retries every 2 s. It registers all topics and channels after a reconnect, and once
// a minute.
//
// As in nsqd, a new topic gets the channels that the daemons know for it, except ephemeral ones,
// before its first message is stored. The first publish waits up to 2 s for the daemons, and at
// most 256 channels are created. If a daemon does not answer, the node logs a warning and
// continues. A daemon remembers the channels of a deleted topic, so they return with the topic,
// unless you delete it there too, as nsqadmin does.
//
// # Differences from nsqlookupd
//
// Instances of pestle lookupd do not talk to each other: run two, and give both to every broker
// and consumer.
//
//   - An ephemeral topic or channel also disappears when its last broker disconnects.
//   - * is not a wildcard for topics, and there is no /debug/pprof.
//   - A POST that a browser sends from another site gets status 403.
//   - It holds at most --max-registrations; the default of 500,000 takes about 200 MiB. At the
//     limit, it forgets names that have lost all their brokers. If there are none, REGISTER gets
//     E_REGISTER_FAILED, and a POST gets 503 REGISTRY_FULL.
//   - It closes a connection that has not identified itself after 30 s, or that exceeds 4 KiB in a
//     command line, 16 KiB in an IDENTIFY body, or 255 bytes in one of its texts.
//
// # nsqadmin
//
// nsqadmin works with any directory as --lookupd-http-address, or with all nodes as
// --nsqd-http-address. Its totals are true, and hosts that do not lead a topic show 0.
//
// Its actions apply to the whole cluster, except for a tombstone, the cross beside one host. The
// node refuses that with TOMBSTONE_NOT_SUPPORTED and registers the topic again.
//
// On a single node without a cluster, a tombstone deletes the topic, as it does on nsqd.
//
// A node can tell a tombstone from a deletion only by the queries that nsqadmin sends just before.
// If several people use nsqadmin at once, the node may therefore refuse a deletion; try again, or
// use pestle topic delete. Do not delete one topic and tombstone another in the same instant,
// because the node could confuse the two. Requests without NSQ's Accept header, such as those of
// curl, are never refused in this way.
package lookupd
