package generator

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"pestle/broker/nsq"
	"pestle/history/queue"
)

const (
	// mostTries is how often a producer that is not patient sends one publish.
	mostTries = 3
	// mostRepeatable is how many publishes a producer keeps, to repeat them later.
	mostRepeatable = 12
	// messageOverhead is more than the bytes of a message beyond its padding, key and headers.
	messageOverhead = 32
	// longestDefer is the longest delay that NSQ's defer and DPUB allow.
	longestDefer = hour
)

// publisher is a running producer.
type publisher struct {
	*topic
	producer
	name    string
	lastKey *publish   // the latest publish with an idempotency key
	recent  []*publish // the latest such publishes that are over

	link    *socket // nil if there is no TCP connection
	number  int     // of that connection in the history
	waiting []sentPublish

	batch batch
}

func (p *publisher) usesExtensions() bool { return p.modern && p.level >= 3 }

// publish is one request that publishes. A retry repeats all of it.
type publish struct {
	record    queue.Request
	messages  []message
	extension nsq.Extension
	overTCP   bool
	tries     int
	firstSent int64
	insists   bool // the broker has doubted a retry, so the next ones state no age
}

// sentPublish is a publish that waits for its response on a TCP connection.
type sentPublish struct {
	number int
	then   func(queue.Result)
}

func (t *topic) newPublisher(i int) *publisher {
	return &publisher{topic: t, producer: t.producers[i], name: fmt.Sprintf("%s-producer-%d", t.name, i+1)}
}

func (t *topic) startProducer(i int) {
	p := t.newPublisher(i)
	t.publishers = append(t.publishers, p)
	p.produceLater()
}

// produceLater keeps publishing single messages and bursts.
func (p *publisher) produceLater() {
	p.later(p.draws.Below(p.interval), func() {
		messages := int64(1)
		if p.draws.Permille(p.bursts) {
			messages = p.draws.Between((p.burst+1)/2, p.burst)
		}
		p.produce(messages, p.produceLater)
	})
}

// produce publishes new messages, with one request or with one each.
func (p *publisher) produce(messages int64, then func()) {
	overTCP, requests := p.draws.Permille(p.overTCP), int64(1)
	if (overTCP || p.usesExtensions() || p.themed) && p.draws.Permille(600) {
		messages, requests = 1, messages
	}
	p.produceEach(requests, messages, overTCP, then)
}

// produceEach sends several requests at once, each with the given number of new messages.
func (p *publisher) produceEach(requests, messages int64, overTCP bool, then func()) {
	each(make([]struct{}, requests), func(_ struct{}, done func()) {
		x := p.drawPublish(int(messages), overTCP)
		p.publish(x, func() {
			if x.record.IdempotencyKey != "" {
				p.recent = keepLatest(p.recent, x, mostRepeatable)
			}
			done()
		})
	}, then)
	p.flush()
}

// flush sends the queued commands. A producer that abandons them disconnects after any of their bytes.
func (p *publisher) flush() {
	switch link := p.link; {
	case link == nil:
	case link.connected && link.client.Unsent() > 0 && p.draws.Permille(p.abandons/3):
		out := link.client.TakeOutput()
		p.world.Send(link.conn, out[:min(len(out), 1+int(p.draws.Below(2*int64(len(out)))))])
		link.close(false)
	default:
		link.flush()
	}
}

// drawPublish draws a request with at most the given number of new messages. Over TCP, it leaves
// out what no command can express.
func (p *publisher) drawPublish(messages int, overTCP bool) *publish {
	r := p.draws
	x := &publish{record: queue.Request{Op: queue.Publish, Topic: p.topic.name}, overTCP: overTCP}
	plain := overTCP && messages > 1
	switch {
	case !overTCP && r.Permille(p.private) && p.dares(2):
		x.record.Channel = p.anyChannel().name
	case !plain && r.Permille(p.producer.delayed):
		x.record.Delay, plain = pick(r, drawDuration(r), drawDuration(r), r.Between(3000, 8000)*millisecond), overTCP && !p.usesExtensions()
		if r.Permille(150) {
			x.record.Delay = longestDefer / 2
		}
	}
	if !plain && p.dares(2) {
		p.drawExtension(x)
	}
	extra := len(x.extension.AppendJSON(nil)) + messageOverhead
	x.record.First = p.messages + 1
	for room := p.MaxRequest - messageOverhead; x.record.Count < messages && room > extra; x.record.Count++ {
		m := p.newMessage(min(int(r.Below(p.size+1)), room-extra), pick(r, p.failures...))
		x.messages, x.record.Size = append(x.messages, m), max(x.record.Size, len(m.body())+extra-messageOverhead)
		room -= m.size + extra
	}
	return x
}

