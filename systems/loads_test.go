package systems_test

import (
	"bufio"
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"pestle/systems"
)

// load is what the clients of a benchmark do.
type load struct {
	size      int // of each message, in bytes
	producers int
	window    int // unacknowledged publishes that each producer keeps
	callers   int // if not 0, this many share the producers' clients in place of a window
	consumers int // if not 0, the rate is that of the finished messages

	topics      int // if not 0, the publishes go to this many topics in turn
	connections int // if not 0, the producers take turns on this many connections

	everywhere bool // the clients are spread over all nodes, and not only at the leader
	atFollower bool // the consumers connect to a node that does not deliver the channel's messages itself
	backlog    int  // messages that are stored beforehand; the load lasts until they are finished
	cold       bool // the servers must read the backlog from the disk
	restart    bool // the servers are killed with the backlog
}

// maxLoadBytes ends a load early, which bounds the disk space and memory that it takes.
const maxLoadBytes = 512 << 20

// warmUp lets a JVM compile the code that a load uses. It prints the rate of each pass, which shows
// whether it has stopped improving.
func (c *servers) warmUp(l load) {
	for began := time.Now(); time.Since(began) < *warmUpFor; {
		fmt.Printf("warm-up of %s: %v\n", c.kind, c.measure(l))
	}
}

// measure prepares a load, and applies it.
func (c *servers) measure(l load) figures {
	leader := c.findLeader()
	to := destination{node: leader, payload: make([]byte, l.size), topics: []string{"t"}}
	_, _ = rand.Read(to.payload) // never fails; random bytes cannot be compressed
	if l.topics > 0 {
		to.topics = c.createTopics(leader, l.topics)
	}
	var restart time.Duration
	if l.backlog > 0 {
		c.storeBacklog(to, l.backlog)
	}
	if l.restart {
		restart = c.restart(to)
	}
	if l.cold {
		c.evictFiles()
	}
	if c.python != "" {
		return c.runPython(l, to)
	}
	if l.consumers == 0 && l.connections == 0 {
		c.apply(l, *loadFor/4, to, to) // the servers' heaps and windows reach their sizes
	}
	from := to
	if l.consumers > 0 && c.deliverer != nil {
		from.node = c.findNode("the channel's leader", func() (string, error) { return c.deliverer(c.ctx, leader) })
	}
	if l.atFollower {
		from.node = c.after(from.node, 1)
	}
	f := c.apply(l, *loadFor, to, from)
	f.restart = restart.Seconds()
	return f
}

// place returns the destination of a load's client number i. If the clients cannot be spread evenly,
// the leader gets fewer.
func (c *servers) place(l load, to destination, i int) destination {
	if l.everywhere {
		to.node = c.after(to.node, 1+i)
	}
	return to
}

// apply runs a load on new connections.
func (c *servers) apply(l load, length time.Duration, to, from destination) figures {
	producers := c.connectProducers(l, to)
	defer func() {
		for _, p := range producers {
			p.close()
		}
	}()
	return c.timed(os.Getpid(), func() int64 { return c.run(l, length, producers, from) })
}

// timed returns the figures of work, which returns its number of messages. client is the process of the clients.
func (c *servers) timed(client int, work func() int64) figures {
	servers, clients, began := c.cpuTime(), cpuTimeOf(c.b, client), time.Now()
	done := float64(work())
	rate := done / time.Since(began).Seconds()
	each := func(d time.Duration) float64 { return d.Seconds() * 1e6 / done }
	return figures{rate: rate, cpu: each(c.cpuTime() - servers), clientCPU: each(cpuTimeOf(c.b, client) - clients)}
}

func (c *servers) createTopics(at systems.Node, count int) (names []string) {
	for i := range count {
		names = append(names, fmt.Sprint("t.", i))
	}
	c.retry("create the topics", func() error { return c.addTopics(c.ctx, at, names) })
	return names
}

func (c *servers) storeBacklog(to destination, messages int) {
	open := c.open
	if c.fill != nil {
		open = c.fill
	}
	p, err := open(to)
	check(c.b, err)
	defer p.close()
	window := min(512, 1+(8<<20)/len(to.payload))
	for sent, acked := 0, 0; acked < messages; {
		more := min(window-(sent-acked), messages-sent)
		check(c.b, p.send(more))
		sent += more
		n, err := p.acked()
		check(c.b, err)
		acked += n
	}
}

// restart kills the servers, and returns the time from their start to the first acknowledgement.
func (c *servers) restart(to destination) time.Duration {
	c.kill()
	c.evictFiles()
	began := time.Now()
	c.launch()
	c.retry("publish after the restart", func() error {
		p, err := c.open(to)
		if err != nil {
			return err
		}
		defer p.close()
		return publishOnce(p)
	})
	return time.Since(began)
}

