package compat

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"
)

// The recording must mean the same whenever it is read, so each of its delays and lifetimes
// has either ended when the cluster is killed, or lasts for decades.
const decades = 50 * 365 * 24 * time.Hour

// recordedNodes are the members of the recorded cluster.
var recordedNodes = []int{1, 3, 4}

// Names that readCluster treats specially.
const (
	failingChannel = "failing" // its messages are requeued until they become dead letters
	usedKey        = "used"    // an idempotency key, and the key of its message
)

// Flags for journal files that soon end, and for files that hold all later entries.
const smallFiles, largeFiles = "--journal-file-size 65536 --log-bytes 2048", "--journal-file-size 1048576"

// recordedLevel is the highest feature level that useFeatures knows.
const recordedLevel = 4

// writeCluster makes a release's cluster use every feature that stores something. It leaves the data
// directories of the killed nodes in dir/cluster, a backup in dir/backup, and a backup of those
// directories in dir/offline-backup.
//
// Each feature is used twice. The topics "early-…" end up in checkpoints, and node 4 gets them
// in snapshots. The topics "late-…" exist only as log entries, which node 4 has missed.
func writeCluster(p Program, dir string) error {
	c := foundCluster(p, filepath.Join(dir, "cluster"))
	useFeatures(c, "early")
	script{c, "early-large"}.largeMessage()
	script{c, "early-churn"}.churn()
	c.addAndRemove()
	c.beginReplacement(4, 6)
	script{c, "early-churn"}.churn() // puts the replacement into checkpoints
	c.settle()
	members := c.running()
	if !strings.Contains(c.kill(4), "installed snapshot") {
		c.fail(errors.New("node 4 joined without a snapshot"))
	}
	c.kill(members...)

	c.start(largeFiles, members...)
	c.settle()
	c.call(1, "DELETE /cluster/replace?node=4", "")
	c.settle()
	c.replace(5, 3, largeFiles)
	c.beginReplacement(4, 7)
	c.kill(4)
	useFeatures(c, "late")
	c.settle()
	c.fail(writeFile(filepath.Join(dir, "backup", "cluster.backup"), c.call(1, "GET /backup", "")))
	if c.close() == nil {
		c.fail(errors.Join(allowAccessRules(filepath.Join(dir, "backup")), allowAccessRules(filepath.Join(dir, "offline-backup"))))
		c.run("broker backup ../offline-backup/cluster.backup --data-path 4 --data-path 1")
	}
	return c.err
}

// foundCluster starts three nodes, of which node 1 leads every group.
func foundCluster(p Program, dir string) *cluster {
	founders := []int{1, 2, 5} // node 3 replaces node 5 later
	c := newCluster(p, dir, founders...)
	c.fail(allowAccessRules(dir))
	c.start(smallFiles+" --cluster-number 9", founders...)
	c.awaitHealth()
	for _, id := range founders[1:] {
		c.post(fmt.Sprint("/cluster/drain?node=", id), "")
	}
	c.settle()
	c.await(fmt.Sprint("feature level ", recordedLevel), func() bool { return c.level() >= recordedLevel })
	return c
}

// addAndRemove adds node 4, and removes node 2.
func (c *cluster) addAndRemove() {
	c.reserveAddress(4)
	if c.start(smallFiles+" --join", 4); c.err != nil {
		return
	}
	c.run("cluster add 4 --address " + c.peers[4] + " --http " + c.nodes[1].http)
	c.run("cluster remove 2 --http " + c.nodes[1].http)
	c.discard(2)
	c.post("/cluster/drain?node=4", "")
	c.settle()
}

func useFeatures(c *cluster, prefix string) {
	on := func(topic string) script { return script{c, prefix + "-" + topic} }
	on("orders").partitions()
	on("jobs").deadLetters()
	on("retries").retries()
	on("stalled").waitingRedrive()
	on("timers").delays()
	on("history").history()
	on("trimmed").sizeLimit()
	on("expiring").expiry()
	on("full").refusal()
	on("dropping").dropping()
	on("paused").pauses()
	on("reborn").deletion()
	on("unread").publish(2, "")
	useLevel3(c, prefix)
	useLevel4(c, prefix)
}

// script uses features on one topic, through node 1.
type script struct {
	*cluster
	topic string
}

