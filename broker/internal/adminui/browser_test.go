package adminui_test

import (
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	gonsq "github.com/nsqio/go-nsq"

	"pestle/broker/internal/adminui"
	"pestle/internal/direct"
	"pestle/internal/testsize"
)

// TestEveryActionInABrowser clicks each action of the UI, and checks its effect through the
// brokers' API. The first part uses the UI of a node with an access list, and the second a
// separate UI in front of three nodes.
func TestEveryActionInABrowser(t *testing.T) {
	testsize.Full(t)
	if !testing.Short() && ranIsolated(t) {
		return
	}
	b := startBrowser(t)
	node := startBroker(t, "anonymous lookup:public")
	ui := "http://" + node.address() + "/admin/#/"
	for _, part := range []func(*browser, *broker, string){
		signInAndCreate, publishAndPeek, retentionAndReplay, deadLettersAndRedrive, rejectedMessage, pauseEmptyAndDelete, searchByKeyboard,
		growthWindowAndTokens, namesThatExist, listsAndDialogsFollowChanges, dialogsBelongToTheirPage,
		formerDeadLetterTopic, twoDeadLetterTopics, readOnlyToken,
	} {
		part(b, node, ui)
	}
	for _, route := range []string{"/topic/create", "/channel/seek", "/message/delete", "/channel/redrive", "/topic/retention", "/channel/empty", "/topic/delete"} {
		if node.log.count("audit", "token:ops", route) == 0 {
			t.Errorf("no audit line names the visitor and %s", route)
		}
	}
	troubledServer(b, node)
	noticesOfTrouble(b)
	operateACluster(b, startCluster(t))
}

const (
	ordersStats  = "/stats?format=json&topic=orders"
	billing      = "?topic=orders&channel=billing"
	billingStats = "/stats" + billing + "&format=json"
)

func signInAndCreate(b *browser, node *broker, ui string) {
	b.open(ui, "Sign in")
	b.fill("token", "wrong")
	b.click("main", "Sign in")
	b.see(".notice", "The token is wrong")
	b.fill("token", adminToken)
	b.press("Enter", "\r", 13)
	b.see("header", "ops")

	b.act("Create topic", "Create", "topic", "orders", "partitions", "2", "channel", "billing")
	node.await(ordersStats, `"partition_count":2`, `"channel_name":"billing"`)
	b.act("Create channel", "Create", "channel", "audit")
	node.await(ordersStats, `"channel_name":"audit"`)
}

func publishAndPeek(b *browser, node *broker, ui string) {
	const markup = `<img src=x onerror="console.log(1)"><b>bold</b>`
	b.act("Publish", "Publish", "body", markup, "key", "<i>key</i>")
	node.await("/channel/peek"+billing, `"key":`+toJSON("<i>key</i>"))
	b.act("Publish", "Publish", "body", "later", "delay", "30d")
	node.await(billingStats, `"deferred_count":1`)
	node.post("/pub?topic=orders&partition=0", "\x00\xff<b>")
	node.post("/pub?topic=orders&partition=0", "left\u202eright")

	b.click("main", "Stored messages")
	b.see("pre", "00 ff 3c 62 3e ..<b>")
	b.see(".message", "Partition and offset 0:")
	b.open(ui+"topics/orders/billing?tab=messages", "billing")
	b.see("pre", markup)
	b.see("pre", `left\u202eright`)
	b.see(".message", "Key <i>key</i>")
	b.await(`!document.querySelector("main img, main i, pre *")`)
	b.resize(360)
	b.await(`document.documentElement.scrollWidth <= 360`)

	b.click(".tabs", "Deferred")
	b.see("h2", "Deferred messages")
	b.await(`/Due.* in (29 d 23 h|30 d)/s.test(document.querySelector(".message").innerText)`)
	b.act("Delete message", "Delete")
	node.await(billingStats, `"deferred_count":0`, `"removed_count":1`)
	b.see("main", "No message is deferred")
	b.resize(1280)
}

