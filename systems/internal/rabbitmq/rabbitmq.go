// Package rabbitmq runs RabbitMQ as a system under test, as one node or a cluster of three.
//
// A topic is a fanout exchange, and a channel is a queue bound to it. RabbitMQ does not
// report message positions, so the producer gives each send attempt a unique message ID
// that serves as its position.
package rabbitmq

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rabbitmq/amqp091-go"

	"pestle/checker"
	"pestle/history"
	"pestle/systems"
	"pestle/systems/internal/conda"
	"pestle/systems/internal/debian"
	"pestle/systems/internal/secure"
	"pestle/systems/internal/web"
	"pestle/systems/target"
	"pestle/workload"
)

// emptyWindow is how long a queue must be reported as empty before Survey trusts the
// report. Statistics refresh every 500 ms, or less often on a busy machine.
// externalEmptyWindow applies to external nodes, which refresh every 5 seconds.
const emptyWindow, externalEmptyWindow = 3 * time.Second, 12 * time.Second

// System is RabbitMQ.
type System struct {
	target.Target

	cluster systems.Cluster // nil in client processes
	peeked  sync.Map        // a value of the type peeked for each queue that was searched
	// call evaluates an Erlang expression on a node. Tests replace it.
	call func(ctx context.Context, n systems.Node, expression string) ([]byte, error)

	replicas     atomic.Int64 // the workload's replica count after the latest action that gave one, or 0
	shrunk       atomic.Bool  // a node has been removed from the cluster
	queueMissing atomic.Bool  // in a consumer: its queue was not found, and is not declared again yet
	created      sync.Map     // the set of subscriptions
	policies     sync.Map     // names of the policies that copyPolicy has set
	deleted      sync.Map     // names of the queues that a fault has deleted

	mu      sync.Mutex
	empty   map[string]span       // period during which each queue was reported as empty, by queue name
	changes map[string]chan error // outcomes of the changes in progress, by Erlang expression
}

// span is a period during which a queue was continuously observed to be empty.
type span struct{ first, last time.Time }

var (
	_ systems.System    = (*System)(nil)
	_ systems.Installer = (*System)(nil)
)

// New returns the RabbitMQ system for t.
func New(t target.Target) *System {
	s := &System{Target: t, empty: map[string]span{}, changes: map[string]chan error{}}
	s.call = s.callNode
	return s
}

// Promises implements systems.System.
func (s *System) Promises() systems.Promises {
	p := systems.Promises{Order: checker.OrderPartition, PublisherPositions: true, Not: map[string]string{
		checker.AckFinality: "RabbitMQ does not confirm consumer acknowledgements, so it may redeliver a message after any restart or disconnect",
	}}
	if !s.quorum() {
		p.Not[checker.AttemptsTruthful] = "a classic queue reports only whether a message was delivered before, not how often"
	} else if s.Size() > 1 {
		p.Not[checker.AttemptsTruthful] = "a quorum queue also counts deliveries to consumers whose node has failed"
		p.ReplicatesCounts = !s.forwards() && s.Size() >= 3 && s.Replicas() >= 3
		p.RevivesConsumers = true // rabbit_fifo marks a returning node's consumers as up before it checks them
	}
	if s.forwards() {
		p.Order = checker.OrderNone
		p.Duplication.Forwards = true // a queue forwards a dead letter again if the confirmation is late
		p.Not[checker.AttemptsTruthful] = "each queue that a dead letter passes counts its deliveries anew"
		p.Not[checker.Punctual] = "a rejected message waits in a delay queue"
	}
	return p
}

func (s *System) quorum() bool { return s.Setting("queues") == "quorum" }

const newestOnConda = "4.2.5"

// Newest implements systems.Installer.
func (*System) Newest(ctx context.Context) (string, error) {
	version, err := conda.Newest(ctx, "rabbitmq-server", newestOnConda)
	if err != nil {
		return "", fmt.Errorf("%w; %s", err, conda.Advice("rabbitmq", newestOnConda))
	}
	return version, nil
}

