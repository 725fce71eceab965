package generator

import (
	"slices"
	"strconv"
	"strings"

	"pestle/broker/nsq"
	"pestle/history/queue"
	"pestle/history/random"
)

// The limits on the load from one tenant.
const (
	TenantMessages = 48  // messages of one topic
	TenantBody     = 300 // bytes of a message
	TenantReady    = 1   // RDY count; every broker allows it
)

const (
	tenantPrefix      = "tenant-"
	tenantLinks       = 3
	tenantHeartbeatMS = 60_000 // longer than any fault, so that no connection times out
	tenantDelayMS     = 2000   // longest delay of a publish or a requeue
)

// IsTenant reports whether a topic or client name is that of a tenant.
func IsTenant(name string) bool { return strings.HasPrefix(name, tenantPrefix) }

// tenant is a client that uses one short-lived topic after another, often with an ephemeral channel.
// It publishes and subscribes on the same connections, and waits for no response. Its records would
// allow almost any outcome, so it has none; see tenant_checks.go.
type tenant struct {
	*Generator
	name   string
	draws  *random.Stream
	topics int // how many it has had
	*tenancy
}

// usage restricts what a tenant does to a topic, so that something is left to check.
type usage int

const (
	keepsMessages    usage = iota // it discards nothing
	ephemeralChannel              // it deletes nothing
	ephemeralTopic                // likewise, and only a subscription creates the topic
	unrestricted
)

// tenancy is a tenant's use of one topic.
type tenancy struct {
	topic       string
	usage       usage
	actionsLeft int64
	links       []*tenantLink

	sent            []message
	acked, finished []int           // message numbers
	joined          map[string]bool // for each broker that got a SUB, whether it may be waiting for the client to return
	mayBeRecreated  bool            // a publish may have outlived its subscription
}

type tenantLink struct {
	*socket
	unanswered          [][]message // the publishes without a response, oldest first
	subSent, subscribed bool
	unexplained         bool // the broker has closed it without a reason of its own
}

func (g *Generator) startTenants() {
	for i := range g.Tenants {
		name := tenantPrefix + strconv.Itoa(i+1)
		t := &tenant{Generator: g, name: name, draws: random.New(g.Seed, name)}
		g.tenants = append(g.tenants, t)
		t.nextTopic()
		t.actLater()
	}
	g.deleteLeftovers()
}

// RestTenants makes the tenants disconnect and wait, or go on.
func (g *Generator) RestTenants(rest bool) {
	if rest == g.resting {
		return
	}
	g.resting = rest
	for _, t := range g.tenants {
		if t.checkStored(); rest {
			t.disconnect()
			t.awaitRemoval(func() bool { return g.resting }, func() {})
		}
	}
}

func (t *tenant) nextTopic() {
	t.topics++
	t.tenancy = &tenancy{
		topic: t.name + "." + strconv.Itoa(t.topics), actionsLeft: 4 << t.draws.Below(6), joined: map[string]bool{},
		usage: pick(t.draws, keepsMessages, keepsMessages, ephemeralChannel, ephemeralChannel, ephemeralTopic, unrestricted, unrestricted),
	}
	if t.usage == ephemeralTopic || t.usage == unrestricted && t.draws.Permille(300) {
		t.topic += nsq.EphemeralSuffix
	}
}

// actLater acts in bursts: the pauses are roughly log-uniform between 50 µs and 400 ms.
func (t *tenant) actLater() {
	least := int64(50_000) << t.draws.Below(13)
	t.later(t.draws.Between(least, 2*least), func() {
		t.act()
		t.actLater()
	})
}

func (t *tenant) act() {
	broker := t.anyBroker()
	if t.resting || broker == "" || t.actionsLeft < 0 {
		return
	}
	t.checkStored()
	t.actionsLeft--
	switch n := t.draws.Below(10); {
	case t.actionsLeft < 0:
		t.disconnect()
		t.awaitRemoval(func() bool { return t.resting || !t.isAwaited() }, func() {
			t.fire(newCall(post, "/topic/delete", queue.Request{Topic: t.topic}))
			t.nextTopic()
		})
	case n < 3:
		t.publish(t.anyLink(broker))
	case n < 5:
		t.subscribe(t.anyLink(broker))
	case n < 7 && len(t.links) > 0:
		l := pick(t.draws, t.links...)
		if l.close(false); n == 6 {
			t.subscribe(t.connect(l.broker))
		}
	default:
		t.administer()
	}
}

// fire sends a request of a tenant, and ignores the response.
func (g *Generator) fire(c *call) {
	if broker := g.anyBroker(); broker != "" && !g.resting {
		g.world.Ask(broker, c.Request, func(Response) {})
	}
}

