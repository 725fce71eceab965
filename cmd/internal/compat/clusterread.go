package compat

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
)

// stats is the part of /stats that survives a restart, and is the same on every node.
type stats struct {
	Topics []struct {
		Name       string `json:"topic_name"`
		Partitions int    `json:"partition_count"`
		Messages   int    `json:"message_count"`
		Bytes      int    `json:"message_bytes"`
		Expired    int    `json:"expired_count"`
		Paused     bool   `json:"paused"`
		Channels   []struct {
			Name     string `json:"channel_name"`
			Messages int    `json:"message_count"`
			Expired  int    `json:"expired_count"`
			Removed  int    `json:"removed_count"`
			Dead     int    `json:"dead_letter_count"`
			Redriven int    `json:"redriven_count"`
			Retrying int    `json:"retrying_count"`
			Paused   bool   `json:"paused"`
		} `json:"channels,omitempty"`
	}
}

// peeked is a message in the response of /channel/peek.
type peeked struct {
	ID                          string
	Partition, Offset, Attempts int
	Timestamp                   int64
	Due                         time.Time         `json:",omitzero"`
	Key                         *string           `json:",omitempty"`
	Headers                     map[string]string `json:",omitempty"`
	Body                        []byte            `json:",omitempty"`
}

// deferred reports whether the message has one of the delays that last for decades.
func (m peeked) deferred() bool { return m.Due.Sub(time.Unix(0, m.Timestamp)) > decades/2 }

func (m peeked) String() string {
	if !m.deferred() {
		m.Due = time.Time{}
	}
	body := summary(m.Body)
	m.Body = nil
	return toJSON(m) + " " + body
}

// summary quotes a short body, and gives the size and hash of a long one.
func summary(body []byte) string {
	if len(body) > 200 {
		return fmt.Sprintf("%d bytes with SHA-256 %x", len(body), sha256.Sum256(body))
	}
	return strconv.Quote(string(body))
}

func toJSON(v any) string {
	text, _ := json.Marshal(v) // the values come from JSON
	return string(text)
}

// queue is a channel of a topic.
type queue struct{ topic, channel string }

func (q queue) String() string { return q.topic + "/" + q.channel }
func (q queue) query() string  { return "?topic=" + q.topic + "&channel=" + q.channel }

func (c *cluster) peek(id int, q queue, state string) []peeked {
	list := get[struct{ Messages []peeked }](c, id, "/channel/peek"+q.query()+"&limit=1000&state="+state).Messages
	// A corrected result: 0.3.0 showed no attempts for a dead letter. An exception would also
	// stop the comparison of its content.
	for i, m := range list {
		if state == "dead" && fmt.Sprint(m.Attempts) == m.Headers["dead-letter-failures"] {
			list[i].Attempts = 0
		}
	}
	return list
}

// readCluster starts the recorded nodes, at new addresses, and reads everything from them.
func readCluster(p Program, dir string) (Facts, error) {
	f, c := Facts{}, newCluster(p, dir, recordedNodes...)
	c.start("", recordedNodes...)
	c.settle()
	for _, id := range c.running() {
		f[fmt.Sprint("node ", id, " members")] = toJSON(get[struct {
			Level             int
			Members           []struct{ ID int }
			Draining, Removed []int
		}](c, id, "/cluster"))
	}
	f.addContents(c)
	return f, c.close()
}

// readBackup restores the recorded backup to a single broker, and reads everything from it.
func readBackup(p Program, dir string) (Facts, error) {
	f, c := Facts{}, newCluster(p, dir)
	c.fail(f.addValues("verify-backup ", c.run("broker verify-backup cluster.backup")))
	c.run("broker restore cluster.backup --data-path 1")
	c.start("", 1)
	c.settle()
	f.addContents(c)
	return f, c.close()
}