// Install implements systems.Installer. Releases that apt does not have come from
// conda-forge. A Debian release gets its own complete copy of Erlang, whether or not the
// machine has one, and Erlang's scripts are changed to find it through ERL_ROOTDIR.
func (*System) Install(ctx context.Context, dir, version string, progress io.Writer) error {
	if onApt, err := debian.Newest(ctx, "rabbitmq-server"); err != nil || version != onApt {
		return conda.Install(ctx, filepath.Join(dir, "usr"), progress, "rabbitmq-server", version)
	}
	if err := debian.Unpack(ctx, dir, version, progress, "rabbitmq-server", "erlang-*"); err != nil {
		return err
	}
	for _, pattern := range []string{"bin/erl", "bin/start", "erts-*/bin/erl", "erts-*/bin/start"} {
		scripts, err := filepath.Glob(filepath.Join(dir, erlang, pattern))
		if err != nil {
			return err
		}
		for _, path := range scripts {
			text, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			moved := strings.ReplaceAll(string(text), "ROOTDIR=/usr/lib/erlang", `ROOTDIR="$ERL_ROOTDIR"`)
			if err := os.WriteFile(path, []byte(moved), 0o755); err != nil {
				return err
			}
		}
	}
	return nil
}

// erlang is the path of the Erlang runtime relative to a release's root.
const erlang = "usr/lib/erlang"

// release returns the release's root directory and the script that starts a node. It avoids
// the script on PATH, which switches to another user.
func (s *System) release() (root, script string, err error) {
	root, ok := systems.Installed(s.Kind, s.Target.Version)
	if !ok && s.Target.Version == "" {
		root = "/"
	}
	for _, place := range []string{"lib/rabbitmq_server-*/sbin", "sbin"} { // Debian's layout, then conda-forge's
		scripts, err := filepath.Glob(filepath.Join(root, "usr/lib/rabbitmq", place, "rabbitmq-server"))
		if err == nil && root != "" && len(scripts) > 0 {
			return root, scripts[len(scripts)-1], checkErlang(root)
		}
	}
	return "", "", systems.Missing(s.Target)
}

// checkErlang detects an installed release whose copy of Erlang cannot boot RabbitMQ. Older
// versions of Pestle left out the libraries that the machine already had.
func checkErlang(root string) error {
	has := func(library string) bool {
		found, _ := fs.Glob(os.DirFS(root), erlang+"/lib/"+library+"-*") // the pattern is valid
		return len(found) > 0
	}
	if root != "/" && has("kernel") && !has("crypto") {
		return fmt.Errorf("%w: the Erlang in %s is incomplete; remove that directory and install the release again", systems.ErrMissing, root)
	}
	return nil
}

// environment returns the environment variables that all of a release's binaries need.
func environment(root string, n systems.Node, at systems.Site) []string {
	home := filepath.Join(root, erlang)
	host, port := epmdAddress(n, at)
	return []string{
		"PATH=" + filepath.Join(home, "bin") + ":" + os.Getenv("PATH"), "ERL_ROOTDIR=" + home, debian.Libraries(root),
		"HOME=" + homeOf(at), "ERL_EPMD_ADDRESS=" + host, "ERL_EPMD_PORT=" + port,
		// On a busy machine, Erlang schedulers that busy-wait or are pinned to a CPU can
		// make startup take a minute.
		"ERL_AFLAGS=+sbwt none +sbwtdcpu none +sbwtdio none", "RABBITMQ_SCHEDULER_BIND_TYPE=u",
	}
}

// homeOf returns the home directory that all nodes share. It holds their Erlang cookie,
// which is random, because whoever knows it can run any code on the nodes.
func homeOf(at systems.Site) string { return filepath.Join(at.Dir, "rabbitmq") }

func configOf(n systems.Node, at systems.Site) string {
	return filepath.Join(homeOf(at), n.Name+".conf")
}

// epmdAddress returns the address of epmd, Erlang's port mapper, on a node's host. All
// hosts of a run use the same port.
func epmdAddress(n systems.Node, at systems.Site) (host, port string) {
	return hostOf(n), portFor("epmd of " + at.Nodes[0].Peer)
}

func hostOf(n systems.Node) string {
	host, _, _ := net.SplitHostPort(n.Peer) // "" for a node without a peer address
	return host
}

// distribution returns the port on which a node listens for other Erlang nodes.
func distribution(n systems.Node) string { return portFor(n.Peer) }