// deleteLeftovers keeps deleting the tenants' former topics. A deletion can fail, and a late publish
// can create a topic again.
func (g *Generator) deleteLeftovers() {
	if g.later(500*millisecond, g.deleteLeftovers); g.resting {
		return
	}
	g.exchange(g.anyBroker(), Request{Method: get, Target: "/topics"}, func(r Response) {
		for _, name := range decode[struct{ Topics []string }](r).Topics {
			if IsTenant(name) && !slices.ContainsFunc(g.tenants, func(t *tenant) bool { return t.topic == name }) {
				g.fire(newCall(post, "/topic/delete", queue.Request{Topic: name}))
			}
		}
	})
}

func (t *tenant) disconnect() {
	for len(t.links) > 0 {
		t.links[0].close(false)
	}
}

// anyLink usually returns one of the open connections, and otherwise a new one to the broker.
func (t *tenant) anyLink(broker string) *tenantLink {
	if len(t.links) == tenantLinks || len(t.links) > 0 && t.draws.Permille(700) {
		return pick(t.draws, t.links...)
	}
	return t.connect(broker)
}

func (t *tenant) connect(broker string) *tenantLink {
	l := &tenantLink{socket: t.dial(broker, nsq.ClientConfig{ClientID: t.name, HeartbeatMS: tenantHeartbeatMS, MsgTimeoutMS: 1000})}
	l.notice = func(n nsq.Notice) { t.handleNotice(l, n) }
	l.closed = func(bool) {
		t.links = slices.DeleteFunc(t.links, func(other *tenantLink) bool { return other == l })
		t.checkClosed(l)
	}
	t.links = append(t.links, l)
	return l
}

func (t *tenant) handleNotice(l *tenantLink, n nsq.Notice) {
	switch n.Kind {
	case nsq.NoticeSubscribed:
		l.subscribed = true
	case nsq.NoticePublished:
		for _, m := range l.unanswered[0] {
			t.acked = append(t.acked, m.number)
		}
		l.unanswered = l.unanswered[1:]
	case nsq.NoticeDelivered:
		m := parseBody(n.Body)
		switch t.checkDelivered(l, m); t.draws.Below(10) {
		case 0:
		case 1:
			l.client.Requeue(n.ID, t.draws.Below(tenantDelayMS))
		default:
			l.client.Finish(n.ID)
			t.finished = append(t.finished, m.number)
		}
	}
}

func (t *tenant) publish(l *tenantLink) {
	if t.usage == ephemeralTopic && !l.subscribed {
		t.subscribe(l)
		return
	}
	defer l.flush()
	first := len(t.sent)
	for range min(int(t.draws.Between(1, 4)), TenantMessages-first) {
		t.sent = append(t.sent, t.newMessage(int(t.draws.Below(TenantBody-messageOverhead)), 0))
	}
	if batch := t.sent[first:]; len(batch) > 2 {
		l.client.MultiPublish(t.topic, bodiesOf(batch))
		l.unanswered = append(l.unanswered, batch)
		return
	}
	for _, m := range t.sent[first:] {
		if l.unanswered = append(l.unanswered, []message{m}); t.draws.Permille(200) {
			l.client.DeferredPublish(t.topic, t.draws.Below(tenantDelayMS), m.body())
		} else {
			l.client.Publish(t.topic, m.body())
		}
	}
}

func (t *tenant) isEphemeral() bool { return t.usage == ephemeralChannel || t.usage == ephemeralTopic }

func (t *tenant) anyChannel() string {
	if t.isEphemeral() || t.usage == unrestricted && t.draws.Permille(300) {
		// A channel with this prefix returns its backlog to the topic.
		return []string{"ch", "pestle-tail-1"}[t.topics%2] + nsq.EphemeralSuffix
	}
	return "ch"
}

// subscribe sends SUB, unless the connection has done so, and a RDY count.
func (t *tenant) subscribe(l *tenantLink) {
	if _, known := t.joined[l.broker]; !known {
		t.joined[l.broker] = false
	}
	if !l.subSent {
		l.subSent = true
		l.client.Subscribe(t.topic, t.anyChannel())
	}
	l.client.Ready(t.draws.Below(TenantReady + 1))
	l.flush()
}

func (t *tenant) administer() {
	paths := []string{"/topic/pause", "/channel/pause", "/topic/unpause", "/topic/unpause", "/channel/unpause", "/channel/unpause"}
	if t.usage != ephemeralTopic {
		paths = append(paths, "/topic/create", "/topic/create")
	}
	if !t.isEphemeral() {
		paths = append(paths, "/channel/create", "/channel/create")
	}
	if t.usage != keepsMessages {
		paths = append(paths, "/topic/empty", "/channel/empty", "/channel/empty")
	}
	if t.usage == unrestricted {
		paths = append(paths, "/topic/delete", "/channel/delete")
	}
	path := pick(t.draws, paths...)
	c := newCall(post, path, queue.Request{Topic: t.topic})
	if strings.HasPrefix(path, "/channel/") {
		c.with("channel", t.anyChannel())
	} else if path == "/topic/create" && t.draws.Permille(200) {
		c.with("partitions", 2)
	}
	t.fire(c)
}