// addContents records what each node shows of the stored data, and then what only a use of
// the data reveals.
func (f Facts) addContents(c *cluster) {
	var topics []string
	var queues []queue
	for _, id := range c.running() {
		topics, queues = f.addNode(c, id)
	}
	for _, topic := range topics {
		c.post("/channel/create"+queue{topic, "replay"}.query()+"&start=earliest", "")
	}
	c.settle()
	for _, topic := range topics {
		f.addMessages(topic+" history", c.peek(1, queue{topic, "replay"}, ""))
		// The responses show the next offset, the remembered keys and the length limit.
		for _, key := range []string{usedKey, "unused"} {
			status, response := c.try(1, "POST /pub?format=json&topic="+topic+"&key="+key, "new", "Idempotency-Key", key)
			var receipt struct {
				ID, Message string
				Duplicate   bool
			}
			c.fail(json.Unmarshal(response, &receipt))
			f[topic+" publish with the key "+key] = fmt.Sprintf("%d %+v", status, receipt)
		}
	}
	// Unpause only now, because a waiting redrive then takes messages from another topic.
	for _, topic := range topics {
		c.post("/topic/unpause?topic="+topic, "")
	}
	for _, q := range queues {
		c.post("/channel/unpause"+q.query(), "")
		c.awaitRedrive(q)
		if dead := c.peek(1, q, "dead"); len(dead) > 0 {
			f.addMessages(q.String()+" still dead", dead)
			c.post("/channel/redrive"+q.query(), `{"rate": 1000}`)
			c.awaitRedrive(q)
		}
	}
	c.settle()
	for _, q := range queues {
		f.addDeliveries(c, q)
	}
	f.addOrigins(c)
}

func (c *cluster) awaitRedrive(q queue) {
	c.await("the redrive of "+q.String(), func() bool {
		return get[struct{ Redrive struct{ State string } }](c, 1, "/channel/redrive"+q.query()).Redrive.State != "running"
	})
	c.settle()
}

// addNode records the topics and channels of one node with their counters, settings and
// messages. It changes nothing.
func (f Facts) addNode(c *cluster, id int) (topics []string, queues []queue) {
	node := fmt.Sprint("node ", id, " ")
	for _, t := range get[stats](c, id, "/stats?format=json").Topics {
		for _, channel := range t.Channels {
			q := queue{t.Name, channel.Name}
			queues = append(queues, q)
			key := node + q.String()
			f[key] = toJSON(channel)
			c.fail(f.addValues(key+" ", c.call(id, "GET /channel/policy"+q.query(), "")))
			c.fail(f.addValues(key+" ", c.call(id, "GET /channel/redrive"+q.query(), "")))
			f.addMessages(key+" unfinished", c.peek(id, q, ""))
			f.addMessages(key+" dead", c.peek(id, q, "dead"))
		}
		topics, t.Channels = append(topics, t.Name), nil
		f[node+t.Name] = toJSON(t)
		c.fail(f.addValues(node+t.Name+" ", c.call(id, "GET /topic/retention?topic="+t.Name, "")))
	}
	if c.level() >= 3 {
		f.addLevel3(c, id)
	}
	f[node+"totals"] = fmt.Sprintf("%d topics, %d channels", len(topics), len(queues))
	return topics, queues
}

func (f Facts) addMessages(key string, list []peeked) {
	f[key] = fmt.Sprint(len(list), " messages")
	for _, m := range list {
		f[key+" "+m.ID] = m.String()
	}
}

// addDeliveries consumes a channel until only deferred messages are left, and records each
// delivery. The number of deliveries in failingChannel shows the stored failure counts.
func (f Facts) addDeliveries(c *cluster, q queue) {
	consumer := c.subscribe(q.topic, q.channel)
	if consumer == nil {
		return
	}
	answer := finish
	if q.channel == failingChannel {
		answer = requeue
	}
	deliveries, ended := map[string][]string{}, make(chan error)
	go func() {
		err := consumer.send("RDY 100\n")
		for err == nil {
			var m message
			if m, err = consumer.receive(); err == nil {
				deliveries[m.ID] = append(deliveries[m.ID], m.String())
				err = consumer.send(fmt.Sprintf(answer, m.ID))
			}
		}
		ended <- err
	}()
	c.await("the messages of "+q.String(), func() bool {
		return !slices.ContainsFunc(c.peek(1, q, ""), func(m peeked) bool { return !m.deferred() })
	})
	c.fail(consumer.SetDeadline(time.Now()))
	if err := <-ended; !errors.Is(err, os.ErrDeadlineExceeded) {
		c.fail(fmt.Errorf("consume %s: %w", q, err))
	}
	c.fail(consumer.Close())
	f[q.String()+" delivers"] = fmt.Sprint(len(deliveries), " messages")
	for id, list := range deliveries {
		f[q.String()+" delivers "+id] = strings.Join(list, "; ")
	}
}