// do posts a request about the topic. The path may end with further parameters.
func (s script) do(path, body string, headers ...string) []byte {
	path, query, _ := strings.Cut(path, "?")
	return s.post(path+"?topic="+s.topic+"&"+query, body, headers...)
}

func (s script) create(channels ...string) {
	s.do("/topic/create", "")
	for _, name := range channels {
		s.do("/channel/create?channel="+name, "")
	}
}

// publish publishes n messages, and returns the ID of the last.
func (s script) publish(n int, query string) (id string) {
	var receipt struct{ ID string }
	for i := range n {
		s.fail(json.Unmarshal(s.do("/pub?format=json&"+query, fmt.Sprintf("%s %d %s", s.topic, i, query)), &receipt))
	}
	return receipt.ID
}

// Answers to a delivery, as formats for its ID.
const (
	finish  = "FIN %s\n"
	requeue = "REQ %s 0\n"
	hold    = "TOUCH %s\n"
)

// answer receives one message for each answer, and then sends the answers.
func (s script) answer(channel string, answers ...string) {
	consumer := s.subscribe(s.topic, channel)
	if consumer == nil {
		return
	}
	defer consumer.Close()
	s.fail(consumer.send(fmt.Sprintf("RDY %d\n", len(answers))))
	commands := "RDY 0\n"
	for _, format := range answers {
		m, err := consumer.receive()
		if err != nil {
			s.fail(fmt.Errorf("%s/%s: %w", s.topic, channel, err))
			return
		}
		commands += fmt.Sprintf(format, m.ID)
	}
	s.fail(consumer.send(commands))
	time.Sleep(300 * time.Millisecond) // for the answers to be replicated
}

func (s script) partitions() {
	s.do("/topic/create?partitions=3", "")
	s.create("billing", "ordered", "untouched")
	s.do("/channel/policy?channel=ordered", `{"max_attempts": 7, "backoff": "11ms", "backoff_multiplier": 1.5, "max_backoff": "13s",
		"jitter": 0.25, "dead_letter_topic": "`+s.topic+`-rejects", "honor_requeue_delay": false, "max_reported_attempts": 6,
		"max_retrying": 900, "pause_after_dead": 17, "pause_window": "19m", "ordered": true}`)
	for partition := range 3 {
		s.publish(2, fmt.Sprintf("partition=%d&key=customer-%[1]d&header=trace:t%[1]d&header=empty:", partition))
	}
	s.publish(1, "key=")
	s.do("/pub?key="+usedKey, "only once", "Idempotency-Key", usedKey)
	s.do("/mpub?key=batch&header=unit:%C2%B5s", "first of a batch\nsecond of a batch")
	s.do("/channel/publish?channel=billing&key=private", "only for billing")
	s.answer("billing", finish, hold, finish, requeue, hold, finish)
	s.answer("ordered", finish, hold, finish)
}

func (s script) deadLetters() {
	s.create("worker", "bystander")
	s.do("/channel/policy?channel=worker", `{"max_attempts": 1}`)
	s.publish(4, "key=job&header=origin:test&ttl="+decades.String())
	s.answer("worker", requeue, requeue, requeue, requeue)
	s.do("/channel/redrive?channel=worker", `{"rate": 1000}`)
	s.answer("worker", finish, requeue, requeue, hold)
}

func (s script) retries() {
	s.create(failingChannel, "patient")
	s.do("/channel/policy?channel="+failingChannel, `{"max_attempts": 4, "backoff": "1ms", "max_backoff": "2ms"}`)
	s.do("/channel/policy?channel=patient", `{"max_attempts": 0, "backoff": "3ms", "honor_requeue_delay": true}`)
	s.publish(3, "")
	s.answer(failingChannel, requeue, requeue, hold)
	s.answer(failingChannel, requeue, hold, requeue)
	s.answer("patient", finish, fmt.Sprintf("REQ %%s %d\n", decades.Milliseconds()), requeue)
}

// waitingRedrive leaves a channel that has paused itself, and a redrive that waits for its
// paused topic.
func (s script) waitingRedrive() {
	s.create("worker")
	s.do("/channel/policy?channel=worker", `{"max_attempts": 1, "pause_after_dead": 2}`)
	s.publish(3, "")
	s.answer("worker", requeue, requeue)
	s.do("/topic/pause", "")
	s.do("/channel/redrive?channel=worker", `{"rate": 123}`)
}