// drawExtension draws the key, the headers, the partition and the idempotency key of a publish.
func (p *publisher) drawExtension(x *publish) {
	r, record, e := p.draws, &x.record, &x.extension
	if r.Permille(p.keyed) {
		e.Key = []byte(p.name[len(p.name)-1:] + "-" + strconv.FormatInt(r.Below(p.keys), 10))
		if p.drawn && r.Permille(50) {
			e.Key = []byte(pick(r, "", "ключ & 鍵=", strings.Repeat("k", nsq.MaxKey)))
		}
	}
	if r.Permille(p.placed) {
		record.Partition = p.anyPartition() + 1
	}
	if r.Permille(p.idempotent) {
		e.IdempotencyKey = "i" + strconv.Itoa(p.messages+1)
		if old := p.lastKey; old != nil && p.drawn && r.Permille(60) { // another message under a used key
			e.IdempotencyKey, e.Key, record.Partition = old.extension.IdempotencyKey, old.extension.Key, old.record.Partition
		}
		if record.IdempotencyKey = queue.KeyOf(e.IdempotencyKey); p.lastKey == nil || r.Permille(200) {
			p.lastKey = x
		}
	}
	if e.Key != nil {
		record.Key = queue.KeyOf(string(e.Key))
	}
	var headers []queue.Header
	for i := 0; i < 3 && r.Permille(p.withHeaders>>i); i++ {
		headers = append(headers, queue.Header{Name: "h" + strconv.Itoa(i), Value: pick(r, "", "a:b", `"é"\`, strconv.Itoa(p.messages))})
	}
	if p.usesExtensions() && r.Permille(p.withHeaders/2) {
		headers = append(headers, queue.Header{Name: "traceparent", Value: fmt.Sprintf("00-%032x-%016x-01", p.messages+1, 1)})
	}
	if record.Headers = queue.DigestOf(headers); r.Permille(p.expiring) {
		record.TTL = drawDuration(r)
		headers = append(headers, queue.Header{Name: nsq.TTLHeader, Value: formatDuration(record.TTL)})
	}
	for _, h := range headers {
		e.Headers = append(e.Headers, nsq.Header{Name: []byte(h.Name), Value: []byte(h.Value)})
	}
}

// publish sends a request, and repeats it if that is safe and may help. It also repeats some
// idempotent requests that have succeeded.
func (p *publisher) publish(x *publish, then func()) {
	if x.tries == 0 {
		x.firstSent = p.world.Now()
	}
	x.tries++
	send := p.publishOverHTTP
	if x.overTCP {
		send = p.publishOverTCP
	}
	send(x, func(result queue.Result) {
		if result.Partition > 0 {
			if p.remember(sighting{position: result.Pos, partition: result.Partition - 1}); x.record.Delay > 0 {
				p.topic.delayed = keepLatest(p.topic.delayed, result.Pos, remembered)
			}
		}
		idempotent, again := x.record.IdempotencyKey != "", false
		switch result.Outcome {
		case queue.OK:
			again = idempotent && p.drawn && p.draws.Permille(80)
		case queue.Unknown:
			again = idempotent
			x.insists = x.insists || result.Code == "KEY_FORGOTTEN"
		case queue.Refused:
			again = isTemporary(result.Code)
		}
		if !again || x.tries >= mostTries && !p.patient {
			then()
			return
		}
		p.later(p.draws.Between(50*millisecond, 400*millisecond), func() {
			p.publish(x, then)
			p.flush()
		})
	})
}

// publishOverHTTP chooses one of the equivalent forms of the request.
func (p *publisher) publishOverHTTP(x *publish, then func(queue.Result)) {
	if p.usesExtensions() && p.draws.Permille(700) && p.addToBatch(x, then) {
		return
	}
	r, bodies, path := p.draws, bodiesOf(x.messages), "/mpub"
	if x.record.Channel != "" {
		path = "/channel/publish"
	} else if len(bodies) == 1 && r.Permille(800) {
		path = "/pub"
	}
	c := newCall(post, path, x.record).with("format", "json")
	c.Body = bytes.Join(bodies, []byte("\n"))
	if path != "/pub" && r.Permille(300) {
		c.with("binary", true).Body = binary.BigEndian.AppendUint32(nil, uint32(len(bodies)))
		for _, body := range bodies {
			c.Body = append(binary.BigEndian.AppendUint32(c.Body, uint32(len(body))), body...)
		}
	}
	if path != "/pub" && r.Permille(150) {
		c.Body, c.Header = gzipped(c.Body), append(c.Header, [2]string{"Content-Encoding", "gzip"})
	}
	p.addParameters(c, x)
	c.read = reader(func(v receiptJSON, result *queue.Result) {
		result.Pos, result.Partition, result.Duplicate = positionOf(v.ID), v.Partition+1, v.Duplicate
	})
	p.send(p.mayAbandon(c, p.abandons/3), then)
}

func (p *publisher) addParameters(c *call, x *publish) {
	switch delay, form := x.record.Delay, p.draws.Below(3); {
	case delay == 0:
	case form == 0 || p.level < 2:
		c.with("defer", delay/millisecond)
	case form == 1 && p.TrueClocks:
		c.with("deliver_at", formatTime(p.world.WallClock()+delay))
	default:
		c.with("delay", formatDuration(delay))
	}
	if x.extension.Key != nil {
		c.with("key", string(x.extension.Key))
	}
	if x.record.Partition > 0 {
		c.with("partition", x.record.Partition-1)
	}
	for _, h := range x.extension.Headers {
		switch {
		case string(h.Name) == nsq.TTLHeader && p.draws.Permille(700):
			c.with("ttl", string(h.Value))
		case string(h.Name) == "traceparent":
			c.Header = append(c.Header, [2]string{"Traceparent", string(h.Value)})
		default:
			c.with("header", string(h.Name)+":"+string(h.Value))
		}
	}
	if key := x.extension.IdempotencyKey; key != "" {
		c.Header = append(c.Header, [2]string{"Idempotency-Key", key})
	}
}

// publishOverTCP queues a command on the producer's connection. The caller flushes it.
func (p *publisher) publishOverTCP(x *publish, then func(queue.Result)) {
	if p.link == nil && !p.connect() {
		p.later(200*millisecond, func() { then(queue.Result{Outcome: queue.Refused}) })
		return
	}
	record, client, bodies := x.record, p.link.client, bodiesOf(x.messages)
	record.TCP, record.Process = p.number, p.Process
	number := p.begin(record, p.link.broker)
	p.waiting = append(p.waiting, sentPublish{number, then})
	extension := x.extension
	if x.tries > 1 && !x.insists && extension.IdempotencyKey != "" && p.level >= 5 {
		extension.AgeMS = 1 + (p.world.Now()-x.firstSent)/millisecond
	}
	if record.Delay > 0 {
		extension.Headers = append(slices.Clip(extension.Headers), nsq.Header{Name: []byte(nsq.DelayField), Value: strconv.AppendInt(nil, record.Delay/millisecond, 10)})
	}
	switch {
	case record.Partition > 0:
		client.PublishExtended(record.Topic+" "+strconv.Itoa(record.Partition-1), &extension, bodies[0])
	case !x.extension.IsZero():
		client.PublishExtended(record.Topic, &extension, bodies[0])
	case record.Delay > 0:
		client.DeferredPublish(record.Topic, record.Delay/millisecond, bodies[0])
	case len(bodies) > 1:
		client.MultiPublish(record.Topic, bodies)
	default:
		client.Publish(record.Topic, bodies[0])
	}
	link := p.link
	link.after(requestTimeout, func() {
		if len(p.waiting) > 0 && p.waiting[0].number <= number {
			link.close(false)
		}
	})
}

// connect opens the producer's connection, and reports whether any broker is serving.
func (p *publisher) connect() bool {
	broker := p.anyBroker()
	if broker == "" {
		return false
	}
	p.writers++
	config := nsq.ClientConfig{ClientID: p.name, HeartbeatMS: 2000}
	if p.modern {
		config.Capabilities = nsq.CapReceipts | nsq.CapDelay
	}
	link := p.dial(broker, config)
	p.link, p.number = link, p.writers
	link.notice = func(n nsq.Notice) {
		switch n.Kind {
		case nsq.NoticePublished:
			result := queue.Result{Outcome: queue.OK}
			if r := n.Receipt; r != (nsq.Receipt{}) {
				result.Pos, result.Partition, result.Duplicate = positionOf(r.ID.String()), r.Partition+1, r.Duplicate
			}
			p.answerOldest(result)
		case nsq.NoticeUnpublished:
			p.answerOldest(queue.Result{Outcome: outcomeOf(codeOf(n)), Code: codeOf(n)})
		case nsq.NoticeRefused:
			if code := codeOf(n); n.Ticket != 0 {
				p.answerOldest(queue.Result{Outcome: outcomeOf(code), Code: code})
			}
			link.close(true)
		}
	}
	link.closed = func(bool) {
		result := queue.Result{Outcome: queue.Unknown}
		if p.link = nil; !link.connected {
			result.Outcome = queue.Refused
		}
		for len(p.waiting) > 0 {
			p.answerOldest(result)
		}
	}
	return true
}

func (p *publisher) answerOldest(result queue.Result) {
	oldest := p.waiting[0]
	p.waiting, result.N = p.waiting[1:], oldest.number
	p.end(result)
	oldest.then(result)
}

// codeOf returns the code of a fatal error frame: the one that starts its text, as in
// "E_PUB_FAILED TOPIC_FULL ...", or else NSQ's.
func codeOf(n nsq.Notice) string {
	first, _, _ := strings.Cut(n.Text, " ")
	if first = strings.TrimSuffix(first, ":"); strings.HasSuffix(string(n.Code), "_FAILED") && first == strings.ToUpper(first) {
		return first
	}
	return string(n.Code)
}