// portFor hashes a string to one of 20,000 ports below the ephemeral range. Erlang needs a
// port to be free on every local address, so concurrent runs must use different ports.
func portFor(purpose string) string {
	sum := fnv.New32a()
	_, _ = sum.Write([]byte(purpose)) // never fails
	return fmt.Sprint(10_000 + sum.Sum32()%20_000)
}

// Prepare implements systems.System.
func (s *System) Prepare(_ context.Context, at systems.Site) error {
	return s.prepare(at, "rabbitmq_management", func(n systems.Node) string {
		return "listeners.tcp.1 = " + n.TCP + "\n" + s.ThresholdConfig() + s.storeConfig() + s.PartitionConfig()
	})
}

// prepare writes the nodes' configuration files. plugins lists the plugins to enable, and
// listeners returns a node's client listener settings.
func (s *System) prepare(at systems.Site, plugins string, listeners func(systems.Node) string) error {
	home := homeOf(at)
	owners, included := s.OwnersFiles(home)
	errs := []error{
		os.MkdirAll(home, 0o755),
		systems.WriteFiles(included),
		os.WriteFile(filepath.Join(home, ".erlang.cookie"), []byte(rand.Text()), 0o400),
		os.WriteFile(filepath.Join(home, "plugins"), fmt.Appendf(nil, "[%s].\n", plugins), 0o644),
	}
	for _, n := range at.Nodes {
		host, port, err := net.SplitHostPort(n.HTTP)
		text := owners + listeners(n) + fmt.Sprintf("management.tcp.ip = %s\nmanagement.tcp.port = %s\ncollect_statistics_interval = 500\nloopback_users = none\n", host, port)
		if peers := peersOf(n, at); len(peers) > 1 {
			text += "cluster_formation.peer_discovery_backend = classic_config\n"
			for i, other := range peers {
				text += fmt.Sprintf("cluster_formation.classic_config.nodes.%d = %s\n", i+1, nameOf(other))
			}
		}
		errs = append(errs, err, os.WriteFile(configOf(n, at), []byte(text), 0o644))
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("configure RabbitMQ: %w", err)
	}
	return nil
}

// peersOf returns the nodes among which n looks for its cluster at its first start: the
// initial nodes and, for a spare, the spares up to itself.
func peersOf(n systems.Node, at systems.Site) []systems.Node {
	return slices.DeleteFunc(slices.Clone(at.Nodes), func(other systems.Node) bool { return other.Spare && other.Number > n.Number })
}

// nameOf returns a node's Erlang node name.
// A node of an image has no peer address, and its container's host name is its own name.
func nameOf(n systems.Node) string { return n.Name + "@" + cmp.Or(hostOf(n), n.Name) }

// Companions implements systems.System. It starts one epmd per host address. Otherwise a
// node would start its own epmd daemon, which would outlive the run.
func (s *System) Companions(at systems.Site) (list []systems.Companion, err error) {
	root, _, err := s.release()
	if err != nil {
		return nil, err
	}
	for _, n := range at.Nodes {
		if n.Number > 1 && hostOf(n) == hostOf(at.Nodes[0]) {
			continue
		}
		host, port := epmdAddress(n, at)
		list = append(list, systems.Companion{Name: fmt.Sprint("epmd-", n.Number), Of: n.Name, Command: systems.Command{
			Args: []string{filepath.Join(root, erlang, "bin/epmd"), "-address", host, "-port", port},
			Env:  environment(root, n, at),
		}})
	}
	return list, nil
}

// Command implements systems.System.
func (s *System) Command(n systems.Node, at systems.Site) (c systems.Command, err error) {
	root, script, err := s.release()
	if err != nil {
		return c, err
	}
	data, args := at.Data(n), append([]string{script}, s.Flags...)
	if n.Number > 1 && !n.Spare && joinsOneByOne.MatchString(script) {
		args = startAfter(at.Nodes[n.Number-2], filepath.Join(homeOf(at), n.Name+".begun"), args)
	}
	return systems.Command{Args: args, Env: append(environment(root, n, at),
		"RUNNING_UNDER_SYSTEMD=1", // makes the script exec the node, so that signals reach it
		"RABBITMQ_NODENAME="+nameOf(n), "RABBITMQ_USE_LONGNAME=true", "RABBITMQ_DIST_PORT="+distribution(n),
		"RABBITMQ_CONFIG_FILE="+configOf(n, at), "RABBITMQ_ENABLED_PLUGINS_FILE="+filepath.Join(homeOf(at), "plugins"),
		"ERL_CRASH_DUMP="+filepath.Join(data, "erl_crash.dump"), "RABBITMQ_MNESIA_BASE="+data, "RABBITMQ_LOG_BASE="+data, "RABBITMQ_LOGS=-", "RABBITMQ_PID_FILE="+filepath.Join(data, "pid"),
		"RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS="+timerArgs+s.thresholdArgs()+" -kernel inet_dist_use_interface {"+strings.ReplaceAll(hostOf(n), ".", ",")+"}",
	)}, nil
}

