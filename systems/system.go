// Package systems defines the interface between the harness and a system under test: how to
// start the system, how to poll its status, and which guarantees to check. Each system has
// a subdirectory here, and no code outside this directory refers to a system by name.
// Package catalog lists the systems.
//
// A topic may have partitions. The consumers that share a topic's messages form an NSQ
// channel or a Kafka consumer group; this package calls both a channel.
//
//	system, err := catalog.Open(plan.Target)
//	command, err := system.Command(node, site)
//	ready, apart := system.Ready(ctx, node)
//
// # Writing an adapter
//
// Write these files:
//
//   - systems/target/NAME.go: The cluster sizes, capabilities and settings. The default of each
//     setting must be the safe choice.
//   - systems/internal/NAME/NAME.go: The [System], which starts and polls nodes. Add [Keeper] if finished
//     messages can be read back. Punctual timers and exact attempt counts are promised unless
//     Promises.Not lists them.
//   - systems/internal/NAME/client.go: The workload.Client, written with package adapter.
//   - systems/internal/NAME/NAME_test.go: A call of systemtest.Run. It needs PESTLE_TEST_INTEGRATION=1.
//   - systems/target/kinds.go and systems/catalog/catalog.go: One entry each. For images and Compose
//     projects, add one to systems/internal/images too.
//   - scenarios/targets/NAME-safe.yaml and NAME-unsafe.yaml: A scenario that must pass, and one that
//     must lose messages. Add both to .ci/steps/full.sh, and run .ci/run fix.
//
// An adapter follows these rules:
//
//   - A node must listen on the address that it is given, and accept clients that are not on
//     loopback. In containers, and under network faults, each node has its own address, and
//     the harness and the clients connect from other addresses.
//   - Turn off limits that depend on what else is on the machine, as the Artemis adapter does
//     with max-disk-usage. RabbitMQ keeps its alarms, because they fire only on a host that is
//     really exhausted: less than 50 MB of free disk, or a node that uses 40 % of the memory
//     (60 % from 4.0).
//   - Make HTTP calls to nodes with internal/direct, which ignores HTTP_PROXY. Downloads do use
//     the proxy.
//   - An auxiliary process, such as a name service, is a [Companion]. The docker world starts
//     none. A system that needs neither files nor companions embeds [Alone].
//   - Implement [Installer], for which the packages debian, conda and gomodule in
//     systems/internal do most of the work. Without an installer, look for the program on PATH.
//     If it is not there, return an error that wraps [ErrMissing] and says how to get it.
//
// The other interfaces are optional. Implement one if the system:
//
//   - [LogClassifier]: has log entries that are serious or expected.
//   - [Inspector]: reports a node's own view.
//   - [Inventory]: can report that a topic or channel has vanished.
//   - [SettingsReader]: reports the settings that decide durability. With [Imitator], its topic is a twin of the owner's.
//   - [InMemory]: keeps its backlog in memory, which a setting may limit.
//   - [Reconfigurable]: can add and remove nodes while it runs. Declare the capability Resize.
//   - [ValueStore]: can store the keys of workload.values. Declare the capability Values.
//   - [ReplicaReader]: can show what each replica stores. Declare the capability ReplicaRead.
//   - [TopicOperator]: can run the side topics of workload.topics. Declare the capability ManyTopics.
//   - [GracefulStopper]: exits with a code other than 0 or 143 after its stop signal.
//   - [VersionChecker]: has releases that the adapter does not support. target.version may be
//     empty, so use [Installed] or [ProgramVersion].
//
// # Limits of particular systems
//
//   - The features edges and batches need a cluster that accepts messages of 1 MiB and batches of 5
//     MiB.
//   - The copier uses no share group, and always reads from leaders.
//
// # The acknowledgements that Pestle's clients use
//
//   - On ActiveMQ, a producer waits for the outcome "accepted" of a durable message. A consumer's
//     acknowledgement is not confirmed, and Pestle uses no transactions.
//   - On beanstalkd, a producer waits for INSERTED, and a consumer for DELETED.
//   - On NATS, a producer sends a message ID for deduplication, and waits for the stream's ack. A
//     consumer waits for the server's answer (a double ack).
//   - On NSQ, a producer waits for OK. The protocol has no answer to a finish.
//   - On RabbitMQ, a producer waits for the publisher confirm of a mandatory, persistent message. A
//     consumer's acknowledgement is not confirmed, and Pestle uses no transactions.
//   - On RabbitMQ's streams, a producer waits for a publisher confirm, and a consumer stores its
//     offset.
//   - On Redis, a producer calls WAIT, or WAITAOF with appendfsync: waitaof. A consumer waits for
//     the answer to XACK.
//
// Of these systems, confirmed-finish is checked only on beanstalkd with binlog: always, on NATS
// with double_ack: final and several replicas, and on one Redis server with appendfsync: always.
//
// A NATS plan that reduces the replicas to one and then kills that server needs double_ack:
// received.
//
// # Shortened timeouts and lowered thresholds
//
//	system    setting                                       Pestle  vendor
//	Kafka     broker.session.timeout.ms                     3 s     9 s
//	Kafka     broker.heartbeat.interval.ms                  0.5 s   2 s
//	Kafka     group.initial.rebalance.delay.ms              0       3 s
//	Kafka     group.min.session.timeout.ms                  1 s     6 s
//	RabbitMQ  quorum_tick_interval                          0.5 s   5 s
//	RabbitMQ  stream_sac_disconnected_timeout               3 s     60 s
//	RabbitMQ  dead_letter_worker_publisher_confirm_timeout  5 s     3 min
//
// Kafka's setting timeouts: default restores the first two. With group_protocol: consumer or share,
// that protocol's sessions and heartbeats are shorter too. RabbitMQ also has its three timers with
// target.config.
//
// Kafka's topics for offsets and transactions have 4 partitions instead of 50, and its log cleaner
// has a buffer of 8 MiB. Its JVM uses only the quick compiler, and does not verify classes. An
// image gets those flags in JDK_JAVA_OPTIONS, unless the scenario names a configuration file. So a
// run's latencies say little about a tuned Kafka.
//
// On a cluster that Pestle configures alone, the even seeds of faults: hazards lower the
// thresholds, so that a replica that falls behind may need a snapshot. Kafka and RabbitMQ's queues
// get thresholds: low, also on an image. Pestle's broker gets a log, journal files and a cache of
// 256 KiB, except on an image. A scenario that sets thresholds or target.knobs keeps its values.
// The gate counts all seeds as one configuration. Kafka still keeps every message of a partition,
// and NATS has no option for the length of its Raft log.
//
// NATS has no option for its block size. Pestle gets small blocks by setting max_msgs to 2⁶², which
// works on 2.10.29 and 2.15.4. The counter segment-rolled shows whether it works on another
// release.
package systems

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"path"

	"pestle/checker"
	"pestle/history"
	"pestle/internal/processgroup"
	"pestle/internal/subnet"
	"pestle/systems/target"
	"pestle/workload"
)