func deadLettersAndRedrive(b *browser, node *broker, ui string) {
	b.open(ui+"topics/orders/billing?tab=policy", "billing")
	b.act("Set policy", "Save", "max_attempts", "1", "ordered", "")
	node.await("/channel/policy"+billing, `"max_attempts":1`, `"ordered":true`)
	b.act("Edit policy", "Save", "backoff", "5s")
	node.await("/channel/policy"+billing, `"max_attempts":1`, `"ordered":true`, `"backoff":"5s"`)

	cfg := gonsq.NewConfig()
	cfg.ClientID, cfg.AuthSecret, cfg.MaxInFlight, cfg.OutputBufferSize = "<u>worker</u>", adminToken, 10, -1
	cfg.DialTimeout, cfg.WriteTimeout = time.Minute, time.Minute // the longest that go-nsq allows
	consumer, err := gonsq.NewConsumer("orders", "billing", cfg)
	must(b.t, err)
	consumer.SetLogger(log.New(&node.log, "go-nsq ", 0), gonsq.LogLevelInfo)
	consumer.AddHandler(gonsq.HandlerFunc(func(m *gonsq.Message) error {
		m.RequeueWithoutBackoff(0)
		return nil
	}))
	must(b.t, consumer.ConnectToNSQD(node.TCPAddr().String()))
	defer consumer.Stop()
	node.await(billingStats, `"dead_letter_count":3`)
	b.click(".tabs", "Overview")
	b.see("td[data-label=Owner]", "<u>worker</u> on node 1")
	b.open(ui+"connections", "Clients")
	b.see("tbody", "consumes orders / billing")
	b.open(ui+"topics/orders/billing", "billing")
	consumer.Stop()
	node.await(billingStats, `"client_count":0`)

	// A redrive waits while the topic is paused, which leaves time to stop it.
	node.post("/topic/pause?topic=orders", "")
	b.click(".tabs", "Dead letters")
	b.see(".message", "Last failure requeued")
	b.act("Redrive all", "Redrive", "rate", "7")
	node.await("/channel/redrive"+billing, `"state":"running"`, `"rate":7`)
	b.see(".notice.warn", "A redrive is waiting until you resume the topic orders")
	b.act("Stop redrive", "Stop")
	node.await("/channel/redrive"+billing, `"redrive":null`)
	node.post("/topic/unpause?topic=orders", "")
	b.see(".tiles", "Dead letters 3 of 3 so far")
	b.press("/", "/", 191)
	b.do("Input.insertText", object{"text": "RIGHT"})
	b.await(`document.querySelectorAll(".message").length === 1`)
	b.eval(`document.querySelector(".message input").click()`)
	b.act("Redrive 1 chosen", "Redrive")
	node.await("/channel/redrive"+billing, `"state":"done"`, `"moved":1`)
	b.see("main", "No message contains this text")
	b.see(".tiles", "Dead letters 2 of 3 so far")
	b.click("main", "Redrive all")
	b.see("dialog", "in orders.dead, now 2 messages, leave that topic, whatever a search shows")
	b.confirm("Redrive")
	node.await(billingStats, `"redriven_count":3`, `"depth":3`)

	b.click(".tabs", "Policy")
	b.act("Remove policy", "Remove")
	node.await("/channel/policy"+billing, `"policy":null`)
}

func rejectedMessage(b *browser, node *broker, ui string) {
	const channel = "?topic=refunds&channel=bank"
	node.post("/pub?topic=refunds", "poison")
	_, pulled := node.call("POST", "/channel/pull"+channel+"&wait=20s&lease=15m", "")
	_, receipt, _ := strings.Cut(pulled, `"receipt":"`)
	receipt, _, _ = strings.Cut(receipt, `"`)
	node.post("/channel/policy"+channel, "{}")
	node.post("/channel/answer"+channel, toJSON([]object{{"receipt": receipt, "action": "reject", "reason": "no <b>such</b> account"}}))
	node.await("/stats"+channel+"&format=json", `"dead_letter_count":1`)
	b.open(ui+"topics/refunds/bank", "bank")
	b.click(".tabs", "Dead letters")
	b.see(".message", "Last failure rejected")
	b.see(".message", "Consumer's error no <b>such</b> account")
	b.open(ui+"topics/orders/billing", "billing")
	node.post("/topic/delete?topic=refunds", "")
	node.post("/topic/delete?topic=refunds.dead", "")
}

