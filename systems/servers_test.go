package systems_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"pestle/internal/platform"
	"pestle/systems"
	"pestle/systems/catalog"
	"pestle/systems/target"
)

// servers is a running system with the topic "t" and its channel "ch".
type servers struct {
	side
	b         *testing.B
	ctx       context.Context
	cancel    func()
	system    systems.System
	at        systems.Site
	processes []*exec.Cmd
}

// startServers starts a system in a new directory. The caller must stop it. A new cluster of NATS
// occasionally never creates the channel, so servers that are not set up in time are replaced.
func startServers(b *testing.B, s side, nodes int) *servers {
	const mostStarts = 3
	within := 20 * time.Second
	if s.jvm {
		within = 3 * time.Minute
	}
	for start := 1; ; start++ {
		c := launchServers(b, s, nodes)
		ctx, cancel := context.WithTimeout(c.ctx, within)
		err := c.createTopic(ctx)
		cancel()
		if err == nil || start == mostStarts {
			check(b, err)
			return c
		}
		fmt.Printf("%s: starting new servers: %v\n", b.Name(), err)
		c.stop()
	}
}

func launchServers(b *testing.B, s side, nodes int) *servers {
	system, err := catalog.Open(target.Target{Kind: s.kind, Nodes: nodes, Settings: s.settings, Flags: s.flags}.Complete())
	check(b, err)
	c := &servers{side: s, b: b, system: system, at: systems.Site{Program: s.program, Dir: b.TempDir()}}
	c.ctx, c.cancel = context.WithTimeout(b.Context(), *warmUpFor+10*time.Minute)
	b.Cleanup(c.kill) // in case the start fails
	for i := range nodes {
		n := systems.Node{Name: fmt.Sprint("b", i+1), Number: i + 1}
		n.TCP, n.HTTP, n.Peer = free(b), free(b), free(b)
		n.Call = n.HTTP
		c.at.Nodes = append(c.at.Nodes, n)
		check(b, os.MkdirAll(c.at.Data(n), 0o755))
	}
	check(b, system.Prepare(c.ctx, c.at))
	c.launch()
	return c
}

func check(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

func (c *servers) launch() {
	for _, n := range c.at.Nodes {
		command, err := c.system.Command(n, c.at)
		if err == nil && c.secure != nil {
			command.Args, err = c.secure(n, command.Args)
		}
		check(c.b, err)
		if c.jvm {
			command.Args = withServerFlags(command.Args)
		}
		server := exec.Command(command.Args[0], command.Args[1:]...)
		server.Env = append(os.Environ(), command.Env...)
		server.SysProcAttr = platform.KillWithParent(&syscall.SysProcAttr{})
		server.Stderr = &bytes.Buffer{}
		check(c.b, server.Start())
		c.processes = append(c.processes, server)
	}
}

func (c *servers) kill() {
	for _, server := range c.processes {
		_ = server.Process.Kill()
		_ = server.Wait() // an error is expected: the server was killed
		if c.b.Failed() {
			c.b.Logf("%.2000s", server.Stderr)
		}
	}
	c.processes = nil
}

// stop also removes the files, with which the next servers must not share the disk and the memory.
func (c *servers) stop() {
	c.kill()
	c.cancel()
	check(c.b, os.RemoveAll(c.at.Dir))
	syscall.Sync()
}

// evictFiles drops the servers' files from the page cache, with GNU dd.
func (c *servers) evictFiles() {
	syscall.Sync()
	check(c.b, filepath.WalkDir(c.at.Dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		return exec.Command("dd", "if="+path, "iflag=nocache", "count=0").Run()
	}))
}

// withServerFlags replaces the JVM flags with which the harness favors a fast start by the heap
// size and the compiler that Kafka's own start script uses.
func withServerFlags(args []string) []string {
	args = slices.DeleteFunc(args, func(a string) bool {
		return strings.HasPrefix(a, "-Xm") || strings.HasPrefix(a, "-XX:TieredStopAtLevel") || a == "-XX:+UseSerialGC"
	})
	return slices.Insert(args, 1, "-Xms1g", "-Xmx1g", "-XX:+UseG1GC")
}

// createTopic waits until all nodes are ready, and creates the topic and its channel.
func (c *servers) createTopic(ctx context.Context) error {
	for _, n := range c.at.Nodes {
		err := c.retryWithin(ctx, "wait for a node", func() error {
			if c.create != nil {
				return c.create(ctx, n)
			}
			if ready, why := c.system.Ready(ctx, n); !ready {
				return fmt.Errorf("it is not ready: %v", why)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	if c.create != nil {
		return nil
	}
	create := func(channel string) error {
		return c.retryWithin(ctx, "create the topic", func() error { return c.system.Create(ctx, c.at.Nodes[0], "t", channel) })
	}
	return errors.Join(create(""), create("ch"))
}

// findLeader returns the topic's leader.
func (c *servers) findLeader() systems.Node {
	return c.findNode("the topic's leader", func() (string, error) { return c.system.Survey(c.ctx, c.at.Nodes, "t").Leader, nil })
}

// findNode asks for the name of the node with a role, until it gets one.
func (c *servers) findNode(role string, ask func() (string, error)) systems.Node {
	nodes, at := c.at.Nodes, 0
	if len(nodes) == 1 {
		return nodes[0]
	}
	c.retry("find "+role, func() error {
		name, err := ask()
		at = slices.IndexFunc(nodes, func(n systems.Node) bool { return n.Name == name })
		if err == nil && at < 0 {
			return fmt.Errorf("no node is named %q", name)
		}
		return err
	})
	return nodes[at]
}

// after returns the node that comes some places after n, in a circle.
func (c *servers) after(n systems.Node, places int) systems.Node {
	return c.at.Nodes[(n.Number-1+places)%len(c.at.Nodes)]
}

func (c *servers) retry(what string, attempt func() error) {
	check(c.b, c.retryWithin(c.ctx, what, attempt))
}

func (c *servers) retryWithin(ctx context.Context, what string, attempt func() error) error {
	for err := attempt(); err != nil; err = attempt() {
		select {
		case <-time.After(10 * time.Millisecond):
		case <-ctx.Done():
			return fmt.Errorf("%s: %s: %w", c.kind, what, err)
		}
	}
	return nil
}

// cpuTime returns the CPU time that all servers have used.
func (c *servers) cpuTime() (all time.Duration) {
	for _, server := range c.processes {
		all += cpuTimeOf(c.b, server.Process.Pid)
	}
	return all
}

func cpuTimeOf(b *testing.B, pid int) (sum time.Duration) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	check(b, err)
	_, rest, _ := strings.Cut(string(text), ") ") // the process name may contain spaces
	for _, ticks := range strings.Fields(rest)[11:13] {
		n, _ := strconv.Atoi(ticks)
		sum += time.Duration(n) * 10 * time.Millisecond
	}
	return sum
}

func free(b *testing.B) string {
	for lastPort < 32767 {
		lastPort++
		if l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", lastPort)); err == nil {
			defer l.Close()
			return l.Addr().String()
		}
	}
	b.Fatal("no port is free")
	return ""
}

// lastPort is the last port that free has tried. The ports lie below the range from which the
// kernel assigns them, so that no outgoing connection takes one before a server listens on it.
var lastPort = 24000
