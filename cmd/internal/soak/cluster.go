package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"pestle/internal/direct"
	"pestle/internal/wait"
)

// longestPause is the length of the first pause, and the limit of the others.
const longestPause = 25 * time.Second

type cluster struct {
	program, dir, token string
	nodes               []*node
	fail                func(error)
}

type node struct {
	id     int
	cmd    *exec.Cmd
	faults atomic.Int64 // incremented when a fault begins and when it ends, so odd during one
	heap   []float64    // samples, in bytes
}

// host is a loopback address that depends on the process, so that two soaks do not collide.
var host = fmt.Sprintf("127.61.%d.%d", os.Getpid()>>8&255, os.Getpid()&255)

// The ports of node 0.
const tcpPort, httpPort, httpsPort, peerPort = 4150, 4151, 4152, 4153

func address(id, port int) string { return fmt.Sprint(host, ":", port+10*id) }

func (c *cluster) command(ctx context.Context, words string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, c.program, strings.Fields(words)...)
	cmd.Dir = c.dir
	return cmd
}

func (c *cluster) start(ctx context.Context) (err error) {
	if strings.Contains(c.program, "/") {
		c.program, err = filepath.Abs(c.program)
	}
	token, refused := c.command(ctx, "token create soak --allow admin:* --access-file access").Output()
	if err = errors.Join(err, refused, c.command(ctx, "certs create certs --host "+host).Run()); err != nil {
		return fmt.Errorf("create a token and certificates with %s: %w", c.program, err)
	}
	c.token = strings.TrimSpace(string(token))
	for id := 1; id <= 3; id++ {
		c.nodes = append(c.nodes, &node{id: id})
		c.launch(c.nodes[id-1])
	}
	c.awaitReady(ctx)
	return context.Cause(ctx)
}

func (c *cluster) launch(n *node) {
	n.cmd = c.command(context.Background(), fmt.Sprintf(`broker --node-id %d --data-path data-%[1]d --access-file access --die-with-stdin
		--tls-cert certs/node-%[1]d.crt --tls-key certs/node-%[1]d.key --peer-tls-ca-file certs/ca.crt
		--peer-tls-cert certs/node-%[1]d.crt --peer-tls-key certs/node-%[1]d.key
		--broadcast-address %s --tcp-address %s --http-address %s --https-address %s --cluster 1=%s,2=%s,3=%s`, n.id,
		host, address(n.id, tcpPort), address(n.id, httpPort), address(n.id, httpsPort), address(1, peerPort), address(2, peerPort), address(3, peerPort)))
	data := filepath.Join(c.dir, fmt.Sprint("data-", n.id))
	log, err := os.OpenFile(data+".log", os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	n.cmd.Stderr = log
	_, noPipe := n.cmd.StdinPipe()
	if err = errors.Join(err, noPipe, os.MkdirAll(data, 0o755), n.cmd.Start(), log.Close()); err != nil {
		c.fail(err)
	}
}

// signal ignores a process that has ended, which the watch reports.
func (n *node) signal(s syscall.Signal) {
	if n.cmd.Process != nil {
		_ = n.cmd.Process.Signal(s)
	}
}

func (c *cluster) kill() {
	for _, n := range c.nodes {
		n.signal(syscall.SIGKILL)
		_ = n.cmd.Wait() // it was killed
	}
}

// call sends a request to a node, which must answer within stalledAfter.
func (c *cluster) call(ctx context.Context, id int, method, path, body string) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, method, "http://"+address(id, httpPort)+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Authorization", "Bearer "+c.token)
	response, err := direct.Client(stalledAfter).Do(r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s %s", path, response.Status, text)
	}
	return text, err
}

func (c *cluster) awaitReady(ctx context.Context) {
	for _, n := range c.nodes {
		for began := time.Now(); wait.Sleep(ctx, 100*time.Millisecond); {
			if _, err := c.call(ctx, n.id, http.MethodGet, "/readyz", ""); err == nil {
				break
			} else if time.Since(began) > time.Minute {
				c.fail(fmt.Errorf("node %d is not ready after a minute: %w", n.id, err))
			}
		}
	}
}

// injectFaults never restarts node 1, whose memory would show a leak.
func (c *cluster) injectFaults(ctx context.Context, r *rand.Rand) {
	upTo := func(d time.Duration) time.Duration { return time.Duration(r.Int64N(int64(d))).Round(time.Millisecond) }
	for round := 0; wait.Sleep(ctx, 5*time.Second+upTo(15*time.Second)); round++ {
		switch one := c.nodes[1+r.IntN(2):][:1]; round % 6 {
		case 0, 2:
			c.inject(ctx, c.nodes[r.IntN(3):][:1], syscall.SIGSTOP, longestPause)
		case 1:
			c.inject(ctx, c.nodes[1:], syscall.SIGKILL, upTo(5*time.Second))
		case 3:
			c.inject(ctx, one, syscall.SIGKILL, upTo(longestPause))
		case 4:
			c.inject(ctx, c.nodes[r.IntN(3):][:1], syscall.SIGSTOP, upTo(longestPause))
		default:
			c.inject(ctx, one, syscall.SIGTERM, upTo(5*time.Second))
		}
	}
}

func (c *cluster) inject(ctx context.Context, nodes []*node, signal syscall.Signal, length time.Duration) {
	for _, n := range nodes {
		fmt.Printf("%s node %d is %s for %s\n", time.Now().Format(time.TimeOnly), n.id, signal, length)
		n.faults.Add(1)
		n.signal(signal)
	}
	wait.Sleep(ctx, length)
	for _, n := range nodes {
		if n.signal(syscall.SIGCONT); signal == syscall.SIGSTOP {
			continue
		}
		if err := n.cmd.Wait(); err != nil && signal == syscall.SIGTERM {
			c.fail(fmt.Errorf("stop node %d: %w", n.id, err))
		}
		c.launch(n)
	}
	c.awaitReady(ctx)
	for _, n := range nodes {
		n.faults.Add(1)
	}
}