func retentionAndReplay(b *browser, node *broker, ui string) {
	b.open(ui+"topics/orders?tab=retention", "orders")
	b.click("main", "Set limits")
	b.fill("max_age", "soon")
	b.click("dialog", "Save")
	b.see("dialog .notice", "INVALID_")
	b.confirm("Save", "max_age", "2h")
	node.await("/topic/retention?topic=orders", `"max_age":"2h"`)
	b.act("Edit limits", "Save", "max_length", "1000")
	node.await("/topic/retention?topic=orders", `"max_age":"2h"`, `"keep_unfinished":true`, `"max_length":1000`)

	b.open(ui+"topics/orders/audit", "audit")
	b.click("main", "Seek")
	b.fill("to", "latest")
	b.click("dialog", "Move the channel")
	b.see("dialog", "This discards 3 unfinished messages")
	node.await(ordersStats+"&channel=audit", `"channel_name":"audit","depth":3`)
	b.confirm("Discard")
	node.await(ordersStats+"&channel=audit", `"channel_name":"audit","depth":0`)
	b.act("Seek", "Move the channel", "to", "earliest")
	node.await(ordersStats+"&channel=audit", `"channel_name":"audit","depth":3`)

	b.open(ui+"topics/orders?tab=retention", "orders")
	b.act("Remove limits", "Remove")
	node.await("/topic/retention?topic=orders", `"retention":null`)
}

func growthWindowAndTokens(b *browser, node *broker, ui string) {
	node.post("/topic/create?topic=growing", "")
	b.open(ui+"topics/growing", "growing")
	b.act("Add partitions", "Add partitions", "partitions", "3")
	node.await("/stats?format=json&topic=growing", `"partition_count":3`)
	b.click("main", "Deduplication")
	b.act("Set window", "Save", "window", "10m")
	b.see("main", "holds 0 keys, and recognizes the retries of the last 10")
	b.act("Remove window", "Remove")
	node.await("/topic/deduplication?topic=growing", `"deduplication":null`)

	node.post("/access", `{"kind": "certificate", "name": "shop", "allow": ["publish:growing"]}`)
	b.open(ui+"tokens", "Tokens")
	b.see("main", "publish:growing")
	b.act("Revoke", "Revoke")
	b.see("#toast", "Revoked shop")
}

func pauseEmptyAndDelete(b *browser, node *broker, ui string) {
	b.open(ui+"topics/orders/billing", "billing")
	b.act("Pause", "Pause")
	node.await("/stats"+billing, "*P [billing")
	b.act("Resume", "Resume")
	node.await("/stats"+billing, "   [billing")

	// Enter and Escape both cancel a destructive action, and return the focus to its button.
	for key, code := range map[string]int{"Enter": 13, "Escape": 27} {
		b.click("main", "Empty")
		b.see("dialog", "now 3 messages")
		b.press(key, map[string]string{"Enter": "\r"}[key], code)
		b.await(`!document.querySelector("dialog") && document.activeElement.textContent === "Empty"`)
	}
	node.await(billingStats, `"channel_name":"billing","depth":3`)
	b.act("Empty", "Empty")
	node.await(billingStats, `"channel_name":"billing","depth":0`)
	b.await(`document.querySelector(".chart path[d*=L]")`)
	b.act("Delete", "Delete")
	node.await("/channels?topic=orders", `["audit"]`)

	node.post("/pub?topic=json", `{"id":12345678901234567890,"a":[],"s":"\",{"}`)
	b.open(ui+"topics/json?tab=messages", "json")
	b.await(`document.querySelector("pre")?.textContent === %s`, "{\n  \"id\": 12345678901234567890,\n  \"a\": [],\n  \"s\": \"\\\",{\"\n}")
	node.post("/topic/delete?topic=json", "")

	// This valid name cannot be part of a URL's path.
	node.post("/mpub?topic=..", "a\nb\n")
	b.open(ui+"topics/..", "..")
	b.act("Pause", "Pause")
	node.await("/stats?format=json&topic=..", `"paused":true`, `"depth":2`)
	b.act("Resume", "Resume")
	node.await("/stats?format=json&topic=..", `"paused":false`)
	b.act("Empty", "Empty")
	node.await("/stats?format=json&topic=..", `"depth":0`)
	b.act("Delete", "Delete")
	node.await("/stats?format=json&topic=..", `"topics":null`)
}