// System is a system under test, configured by a target. Methods that take a context may
// contact nodes that are paused, partitioned or down, and must return when the context is
// done.
type System interface {
	// Promises returns the guarantees that the system gives in this configuration.
	Promises() Promises

	// Prepare creates the configuration files and formatted directories that the nodes
	// need. It is called once per run, before any process starts.
	Prepare(ctx context.Context, at Site) error

	// Companions returns the auxiliary processes that the system needs. They start before
	// the nodes, and no faults are injected into them.
	Companions(at Site) ([]Companion, error)

	// Command returns the command that starts a node, which is the same for every restart.
	// The error is ErrMissing if the system is not installed.
	Command(n Node, at Site) (Command, error)

	// Ready reports whether a node has finished starting. If the node responds but refuses
	// to take part in its cluster, the second result gives the reason.
	Ready(ctx context.Context, n Node) (ready bool, apart string)

	// Version returns the version that a node reports, as text for display.
	Version(ctx context.Context, n Node) string

	// Connect returns the client that a workload process uses to reach the system: the
	// harness's own client, or the one that the scenario names. The report callback may be
	// called from several goroutines and must not block.
	Connect(client string, config workload.ClientConfig, report func(workload.Event)) (workload.Client, error)

	// Create creates a topic or, if channel is not "", a channel of the topic. It succeeds
	// if the object already exists. The error is ErrRefused if retrying cannot help.
	Create(ctx context.Context, n Node, topic, channel string) error

	// Survey polls the nodes for the current leaders and for the number of unfinished
	// messages in each channel of a topic.
	Survey(ctx context.Context, nodes []Node, topic string) history.Survey

	// Replace asks the other nodes to replace the old node with the spare one, and returns
	// when the membership change is complete.
	Replace(ctx context.Context, others []Node, old, spare Node) error
}

// Operated is a System whose topics and channels can be paused, emptied and deleted while
// in use. A scenario's admin operations (the key features.operators) need such a system.
type Operated interface {
	// Operate asks a node to pause, unpause, empty or delete a topic or, if channel is not
	// "", a channel of the topic. The error is ErrRefused if the object does not exist.
	Operate(ctx context.Context, n Node, verb, topic, channel string) error
}

// GracefulStopper is a System whose nodes exit with an unusual code after a graceful stop.
// Without it, SIGTERM must lead to exit code 0 or 143, or end the process as a signal.
type GracefulStopper interface {
	// GracefulExitCodes lists the additional codes, for the release that the run uses. They
	// count only for a process that was sent SIGTERM, and whose log shows no crash.
	GracefulExitCodes() []int
}