// timerArgs shortens the timers for which a run could not wait.
const timerArgs = "-rabbit quorum_tick_interval 500 stream_sac_disconnected_timeout 3000" + forwardingArgs

// joinsOneByOne matches the paths of releases before 3.11. Their nodes may exit with
// incompatible_feature_flags if they join a node that is still starting.
var joinsOneByOne = regexp.MustCompile(`[-/]3\.(\d|10)\.\d`)

// startAfter wraps a node's command so that its first start waits until another node
// accepts connections. The first start creates the file at path begun. Restarts find that
// file and do not wait, because restarting nodes may depend on each other.
func startAfter(other systems.Node, begun string, args []string) []string {
	const wait = `until [[ -e $1 ]] || (: <"$2") 2>/dev/null; do sleep 0.2; done; : >"$1"; exec "${@:3}"`
	return append([]string{"/bin/bash", "-c", wait, "rabbitmq", begun, "/dev/tcp/" + strings.Replace(other.TCP, ":", "/", 1)}, args...)
}

// Ready implements systems.System.
func (s *System) Ready(ctx context.Context, n systems.Node) (ready bool, apart string) {
	return s.allRunning(ctx, n) && s.withChannel(ctx, n, func(*amqp091.Channel) error { return nil }) == nil, ""
}

// allRunning reports whether node n lists every node of the cluster as running.
func (s *System) allRunning(ctx context.Context, n systems.Node) bool {
	var all []struct {
		Running bool `json:"running"`
	}
	least := s.Size()
	if n.Spare {
		least = max(least, 2)
	}
	if s.shrunk.Load() {
		least = min(2, len(s.cluster.Members()))
	}
	err := getAPI(ctx, n, "/api/nodes", &all)
	if len(s.Running) > 0 && (n.Call == "" || errors.Is(err, systems.ErrRefused)) { // only a monitoring user sees the nodes
		return true
	}
	if err != nil || len(all) < least {
		return false
	}
	for _, one := range all {
		if !one.Running {
			return false
		}
	}
	return true
}

// getAPI sends a GET request to the management API.
func getAPI(ctx context.Context, n systems.Node, path string, out any) error {
	return web.Get(ctx, withAPIUser(n), path, nil, out)
}

// listInVHost is getAPI for a list, such as "queues", without the items of other virtual hosts.
func listInVHost(ctx context.Context, n systems.Node, list string, out any) error {
	return queryInVHost(ctx, n, list, nil, out)
}

func queryInVHost(ctx context.Context, n systems.Node, list string, query map[string]string, out any) error {
	var items []json.RawMessage
	if err := web.Get(ctx, withAPIUser(n), "/api/"+list, query, &items); err != nil {
		return err
	}
	own := vhostOf(secure.Node(n))
	kept, err := json.Marshal(slices.DeleteFunc(items, func(raw json.RawMessage) bool {
		item := struct{ VHost string }{own}
		return json.Unmarshal(raw, &item) != nil || item.VHost != own
	}))
	return cmp.Or(err, json.Unmarshal(kept, out))
}

// withChannel runs the callback with an AMQP channel on a new connection to the node.
func (s *System) withChannel(ctx context.Context, n systems.Node, do func(*amqp091.Channel) error) error {
	l, err := dial("harness", secure.Node(n))
	if err != nil {
		return err
	}
	defer l.Close()
	return l.call(ctx, do)
}

// Version implements systems.System.
func (s *System) Version(ctx context.Context, n systems.Node) string {
	if n.Call == "" && s.Kind == "rabbitmq-stream" {
		return versionByStream(ctx, n)
	}
	if n.Call == "" {
		return versionByAMQP(n)
	}
	var about struct {
		Version string `json:"rabbitmq_version"`
	}
	if err := getAPI(ctx, n, "/api/overview", &about); err != nil {
		return "unknown: " + err.Error()
	}
	return about.Version
}