func (s script) delays() {
	s.create("alarm")
	s.publish(1, "delay=1ms")
	s.publish(2, "delay="+decades.String())
	s.publish(1, "deliver_at=2090-01-02T03:04:05Z")
	s.do("/message/cancel?id="+s.publish(1, "key=cancelled&delay="+decades.String()), "")
	s.do("/message/delete?id="+s.publish(1, "key=deleted"), "")
	s.publish(1, "ttl=1ms")
	s.publish(1, "ttl="+decades.String())
}

func (s script) history() {
	s.create("done", "rewound")
	s.do("/topic/retention", `{"max_age": "20000d", "max_bytes": 1234567, "keep_unfinished": true, "ttl": "21000d", "max_length": 4321, "when_full": "drop_oldest"}`)
	s.publish(3, "")
	s.do("/message/delete?id="+s.publish(1, "key=deleted"), "")
	s.publish(1, "key=last")
	s.answer("done", finish, finish, finish, finish)
	s.answer("rewound", finish, finish, finish, finish)
	s.do("/channel/seek?channel=rewound&to=1", "")
	s.answer("rewound", finish)
	s.do("/channel/create?channel=started&start=2", "")
}

// awaitExpiry waits until the topic's only channel has given up a message.
func (s script) awaitExpiry() {
	s.await("a message of "+s.topic+" to expire", func() bool {
		topics := get[stats](s.cluster, 1, "/stats?format=json&topic="+s.topic).Topics
		return len(topics) == 1 && topics[0].Channels[0].Expired > 0
	})
}

func (s script) sizeLimit() {
	s.create("slow")
	s.publish(8, "")
	s.do("/topic/retention", `{"max_bytes": 100, "keep_unfinished": false}`)
	s.awaitExpiry()
	s.do("/topic/retention", `{"max_bytes": 100000, "keep_unfinished": false}`)
}

func (s script) expiry() {
	s.create("slow")
	s.publish(2, "")
	s.do("/topic/retention", `{"ttl": "1ms"}`)
	s.awaitExpiry()
	s.do("/topic/retention", `{"ttl": "22000d"}`)
	s.publish(1, "key=fresh")
}

func (s script) refusal() {
	s.create("slow")
	s.do("/topic/retention", `{"max_length": 3, "when_full": "refuse"}`)
	s.publish(2, "")
}

func (s script) dropping() {
	s.create("slow")
	s.do("/topic/retention", `{"max_length": 4, "when_full": "drop_oldest"}`)
	s.publish(5, "")
	s.awaitExpiry()
	s.answer("slow", finish, finish) // leaves room for the publishes of readCluster
}

func (s script) pauses() {
	s.create("held", "open")
	s.do("/channel/pause?channel=held", "")
	s.publish(2, "key=before")
	s.do("/topic/pause", "")
	s.publish(2, "key=during")
}

func (s script) deletion() {
	s.do("/topic/create?partitions=2", "")
	s.publish(2, "key=deleted")
	s.do("/topic/delete", "")
	s.create("emptied", "deleted", "plain")
	s.do("/channel/policy?channel=plain", `{"ordered": true}`)
	s.call(1, "DELETE /channel/policy?channel=plain&topic="+s.topic, "")
	s.publish(2, "")
	s.do("/channel/empty?channel=emptied", "")
	s.do("/channel/delete?channel=deleted", "")
}

// largeMessage publishes more than the 8 MiB of feature level 1, in a form that compresses well.
func (s script) largeMessage() {
	s.create("reader")
	var body strings.Builder
	for i := 0; body.Len() <= 8<<20; i++ {
		body.WriteString(strings.Repeat(fmt.Sprint(i, " "), 20_000))
	}
	s.do("/pub", body.String())
}

// churn writes enough to every data group that its log is cut and new journal files begin.
func (s script) churn() {
	const partitions = 4
	s.do(fmt.Sprint("/topic/create?partitions=", partitions), "")
	s.create("emptied")
	for i := range 10 * partitions {
		s.do(fmt.Sprint("/pub?partition=", i%partitions), strings.Repeat("churn ", 1000))
	}
	s.do("/channel/empty?channel=emptied", "")
}