func searchByKeyboard(b *browser, _ *broker, _ string) {
	b.await(`document.querySelectorAll("#search, tbody tr").length === 3`)
	b.press("/", "/", 191)
	b.do("Input.insertText", object{"text": "AUD"}) // a channel of "orders"
	b.see("h2", "1 of 2 topics")
	b.await(`document.activeElement.value === "AUD"`)
	b.fill("only", "paused")
	b.see("main", "No topic matches")
	b.click("header", "Freeze")
	b.see(".notice", "frozen")
	b.click("header", "Unfreeze")
}

func readOnlyToken(b *browser, _ *broker, ui string) {
	b.click("header", "Sign out")
	b.fill("token", readerToken)
	b.click("main", "Sign in")
	b.see("header", "viewer")
	b.open(ui+"topics/orders.dead", "orders.dead")
	b.see("main", "you may not see it")
	b.open(ui+"topics/orders", "orders")
	b.await(`document.querySelector("main button") && !document.querySelector("main button:enabled")`)
	b.await(`document.querySelector("main button.danger").title.includes("the grant admin:orders")`)
}

func namesThatExist(b *browser, _ *broker, ui string) {
	b.open(ui+"topics", "Topics")
	b.click("main", "Create topic")
	b.fill("topic", "orders")
	b.click("dialog", "Create")
	b.see("dialog .notice", "The topic orders already exists")
	b.fill("partitions", "5")
	b.fill("channel", "unwanted")
	b.click("dialog", "Create")
	b.see("dialog .notice", "already exists, with 2 partitions")
	b.click("dialog", "Cancel")
	b.open(ui+"topics/orders", "orders")
	b.click("main", "Create channel")
	b.fill("channel", "audit")
	b.click("dialog", "Create")
	b.see("dialog .notice", "The channel audit of orders already exists")
	b.click("dialog", "Cancel")
}

func listsAndDialogsFollowChanges(b *browser, node *broker, ui string) {
	node.post("/pub?topic=moving", "first")
	node.post("/channel/create?topic=moving&channel=c", "")
	b.open(ui+"topics/moving/c?tab=messages", "c")
	b.see("pre", "first")
	b.click("main", "Empty")
	b.see("dialog", "now 1 message")
	node.post("/pub?topic=moving", "second")
	b.see("dialog", "now 2 messages")
	b.see("main .notice", "have changed since this list was read")
	b.confirm("Empty")
	b.see("main", "There are no such messages")
	node.post("/pub?topic=moving", "third")
	b.see("pre", "third")
	node.post("/topic/delete?topic=moving", "")
}

func dialogsBelongToTheirPage(b *browser, node *broker, ui string) {
	node.post("/pub?topic=kept", "one")
	node.post("/channel/create?topic=kept&channel=c", "")
	b.open(ui+"topics", "Topics")
	b.open(ui+"topics/kept/c", "c")
	b.click("header", "Freeze")
	b.click("main", "Empty")
	b.see("dialog", "now 1 message")
	node.post("/pub?topic=kept", "two")
	b.see("dialog", "now 2 messages")
	b.eval("history.back()")
	b.await(`document.querySelector("h1").textContent === "Topics" && !document.querySelector("dialog")`)
	b.click("header", "Unfreeze")
	node.post("/topic/delete?topic=kept", "")
}