// Create implements systems.System.
func (s *System) Create(ctx context.Context, n systems.Node, topic, channel string) error {
	if s.mirrored() && channel == "" {
		if err := s.mirrorQueues(ctx, n); err != nil {
			return err
		}
	}
	if channel != "" {
		s.created.Store(subscription{topic, channel}, true)
	}
	if s.Adopted && s.isLiteral(topic, channel) && s.bindOwnQueue(ctx, n, topic) == nil {
		return nil
	}
	err := s.withChannel(ctx, n, func(c *amqp091.Channel) error {
		if err := s.declare(c, topic, channel, true); hasCode(err, amqp091.AccessRefused) {
			return secure.CreationDenied(cmp.Or(channel, topic), err)
		} else if err != nil || s.Settings["bindings"] != "flushed" {
			return err
		}
		return s.flushMetadata(c, topic)
	})
	if err != nil || channel == "" {
		return err
	}
	if err := s.copyPolicy(ctx, n, topic, channel); err != nil {
		return err
	}
	return s.flushDeclarations(ctx, n)
}

// flushDeclarations carries out the setting declarations. A node lists its Raft groups in DETS
// tables, which it otherwise writes some time after it has confirmed a declaration.
func (s *System) flushDeclarations(ctx context.Context, n systems.Node) error {
	if s.Settings["declarations"] != "flushed" {
		return nil
	}
	return s.change(ctx, n, "[ok = dets:sync(Table) || Table <- dets:all()]")
}

// bindOwnQueue binds the application's queue to a topic's exchange. It fails if either is missing.
func (s *System) bindOwnQueue(ctx context.Context, n systems.Node, topic string) error {
	names := s.NamesOf(topic)
	return s.withChannel(ctx, n, func(c *amqp091.Channel) error {
		return c.QueueBind(names.Queue, bindingKey(names), topic, false, nil)
	})
}

// flushMetadata makes the node sync its metadata log again. Mnesia logs the outcome of a
// transaction asynchronously, so the sync that precedes a confirmation can miss it.
func (s *System) flushMetadata(c *amqp091.Channel, topic string) error {
	scratch := "flush:" + topic
	if err := s.declareExchange(c, scratch, nil); err != nil {
		return err
	}
	return c.ExchangeDelete(scratch, false, false)
}

// declare creates a topic's exchange and, if channel is not "", a queue bound to it. With
// original set, it tags both with an AMQP argument, so that Missing can distinguish them
// from ones that a consumer recreated after a loss.
func (s *System) declare(c *amqp091.Channel, topic, channel string, original bool) error {
	how := amqp091.Table{}
	if original {
		how[marker] = true
	}
	if err := s.declareExchange(c, topic, how); err != nil || channel == "" {
		return err
	}
	if names := s.NamesOf(topic); s.isLiteral(topic, channel) {
		if names.QueueType == "quorum" {
			how["x-queue-type"] = names.QueueType
		}
		return s.declareBound(c, topic, names.Queue, how)
	}
	if s.forwards() {
		return s.declareForwarding(c, topic, queueOf(topic, channel), how)
	}
	return s.declareBound(c, topic, queueOf(topic, channel), s.queueArguments(how))
}

func (s *System) declareExchange(c *amqp091.Channel, topic string, how amqp091.Table) error {
	if topic == s.ExistingTopic {
		return c.ExchangeDeclarePassive(topic, amqp091.ExchangeFanout, true, false, false, false, nil)
	}
	return c.ExchangeDeclare(topic, cmp.Or(s.NamesOf(topic).ExchangeType, amqp091.ExchangeFanout), true, false, false, false, how)
}

// deliveryLimit is a number of redeliveries that no run reaches. By default, RabbitMQ 4 drops a
// message after 20. Its value for no limit, -1, does not mean that in earlier releases.
const deliveryLimit = 1_000_000_000

// queueArguments returns the given arguments together with those for the type of the queues.
func (s *System) queueArguments(more amqp091.Table) amqp091.Table {
	how := s.classicArguments()
	if s.quorum() {
		how[queueType] = "quorum"
	}
	if members := s.wantedMembers(); members > 0 {
		how[groupSize] = members
	}
	if s.quorum() && !s.Redeclared {
		how["x-delivery-limit"] = deliveryLimit
	}
	maps.Copy(how, more)
	return how
}