func publishOnce(p peer) error {
	if err := p.send(1); err != nil {
		return err
	}
	_, err := p.acked()
	return err
}

// connectProducers returns connections that have each published once, so that a client's
// handshakes do not count towards a short load.
func (c *servers) connectProducers(l load, to destination) (list []peer) {
	count := max(l.producers, l.connections)
	for i := range count {
		to.next = i * len(to.topics) / count
		p, err := c.open(c.place(l, to, i))
		check(c.b, err)
		check(c.b, p.send(1))
		list = append(list, p)
	}
	for _, p := range list {
		if _, err := p.acked(); err != nil {
			c.retry("publish on a new connection", func() error { return publishOnce(p) })
		}
	}
	return list
}

// run applies a load and returns the number of messages acknowledged or, if the load has consumers, finished.
func (c *servers) run(l load, length time.Duration, connections []peer, from destination) int64 {
	ctx, end := context.WithCancel(c.ctx)
	defer end()
	if l.backlog == 0 {
		defer time.AfterFunc(length, end).Stop()
	}
	var sent, taken atomic.Int64
	var clients sync.WaitGroup
	start := func(work func() error) {
		clients.Go(func() {
			if err := work(); err != nil && ctx.Err() == nil {
				c.b.Errorf("%s: %v", c.kind, err)
				end()
			}
		})
	}
	noteSent := func(n int) {
		if sent.Add(int64(n))*int64(l.size) >= maxLoadBytes {
			end()
		}
	}
	noteTaken := func(n int) {
		if all := taken.Add(int64(n)); l.backlog > 0 && all >= int64(l.backlog) {
			end()
		}
	}
	for i := range l.callers {
		start(func() error { return callRepeatedly(ctx, connections[i%l.producers].(caller), noteSent) })
	}
	for i := 0; i < l.producers && l.callers == 0; i++ {
		own := connections[i*len(connections)/l.producers : (i+1)*len(connections)/l.producers]
		start(func() error { return produce(ctx, own, l.window, noteSent) })
	}
	if c.oneConsumer {
		l.consumers = min(l.consumers, 1)
	}
	for i := range l.consumers {
		start(func() error { return consume(ctx, c.open, c.place(l, from, i), noteTaken) })
	}
	clients.Wait()
	if l.consumers > 0 {
		return taken.Load()
	}
	return sent.Load()
}

// produce keeps a window of publishes. With several connections, the window must be 1.
func produce(ctx context.Context, connections []peer, window int, note func(int)) error {
	for turn, free := 0, window; ctx.Err() == nil; turn++ {
		p := connections[turn%len(connections)]
		err := p.send(free)
		if err == nil {
			free, err = p.acked()
		}
		if err != nil {
			return fmt.Errorf("publish: %w", err)
		}
		note(free)
	}
	return nil
}

func callRepeatedly(ctx context.Context, library caller, note func(int)) error {
	for ctx.Err() == nil {
		if err := library.publish(); err != nil {
			return fmt.Errorf("publish: %w", err)
		}
		note(1)
	}
	return nil
}

func consume(ctx context.Context, open opener, from destination, note func(int)) error {
	p, err := open(from)
	if err != nil {
		return err
	}
	if h, ok := p.(handlerRunner); ok {
		defer p.close()
		return h.consume(ctx, note)
	}
	context.AfterFunc(ctx, p.close) // unblocks a consumer that is waiting for messages
	for ctx.Err() == nil {
		n, err := p.(taker).take()
		if err != nil {
			return fmt.Errorf("consume: %w", err)
		}
		note(n)
	}
	return nil
}

// runPython applies a load of callers, or consumes a backlog, with a Python library.
func (c *servers) runPython(l load, to destination) figures {
	var addresses []string
	for i := range max(l.producers, l.consumers) {
		addresses = append(addresses, c.place(l, to, i).node.TCP)
	}
	python := exec.CommandContext(c.ctx, "python3", "-B", "testdata/speed.py", c.python, strings.Join(addresses, ","),
		fmt.Sprint(l.size), fmt.Sprint(l.callers), fmt.Sprint(loadFor.Seconds()), fmt.Sprint(l.backlog))
	python.Stderr = os.Stderr
	output, err := python.StdoutPipe()
	check(c.b, err)
	check(c.b, python.Start())
	lines := bufio.NewReader(output)
	_, err = lines.ReadString('\n') // it has connected
	check(c.b, err)
	f := c.timed(python.Process.Pid, func() (messages int64) {
		_, err := fmt.Fscanln(lines, &messages)
		check(c.b, err)
		return messages
	})
	check(c.b, python.Wait())
	return f
}
