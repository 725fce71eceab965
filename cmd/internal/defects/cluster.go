package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"pestle/cmd/internal/cases"
)

// cluster is a set of brokers that Pestle has not started. It is their parent, so it never signals
// another process, and it takes Pestle's commands for them over HTTP.
type cluster struct {
	trial   *trial
	nodes   []*node
	control *httptest.Server
}

type node struct {
	host string
	args []string
	log  *os.File
	cpu  atomic.Int64 // of the processes that have ended, in ns

	mu     sync.Mutex
	cmd    *exec.Cmd
	exited chan struct{} // closed when cmd has ended
}

// clusters counts the clusters so far. Each has loopback addresses of its own.
var clusters atomic.Int32

func (t *trial) startCluster() (*cluster, error) {
	const octets = 250
	var hosts []string
	number := clusters.Add(1)
	for n := range t.row.nodes {
		hosts = append(hosts, fmt.Sprintf("127.%d.%d.%d", 1+os.Getpid()%octets, number%octets, 1+n))
	}
	mux := http.NewServeMux()
	c := &cluster{trial: t, control: httptest.NewServer(mux)}
	for i, host := range hosts {
		if err := c.add(mux, host, t.brokerArgs(host, filepath.Join(t.Dir, "data", host), i+1, hosts)); err != nil {
			return nil, errors.Join(err, c.close())
		}
	}
	return c, nil
}

func (c *cluster) add(mux *http.ServeMux, host string, args []string) error {
	if err := os.MkdirAll(filepath.Join(c.trial.Dir, "data", host), 0o755); err != nil {
		return err
	}
	log, err := os.Create(filepath.Join(c.trial.Dir, host+".log"))
	if err != nil {
		return err
	}
	n := &node{host: host, args: append([]string{c.trial.broker()}, args...), log: log}
	c.nodes = append(c.nodes, n)
	for verb, act := range map[string]func() error{
		"start":  n.start,
		"kill":   n.kill,
		"pause":  func() error { return n.signal(syscall.SIGSTOP) },
		"resume": func() error { return n.signal(syscall.SIGCONT) },
	} {
		mux.HandleFunc("POST /"+host+"/"+verb, func(w http.ResponseWriter, _ *http.Request) {
			if err := act(); err != nil {
				http.Error(w, err.Error(), http.StatusInternalServerError)
			}
		})
	}
	return n.start()
}

// runningNode is an item of a scenario's target.running.
type runningNode struct {
	Address string   `json:"address"`
	HTTP    string   `json:"http,omitempty"`
	Start   []string `json:"start"`
	Kill    []string `json:"kill"`
	Pause   []string `json:"pause"`
	Resume  []string `json:"resume"`
}

func (c *cluster) describe() (list []runningNode) {
	for _, n := range c.nodes {
		command := func(verb string) []string {
			return []string{"curl", "-fsS", "--noproxy", "*", "-X", "POST", c.control.URL + "/" + n.host + "/" + verb}
		}
		item := runningNode{Address: n.host + ":" + tinyPort, Start: command("start"), Kill: command("kill"), Pause: command("pause"), Resume: command("resume")}
		if !c.trial.usesTiny() {
			item.Address, item.HTTP = n.host+":"+tcpPort, n.host+":"+httpPort
		}
		list = append(list, item)
	}
	return list
}

// awaitPorts returns when every node accepts connections.
func (c *cluster) awaitPorts(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for _, n := range c.describe() {
		for !accepts(n.Address) {
			select {
			case <-ctx.Done():
				return fmt.Errorf("wait for the broker at %s: %w", n.Address, ctx.Err())
			case <-time.After(100 * time.Millisecond):
			}
		}
	}
	return nil
}

func accepts(address string) bool {
	conn, err := net.DialTimeout("tcp", address, time.Second)
	return err == nil && conn.Close() == nil
}

// crash kills all nodes, and then starts them again.
func (c *cluster) crash() (err error) {
	for _, n := range c.nodes {
		err = errors.Join(err, n.kill())
	}
	for _, n := range c.nodes {
		err = errors.Join(err, n.start())
	}
	return err
}

func (c *cluster) close() (err error) {
	c.control.Close()
	for _, n := range c.nodes {
		err = errors.Join(err, n.kill(), n.log.Close())
		c.trial.CPU += time.Duration(n.cpu.Load())
	}
	return errors.Join(err, os.RemoveAll(filepath.Join(c.trial.Dir, "data")))
}

// start does nothing if the node is running.
func (n *node) start() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.isRunning() {
		return nil
	}
	cmd, exited := exec.Command(n.args[0], n.args[1:]...), make(chan struct{})
	cmd.Stdout, cmd.Stderr = n.log, n.log
	if err := cmd.Start(); err != nil {
		return err
	}
	n.cmd, n.exited = cmd, exited
	go func() {
		defer close(exited)
		_ = cmd.Wait() // Pestle judges whether the broker may be down
		n.cpu.Add(int64(cases.CPUOf(cmd)))
	}()
	return nil
}

func (n *node) isRunning() bool {
	select {
	case <-n.exited:
		return false
	default:
		return n.cmd != nil
	}
}

func (n *node) signal(s syscall.Signal) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.signalLocked(s)
}

func (n *node) signalLocked(s syscall.Signal) error {
	if !n.isRunning() {
		return nil
	}
	if err := n.cmd.Process.Signal(s); !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	return nil
}

// kill returns when the node has ended.
func (n *node) kill() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	err := n.signalLocked(syscall.SIGKILL)
	if err == nil && n.cmd != nil {
		<-n.exited
	}
	return err
}