// declareBound creates a queue, and binds it to a topic's exchange.
func (s *System) declareBound(c *amqp091.Channel, topic, queue string, how amqp091.Table) error {
	if _, err := c.QueueDeclare(queue, s.Wanted().Value(durable) != "false", false, false, false, how); err != nil {
		return err
	}
	return c.QueueBind(queue, bindingKey(s.NamesOf(topic)), topic, false, nil)
}

func queueOf(topic, channel string) string { return topic + "." + channel }

// Survey implements systems.System.
func (s *System) Survey(ctx context.Context, nodes []systems.Node, topic string) history.Survey {
	if s.LacksHTTP() {
		return s.surveyByAMQP(ctx, nodes, topic)
	}
	found := history.Survey{}
	for _, n := range nodes {
		var queues []struct {
			Name   string `json:"name"`
			Leader string `json:"leader"`
			Node   string `json:"node"`
			Left   *int64 `json:"messages"` // messages in the queue, including those in flight
		}
		if listInVHost(ctx, n, "queues", &queues) != nil {
			continue
		}
		found.Left, found.Channels = map[string]int64{}, map[string]string{}
		leader, depths := "", map[string]*int64{}
		for _, q := range queues {
			depths[q.Name] = q.Left
		}
		for _, q := range queues {
			channel, ok := s.channelOf(topic, q.Name)
			if !ok {
				continue
			}
			if q.Leader == "" {
				q.Leader = q.Node
			}
			leader = q.Leader
			found.Channels[channel] = leader
			if left, known := totalDepth(depths, s.channelQueues(topic, channel)); known && s.trustDepth(q.Name, left) {
				found.Left[channel] = left
			}
		}
		found.Leader = s.nodeName(ctx, nodes, leader)
		found.Metadata = found.Leader
		names := map[string]string{leader: found.Leader} // by Erlang's name; each may cost calls
		for channel, erlang := range found.Channels {
			if _, known := names[erlang]; !known {
				names[erlang] = s.nodeName(ctx, nodes, erlang)
			}
			found.Channels[channel] = names[erlang]
		}
		return found // one response is enough: every node lists all queues
	}
	return found
}

// totalDepth adds up the depths of some queues, and reports whether all of them are known.
func totalDepth(depths map[string]*int64, queues []string) (total int64, known bool) {
	for _, queue := range queues {
		if depths[queue] == nil {
			return 0, false
		}
		total += *depths[queue]
	}
	return total, true
}

// nodeName maps an Erlang node name to Pestle's name for that node, or to "" if none
// matches.
func (s *System) nodeName(ctx context.Context, nodes []systems.Node, erlang string) string {
	if !s.ConfiguredElsewhere() {
		return brokerOf(erlang)
	}
	for _, n := range nodes {
		var about struct {
			Node string `json:"node"`
		}
		if getAPI(ctx, n, "/api/overview", &about) == nil && about.Node == erlang {
			return n.Name
		}
	}
	return ""
}

// trustDepth reports whether a queue depth can be trusted, given that statistics lag. A
// depth of 0 is trusted only after it has been reported for a whole emptyWindow. A long gap
// between polls restarts the window, because the queue may have filled in the meantime.
func (s *System) trustDepth(queue string, left int64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if left > 0 {
		delete(s.empty, queue)
		return true
	}
	enough := emptyWindow
	if s.ConfiguredElsewhere() {
		enough = externalEmptyWindow
	}
	now, seen := time.Now(), s.empty[queue]
	if now.Sub(seen.last) > enough {
		seen.first = now
	}
	seen.last = now
	s.empty[queue] = seen
	return now.Sub(seen.first) >= enough
}

// Replace implements systems.System.
func (*System) Replace(context.Context, []systems.Node, systems.Node, systems.Node) error {
	return fmt.Errorf("%w: Pestle does not implement replacing a RabbitMQ node", systems.ErrRefused)
}

// Connect implements systems.System.
func (s *System) Connect(_ string, config workload.ClientConfig, report func(workload.Event)) (workload.Client, error) {
	return s.open(config, report), nil
}
