package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"pestle/internal/direct"
)

const (
	bootWithin = 20 * time.Second // time for every broker to learn each group's leader
	stopWithin = 15 * time.Second
	callWithin = 2 * time.Second
	askEvery   = 20 * time.Millisecond
)

// Broker holds the addresses of a broker under measurement.
type Broker struct {
	TCP  string `json:"tcp"`
	HTTP string `json:"http"`
}

// cluster is a set of brokers, each in its own process.
type cluster struct {
	brokers []Broker
	nodes   []*node
}

type node struct {
	cmd   *exec.Cmd
	stdin io.Closer    // closing it makes the broker exit
	log   bytes.Buffer // read only after the process has exited
	over  chan struct{}
}

// address returns a listen address for the broker with the given zero-based index. The
// loopback IP is derived from this process's ID, so that concurrent runs do not collide.
func address(broker, port int) string {
	pid := os.Getpid()
	return fmt.Sprintf("127.%d.%d.%d:%d", 64+pid>>16&63, pid>>8&255, pid&255, port+10*broker)
}

// startCluster starts count brokers from the binary program, with their data under dir.
func startCluster(ctx context.Context, program, dir string, count int) (*cluster, error) {
	var members []string
	c := &cluster{}
	for i := range count {
		c.brokers = append(c.brokers, Broker{TCP: address(i, 4150), HTTP: address(i, 4151)})
		members = append(members, fmt.Sprintf("%d=%s", i+1, address(i, 4152)))
	}
	for i, b := range c.brokers {
		data := filepath.Join(dir, fmt.Sprintf("node-%d", i+1))
		if err := os.Mkdir(data, 0o755); err != nil {
			return nil, errors.Join(fmt.Errorf("create a broker's data directory: %w", err), c.stop())
		}
		args := []string{"broker", "--tcp-address=" + b.TCP, "--http-address=" + b.HTTP, "--data-path=" + data, "--die-with-stdin"}
		if count > 1 {
			args = append(args, fmt.Sprintf("--node-id=%d", i+1), "--cluster="+strings.Join(members, ","))
		}
		n, err := startNode(program, args)
		if err != nil {
			return nil, errors.Join(err, c.stop())
		}
		c.nodes = append(c.nodes, n)
	}
	if err := c.ready(ctx); err != nil {
		return nil, errors.Join(err, c.stop())
	}
	return c, nil
}

func startNode(program string, args []string) (*node, error) {
	n := &node{cmd: exec.Command(program, args...), over: make(chan struct{})}
	n.cmd.Env = append(os.Environ(), "PESTLE_IGNORE_ENVIRONMENT=1") // the user's variables must not configure this broker
	n.cmd.Stderr = &n.log
	n.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl-C reaches only the benchmark, which then stops the broker
	var err error
	if n.stdin, err = n.cmd.StdinPipe(); err == nil {
		err = n.cmd.Start()
	}
	if err != nil {
		return nil, fmt.Errorf("start a broker: %w", err)
	}
	go func() {
		_ = n.cmd.Wait() // stop checks the exit status
		close(n.over)
	}()
	return n, nil
}

// ready waits until every broker can acknowledge publishes.
func (c *cluster) ready(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, bootWithin)
	defer cancel()
	for i, b := range c.brokers {
		for {
			_, err := call(ctx, http.MethodGet, b.HTTP, "healthz")
			if err == nil {
				break
			}
			select {
			case <-time.After(askEvery):
			case <-c.nodes[i].over:
				return fmt.Errorf("broker %d exited during startup: %.2000s", i+1, c.nodes[i].log.String())
			case <-ctx.Done():
				return fmt.Errorf("broker %d is not ready after %v: %w", i+1, bootWithin, err)
			}
		}
	}
	return nil
}

// stop shuts the brokers down gracefully and kills any that do not exit in time.
func (c *cluster) stop() error {
	for _, n := range c.nodes {
		_ = n.cmd.Process.Signal(syscall.SIGTERM) // fails only if the broker has already exited
	}
	return c.awaitExit(stopWithin)
}

// awaitExit waits for each broker to exit, and kills one that takes longer than timeout.
func (c *cluster) awaitExit(timeout time.Duration) (failed error) {
	for i, n := range c.nodes {
		select {
		case <-n.over:
			if !n.cmd.ProcessState.Success() {
				failed = errors.Join(failed, fmt.Errorf("broker %d: %s: %.2000s", i+1, n.cmd.ProcessState, n.log.String()))
			}
		case <-time.After(timeout):
			_ = n.cmd.Process.Kill()
			<-n.over
			failed = errors.Join(failed, fmt.Errorf("broker %d did not stop within %v and was killed", i+1, timeout))
		}
		n.stdin.Close()
	}
	return failed
}

// leaderOf returns the index of the broker that leads the topic, creating the topic if
// necessary.
func leaderOf(ctx context.Context, brokers []Broker, topic string) (int, error) {
	if _, err := call(ctx, http.MethodPost, brokers[0].HTTP, "topic/create?topic="+topic); err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, bootWithin)
	defer cancel()
	for {
		for i, b := range brokers {
			leads, err := leads(ctx, b, topic)
			if err != nil || leads {
				return i, err
			}
		}
		select {
		case <-time.After(askEvery):
		case <-ctx.Done():
			return 0, fmt.Errorf("topic %s has no leader after %v", topic, bootWithin)
		}
	}
}

func leads(ctx context.Context, b Broker, topic string) (bool, error) {
	answer, err := call(ctx, http.MethodGet, b.HTTP, "stats?format=json&topic="+topic)
	if err != nil {
		return false, err
	}
	var stats struct {
		Topics []struct {
			Leads bool `json:"leads"`
		} `json:"topics"`
	}
	if err := json.Unmarshal(answer, &stats); err != nil {
		return false, fmt.Errorf("parse /stats of %s: %w", b.HTTP, err)
	}
	return len(stats.Topics) == 1 && stats.Topics[0].Leads, nil
}

// call sends one HTTP request and returns the response body.
func call(ctx context.Context, method, address, path string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, callWithin)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, "http://"+address+"/"+path, http.NoBody)
	if err != nil {
		return nil, err
	}
	answer, err := direct.Client(0).Do(request)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(io.LimitReader(answer.Body, 16<<20))
	if err == nil && answer.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s %s: %s: %.200s", method, request.URL, answer.Status, body)
	}
	return body, err
}