// twoDeadLetterTopics redrives a channel beside the dead letters of a deleted one, in the default topic.
func twoDeadLetterTopics(b *browser, node *broker, ui string) {
	giveUpOn(node, "cards", "gone", "cards.dead")
	node.post("/channel/delete?topic=cards&channel=gone", "")
	giveUpOn(node, "cards", "bank", "graveyard")
	b.open(ui+"topics/cards/bank?tab=dead", "bank")
	b.see(".tiles", "Dead letters 3")
	b.act("Redrive all", "Redrive")
	b.see(".notice.good", "returned 3 messages from graveyard")
	b.act("Redrive all", "Redrive")
	b.see(".notice.warn", "returned 0 messages from graveyard. It found no other dead letter")
	for _, topic := range []string{"cards", "cards.dead", "graveyard"} {
		node.post("/topic/delete?topic="+topic, "")
	}
}

// noticesOfTrouble shows an overloaded node, whose redrive cannot reach the dead letters.
func noticesOfTrouble(b *browser) {
	channel := object{"channel_name": "c", "policy": object{"dead_letter_topic": "dead"}}
	topics := []object{{"topic_name": "t", "channels": []object{channel}}, {"topic_name": "dead", "depth": 3}}
	node := fakeNodes(b.t, object{
		"/stats":           object{"busy": true, "topics": topics},
		"/channel/peek":    object{"messages": []object{}},
		"/channel/redrive": object{"redrive": object{"state": "done", "from": "dead", "moved": 0, "unsearched": 3}},
	})
	web := httptest.NewServer(adminui.New(adminui.Config{Brokers: []string{node}, Client: direct.Client(0), Timeout: patience}))
	defer web.Close()
	defer b.do("Page.navigate", object{"url": "about:blank"})
	b.open(web.URL+"/#/topics/t/c?tab=dead", "c")
	b.see(".notice.bad", "The cluster is busy")
	b.see(".notice.warn", "Add partitions to it until it has one in each data group")
}

func formerDeadLetterTopic(b *browser, node *broker, ui string) {
	giveUp(node, "loans")
	b.open(ui+"topics/loans/bank?tab=policy", "bank")
	b.act("Remove policy", "Remove")
	b.click(".tabs", "Dead letters")
	b.see("main .notice", "are in graveyard")
	b.see(".tiles", "Dead letters ≤ 3")
	b.act("Redrive them", "Redrive")
	b.see(".tiles", "Waiting 3")
	node.post("/topic/delete?topic=loans", "")
	node.post("/topic/delete?topic=graveyard", "")
}

// troubledServer uses a UI whose server stops answering, cannot check a token, and does not
// confirm a change.
func troubledServer(b *browser, node *broker) {
	ui := adminui.New(adminui.Config{Brokers: []string{node.address()}, Client: direct.Client(0), Timeout: patience})
	var frozen sync.RWMutex
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		frozen.RLock()
		defer frozen.RUnlock()
		w.Header().Set("Content-Type", "application/json")
		switch {
		case r.Header.Get("Authorization") == "Bearer replicated":
			w.WriteHeader(http.StatusServiceUnavailable)
			fmt.Fprint(w, `{"message": "NOT_READY"}`)
		case r.Method == http.MethodPost:
			w.WriteHeader(http.StatusServiceUnavailable)
			fmt.Fprint(w, `{"message": "QUORUM_LOST"}`)
		default:
			ui.ServeHTTP(w, r)
		}
	}))
	defer web.Close()
	defer b.do("Page.navigate", object{"url": "about:blank"})

	b.open(web.URL+"/#/topics/orders", "Sign in")
	b.fill("token", "replicated")
	b.click("main", "Sign in")
	b.click("header", "Use another token")
	b.fill("token", adminToken)
	b.click("main", "Sign in")
	b.see("header", "1 of 1 node up")

	b.click("main", "Empty")
	b.click("dialog", "Empty")
	b.see("dialog .notice", "Check the page before you repeat the change")
	b.await(`!document.querySelector("dialog [type=submit]")`)
	b.click("dialog", "Close")

	func() {
		b.click("main", "Delete")
		frozen.Lock()
		defer frozen.Unlock()
		b.see("header", "No answer")
		b.see("dialog", "an unknown number of unfinished messages")
		b.click("dialog", "Cancel")
	}()
	b.see("header", "1 of 1 node up")
}

