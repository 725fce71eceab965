package core

import (
	"fmt"
	"strings"
	"testing"

	"pestle/broker/nsq"
	"pestle/broker/step"
	"pestle/history/random"
	"pestle/internal/testsize"
)

// chain is a cluster in which consumers pass each input from one topic to the next. Each finishes a
// message only once its copy is acknowledged. Some messages become dead letters on the way.
type chain struct {
	*rigs
	draws     *random.Stream
	topics    []string
	stages    []*connection // the consumers of all topics but the last
	inputs    []string
	forwarded int
}

func newChain(t *testing.T, seed uint64) *chain {
	c := &chain{draws: random.New(seed, "chain"), topics: []string{"orders", "invoices", "receipts"}}
	cfg := step.Config{DataGroups: 3, FileSize: 32 << 10, CacheBytes: 1 << 10}
	cfg.Thresholds.MaxCopyMessages = int(c.draws.Between(1, 8))
	c.rigs = newCluster(t, 3, cfg)
	for i := range c.topics { // the order of creation decides which topic is in which group
		j := c.draws.Below(int64(i + 1))
		c.topics[i], c.topics[j] = c.topics[j], c.topics[i]
	}
	for _, topic := range []string{"orders", "invoices", "receipts"} {
		c.must(1, step.Request{Kind: step.ReqCreateTopic, Topic: topic, Partitions: int(c.draws.Between(1, 2))})
		c.must(1, step.Request{Kind: step.ReqCreateChannel, Topic: topic, Channel: "ch"})
	}
	for _, topic := range c.topics[:2] {
		c.must(1, setPolicy(topic, "ch", `{"max_attempts": 1}`))
		c.stages = append(c.stages, c.nodes[c.anyNode()].consumer(topic, "ch", c.draws.Between(1, 6)))
	}
	return c
}

func (c *chain) anyNode() uint64 { return uint64(c.draws.Between(1, 3)) }

func (c *chain) send(topic string, body []byte) {
	c.must(c.anyNode(), step.Request{Kind: step.ReqPublish, Topic: topic, Bodies: [][]byte{body}})
}

func (c *chain) addInputs(n int64) {
	for range n {
		body := fmt.Sprint("input ", len(c.inputs), strings.Repeat("x", 700))
		c.send(c.topics[0], []byte(body))
		c.inputs = append(c.inputs, body)
	}
}

// work lets the consumers handle what they have received, a few times.
func (c *chain) work() {
	for range c.draws.Below(4) {
		for i, stage := range c.stages {
			for _, m := range stage.deliveries() {
				c.handle(stage, m, c.topics[i+1])
			}
		}
		c.pass(c.draws.Below(40) * step.Millisecond)
	}
}

func (c *chain) handle(stage *connection, m nsq.Notice, next string) {
	if c.draws.Permille(100) {
		stage.Requeue(m.ID, 0)
		return
	}
	c.send(next, m.Body)
	stage.Finish(m.ID)
	c.forwarded++
}

func TestBackupOfABusyChainHasEveryInput(t *testing.T) {
	for seed := range testsize.Pick[uint64](8, 100) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			c := newChain(t, seed)
			c.addInputs(60)
			c.work()
			before, forwarded := c.inputs, c.forwarded
			data := c.backup(c.anyNode(), func(step.Request) {
				c.addInputs(c.draws.Below(2))
				c.work()
			})
			if c.forwarded == forwarded {
				t.Fatal("no consumer has worked during the backup")
			}

			to, found := c.restored(data, data, data), map[string]bool{}
			for _, topic := range to.nodes[1].core.Meta.Topics {
				for _, body := range to.drain(topic.Name, "ch") {
					found[body] = true
				}
			}
			for i, body := range before {
				if !found[body] {
					t.Fatalf("input %d is in no topic", i)
				}
			}
			to.same()
			c.wantNoBackup()
		})
	}
}