// Alone provides no-op Prepare and Companions methods. A system embeds it if it needs no
// setup or no auxiliary processes.
type Alone struct{}

// Prepare implements System.
func (Alone) Prepare(context.Context, Site) error { return nil }

// Companions implements System.
func (Alone) Companions(Site) ([]Companion, error) { return nil, nil }

// Promises lists the guarantees that a system gives, which decide the properties that the
// checker enforces.
type Promises struct {
	Order checker.Order
	// Available is true if the system must serve clients again soon after a minority of its
	// nodes goes down, without waiting for them. If it is false, the time allowed for
	// recovery starts only when the fault is healed.
	Available bool
	// Not maps each property that the system does not guarantee to the reason, written as a
	// clause for reports.
	Not map[string]string

	// AtomicBatches says that a channel receives all messages of one request or none.
	AtomicBatches bool
	// UniquePositions says that a topic never gives one position to two messages, even after a
	// crash. Kafka-style positions ("<partition>/<offset>") are checked for this regardless.
	UniquePositions bool
	// PublisherPositions says that a message's position is a name that its publisher gives it.
	// The messages of an application under test may then have none, or share one.
	PublisherPositions bool
	// RevivesConsumers says that the cluster may offer messages to the dead consumers of a node that
	// rejoins it. Those messages arrive later and out of order, marked as repeats.
	RevivesConsumers bool
	// CommitsFirst says that, with at-most-once delivery, Pestle's consumers commit a message before they
	// process it. A fault between the two then leaves the message unprocessed.
	CommitsFirst bool
	// ReplicatesCounts says that a majority stores each delivery's count before the delivery, so the count rises
	// through a failover. attempts-truthful then checks that, although Not lists it.
	ReplicatesCounts bool

	// Retention holds the limits beyond which the workload's topic may discard messages.
	// The zero value says that it discards none that a channel still needs.
	Retention checker.Retention

	// Duplication holds the duplicates that the system allows itself.
	Duplication checker.Duplication
}

// Command is a command line, plus the variables ("NAME=value") to add to the host's
// environment.
type Command = processgroup.Invocation

// Companion is an auxiliary process that runs alongside the nodes, such as nsqlookupd. Its
// log file is named after it.
type Companion struct {
	Name string
	// Of names the node in whose network namespace this process runs; "" means the
	// harness's. Set it only for a process that the node would otherwise start by itself,
	// such as Erlang's epmd. In a container, the harness leaves it to the node.
	Of string
	Command
}

// Beside returns one of five addresses (n from 0 to 4) that are reserved for auxiliary
// processes, such as nsqlookupd, in the harness's network. tcp is the client address of the
// first node.
func Beside(tcp string, n int) string {
	at, _ := netip.ParseAddrPort(tcp) // the harness generated the address, so it parses
	host := at.Addr()
	if !host.IsLoopback() {
		host = subnet.Gateway(host)
	}
	return netip.AddrPortFrom(host, at.Port()+5+uint16(n)).String()
}

// Node is one broker of the system under test.
type Node struct {
	Name   string
	Number int  // node number, starting at 1
	Spare  bool // the node is a spare that will replace another node
	Endpoints

	Certificates string       // see CertificateDir; "" if the node is reached without TLS
	Auth         *target.Auth // how to log in to an external broker, or nil
}

// Endpoints are the addresses, host:port, of one node.
type Endpoints struct {
	Call string // address that the harness dials to reach the node's admin API
	TCP  string // address on which the node listens for clients
	HTTP string // address on which the node serves its admin API
	Peer string // address on which the node listens for other nodes

	Known string // address that the node advertises to clients, if they must dial TCP instead
}

// Advertised returns the address by which the cluster refers clients to the node.
func (e Endpoints) Advertised() string { return cmp.Or(e.Known, e.TCP) }

// Site describes the environment of a run, with paths as the nodes see them.
type Site struct {
	Program string   // path of the pestle binary
	Dir     string   // run directory; each node's files are under data/<name>
	Nodes   []Node   // all nodes of the run, ordered by number
	Flags   []string // flags for Pestle's own broker, in addition to the plan's flags

	Discovery string // how consumers find the brokers, as in the plan; "" if they are given all addresses
}

// Data returns a node's data directory. The directory exists, and is empty at the start of
// the run.
func (at Site) Data(n Node) string { return path.Join(at.Dir, "data", n.Name) }

// ErrMissing means that a system is not installed here: nothing was tested.
var ErrMissing = errors.New("the system under test is not installed")

// ErrRefused means that the system rejected a request permanently, so retrying cannot help.
var ErrRefused = errors.New("the system under test refused the request")