func operateACluster(b *browser, nodes []*broker) {
	first := nodes[0]
	first.post("/topic/create?topic=orders&partitions=4", "")
	first.post("/channel/create"+billing, "")
	for i := range 8 {
		first.post(fmt.Sprintf("/pub?topic=orders&partition=%d&delay=%dh", i%4, i/6), fmt.Sprint(i))
	}
	lookupd := startLookupd(b.t, nodes[2].HTTPAddr())
	web := httptest.NewServer(adminui.New(adminui.Config{Lookupds: []string{lookupd.address()}, Client: direct.Client(0), Timeout: patience}))
	defer web.Close()
	defer b.do("Page.navigate", object{"url": "about:blank"})
	ui := web.URL + "/#/"

	b.open(ui+"topics/orders", "orders")
	b.see(".tiles", "Waiting 6 In flight 0 Deferred 2 Published 8")
	b.see("header", "3 of 3 nodes up")
	b.act("Tombstone", "Tombstone")
	if lookupd.changes.count("/topic/tombstone?node=127.0.0.1", "topic=orders") == 0 {
		b.t.Error("the directory has received no tombstone")
	}
	first.await("/topics", `"orders"`)

	b.open(ui+"lookup", "Lookup")
	first.post("/topic/create?topic=old", "") // the directory has not heard of it
	b.act("Remove channel", "Remove")
	b.act("Remove topic", "Remove")
	first.await("/topics", `"old"`)
	if lookupd.changes.count("/channel/delete?channel=stale&topic=old") == 0 || lookupd.changes.count("/topic/delete?topic=old") == 0 {
		b.t.Error("the directory has not received both deletions")
	}
	b.open(ui+"counter", "Counter")
	b.see(".counter", "8 messages received by 1 channel")

	b.open(ui+"quorum", "Quorum and lag")
	b.see(".tiles", "Failures it can survive 1")
	// The cluster may move the leadership back, so the log tells that it has arrived.
	b.click("tbody tr:first-child", "Transfer")
	target := b.eval(`document.querySelector("[name=node]").value`)
	b.confirm("Transfer")
	transfers := 0
	for _, n := range nodes {
		transfers += n.log.count("audit", "/cluster/transfer", "group=metadata", fmt.Sprint("node=", target), "result=ok")
	}
	if transfers == 0 {
		b.t.Errorf("no node has transferred the metadata group to node %v", target)
	}

	b.open(ui+"nodes/"+url.QueryEscape(nodes[1].address()), "Node 2")
	b.act("Drain", "Drain")
	first.await("/cluster", `"draining":[2]`)
	b.act("End drain", "End the drain")
	first.await("/cluster", `"draining":[]`)

	// The directory knows only the node that stops.
	nodes[2].stop()
	b.open(ui+"nodes", "Nodes")
	b.see(".notice", "Node 3 is down")
	b.see("td[data-label='Free disk']", "% of")
	b.open(ui+"topics/orders/billing", "billing")
	b.await(`/^Waiting 6 .*In flight 0 .*Deferred 2/.test(document.querySelector(".tiles").innerText.replace(/\s+/g, " "))`)
}
