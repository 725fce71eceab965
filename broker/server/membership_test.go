package server

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	gonsq "github.com/nsqio/go-nsq"

	"pestle/internal/testport"
)

// load publishes and consumes with go-nsq, and records which messages were acknowledged
// and which were delivered.
type load struct {
	t          *testing.T
	mu         sync.Mutex
	acked      map[string]bool
	delivered  map[string]bool
	stop       chan struct{}
	publishers sync.WaitGroup
}

// attach starts a producer and a consumer on a node. Call detach before the node is killed: the
// broker of another test may get its port, and go-nsq has a data race if a connection breaks while a
// producer opens it.
func (l *load) attach(n *child) (detach func()) {
	cfg := quietNSQ()
	cfg.LookupdPollInterval, cfg.MaxInFlight = 10*time.Millisecond, 50 // reconnect quickly if the leader changes
	c := goConsumer(l.t, n.tcp, "t", "ch", cfg, func(m *gonsq.Message) error {
		l.note(l.delivered, string(m.Body))
		return nil
	})
	p := goProducer(l.t, n.tcp)
	gone, ended := make(chan struct{}), make(chan struct{})
	l.publishers.Go(func() {
		defer close(ended)
		for i := 0; ; i++ {
			select {
			case <-gone:
				return
			case <-l.stop:
				return
			case <-time.After(2 * time.Millisecond):
			}
			if body := fmt.Sprint(n.tcp, " ", i); p.Publish("t", []byte(body)) == nil {
				l.note(l.acked, body)
			} else { // go-nsq has a data race when a producer reconnects
				p.Stop()
				p = goProducer(l.t, n.tcp)
			}
		}
	})
	return func() {
		close(gone)
		<-ended
		c.Stop()
	}
}

func (l *load) note(set map[string]bool, body string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	set[body] = true
}

// counts returns how many messages were acknowledged, and how many of those are undelivered.
func (l *load) counts() (acked, missing int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for body := range l.acked {
		if !l.delivered[body] {
			missing++
		}
	}
	return len(l.acked), missing
}

// pollUntil waits until done returns true.
func pollUntil(t testing.TB, what string, done func() bool) {
	t.Helper()
	for deadline := time.Now().Add(patience); !done(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("timed out waiting until %s", what)
		}
	}
}

// changeMembers posts a membership change and waits until the node reports it as complete.
func (c *child) changeMembers(t *testing.T, path string, size int) {
	t.Helper()
	pollUntil(t, path+" is accepted", func() bool {
		status, _ := c.ask("POST", path, "")
		return status == 200
	})
	pollUntil(t, path+" is complete", func() bool {
		var st ClusterStatus
		_, answer := c.ask("GET", "cluster", "")
		return json.Unmarshal([]byte(answer), &st) == nil && len(st.Members) == size && len(st.Joining)+len(st.Leaving) == 0
	})
}

// Real processes go from 1 to 3 to 5 to 3 nodes under load. The first node starts without a
// peer address, and is among those that are removed.
func TestClusterGrowsAndShrinksUnderLoad(t *testing.T) {
	t.Parallel()
	peers, dir := testport.Addresses(t, 5), t.TempDir()
	l := &load{t: t, acked: map[string]bool{"first": true}, delivered: map[string]bool{}, stop: make(chan struct{})}
	first := spawn(t, dir)
	if status, answer := first.ask("POST", "pub?topic=t", "first"); status != 200 {
		t.Fatal(answer)
	}
	first.kill()
	nodes := []*child{spawn(t, dir, childNode+"=1", childPeers+"="+peers[0])}
	stopLoad := sync.OnceFunc(func() { close(l.stop); l.publishers.Wait() })
	defer stopLoad()
	detach := []func(){l.attach(nodes[0])}
	keepsServing := func() {
		t.Helper()
		before, _ := l.counts()
		pollUntil(t, "more publishes are acknowledged", func() bool { acked, _ := l.counts(); return acked > before+20 })
	}
	for id := 2; id <= 5; id++ {
		n := spawn(t, t.TempDir(), fmt.Sprint(childNode, "=", id), childPeers+"="+strings.Join(peers, ","), childJoin+"=1")
		nodes[0].changeMembers(t, fmt.Sprintf("cluster/add?node=%d&address=%s", id, peers[id-1]), id)
		nodes = append(nodes, n)
		detach = append(detach, l.attach(n))
		keepsServing()
	}
	for i, id := range []int{1, 4} {
		nodes[1].changeMembers(t, fmt.Sprint("cluster/remove?node=", id), 4-i)
		detach[id-1]()
		nodes[id-1].kill()
		keepsServing()
	}
	stopLoad()
	pollUntil(t, "every acknowledged message is delivered", func() bool { _, missing := l.counts(); return missing == 0 })
	for _, n := range slices.Concat(nodes[1:3], nodes[4:]) {
		n.waitFor(t, "healthz", "OK\n")
	}
	acked, _ := l.counts()
	t.Logf("%d messages were acknowledged and delivered", acked)
}
