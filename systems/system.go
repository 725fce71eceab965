// Package systems is the seam to the systems under test: what the harness has to
// know of one to start it, to find out how it is, and to judge it by what it
// promises. Each has a folder here, and nothing outside it knows its name;
// package catalog lists them.
//
// A topic may have partitions, and whoever reads it as one is a channel or a
// consumer group: here both are called channels.
//
//	system, err := catalog.Open(plan.Target)
//	command, err := system.Command(node, site)
//	ready, apart := system.Ready(ctx, node)
package systems

import (
	"context"
	"errors"
	"net/netip"
	"path"

	"pestle/checker"
	"pestle/faults/agent"
	"pestle/history"
	"pestle/workload"
)

// System is one system under test, configured as a target says. Calls that take a
// context ask nodes that may be paused, cut off or gone, and return when it ends
// at the latest.
type System interface {
	// Promises tells what it promises when it is configured like this.
	Promises() Promises

	// Prepare makes what must be there before anything starts: configuration
	// files, formatted directories. It is called once a run.
	Prepare(ctx context.Context, at Site) error

	// Companions are the processes that it needs beside its nodes. They are
	// started before these, and get no faults.
	Companions(at Site) ([]Companion, error)

	// Command returns how a node is started, the same at each start. The error is
	// ErrMissing when the system is not installed here.
	Command(n Node, at Site) (Command, error)

	// Ready tells whether a node does its work. apart says why one that answers
	// takes part in nothing.
	Ready(ctx context.Context, n Node) (ready bool, apart string)

	// Version returns what a node says of itself, for people.
	Version(ctx context.Context, n Node) string

	// Connect returns the client through which a process of the workload speaks to
	// the system: the harness's own, or one that a scenario names. It reports to a
	// function that may be called from several goroutines, and must not wait.
	Connect(client string, config workload.ClientConfig, report func(workload.Event)) (workload.Client, error)

	// Create makes a topic or, where it is named, a channel of it. That it is
	// there already is no error. The error is ErrRefused when it never can be.
	Create(ctx context.Context, n Node, topic, channel string) error

	// Survey asks the nodes of the cluster who leads, and what is left of a topic.
	Survey(ctx context.Context, nodes []Node, topic string) history.Survey

	// Replace puts one node in the place of another in the cluster, by asking the
	// others, and returns once it is done.
	Replace(ctx context.Context, others []Node, gone, come Node) error
}

// Operated is a System whose topics and channels can be paused, emptied and deleted
// while they are used. The others' kinds lack features.operators.
type Operated interface {
	// Operate has a node pause, unpause, empty or delete a topic or, where it is named,
	// a channel of it. The error is ErrRefused when there is none.
	Operate(ctx context.Context, n Node, verb, topic, channel string) error
}

// GracefulStopper is a System whose nodes exit with an unusual code after a graceful stop.
// Without it, SIGTERM must lead to exit code 0 or 143, or end the process as a signal.
type GracefulStopper interface {
	// GracefulExitCodes lists the additional codes, for the release that the run uses. They
	// count only for a process that was sent SIGTERM, and whose log shows no crash.
	GracefulExitCodes() []int
}

// Alone is for systems that need nothing but their nodes.
type Alone struct{}

// Prepare implements System.
func (Alone) Prepare(context.Context, Site) error { return nil }

// Companions implements System.
func (Alone) Companions(Site) ([]Companion, error) { return nil, nil }

// Promises is what a system promises.
type Promises struct {
	Order checker.Order
	// Available says that it serves its clients again within the recovery bound, while a
	// minority of its nodes still does nothing. Else the bound begins when the fault ends.
	Available bool
	Not       map[string]string // properties that it does not promise → why, as a clause

	// AtomicBatches says that a channel receives all messages of one request or none.
	AtomicBatches bool
	// UniquePositions says that a topic never gives one position to two messages, even
	// after a crash. Positions in a log ("<partition>/<offset>") are always checked.
	UniquePositions bool
}

// Command is a program with its arguments, and what its environment has beside
// the host's own ("NAME=value").
type Command struct{ Args, Env []string }

// Companion is a process beside the nodes; its log has its name.
type Companion struct {
	Name string
	// Of is the node in whose network it lives, and which would start it as a daemon if it
	// were not there: in a container it is left to that. "": it is where the harness is.
	Of string
	Command
}

// Beside returns an address for a companion that is where the harness is, from the one that
// the first node has for its clients. The first is 0; there are five.
func Beside(tcp string, n int) string {
	at, _ := netip.ParseAddrPort(tcp) // a host has made it
	host := at.Addr()
	if !host.IsLoopback() {
		host = agent.SubnetOf(host).Gateway()
	}
	return netip.AddrPortFrom(host, at.Port()+5+uint16(n)).String()
}

// Node is one broker of the system under test.
type Node struct {
	Name   string
	Number int  // from 1
	Spare  bool // it is to replace another one
	Endpoints
}

// Endpoints are the addresses, host:port, of one node.
type Endpoints struct {
	Call string // where the harness calls its administration
	TCP  string // where the clients connect; the node listens there
	HTTP string // where it listens for its administration
	Peer string // where the other nodes reach it, and it listens for them
}

// Site is how the nodes see the place they live in.
type Site struct {
	Program string   // Pestle's own binary
	Dir     string   // the run directory; a node's own files are below data/<name>
	Nodes   []Node   // of the whole run, by number
	Flags   []string // for Pestle's brokers, beside those of the plan
}

// Data returns the directory of a node's files. It is there, and empty at first.
func (at Site) Data(n Node) string { return path.Join(at.Dir, "data", n.Name) }

// ErrMissing means that a system is not installed here: nothing was tested.
var ErrMissing = errors.New("the system under test is not installed")

// ErrRefused means that a system will never do what it was asked for.
var ErrRefused = errors.New("it refuses")
