package server

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"pestle/broker/nsq"
	"pestle/broker/step"
	"pestle/internal/brokerapi"
)

const (
	ofChannel   = "?topic=t&channel=c"
	someTrace   = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
	someReceipt = `"receipt":"1-2-3-4"`
)

// pullOne waits for a message of channel c of a topic.
func (g *guarded) pullOne(t *testing.T, topic string) brokerapi.PulledMessage {
	t.Helper()
	var out brokerapi.Pulled
	text := g.as("root", "POST /channel/pull?wait=20s&channel=c&topic="+topic, "")
	if err := json.Unmarshal([]byte(strings.TrimPrefix(text, "200 ")), &out); err != nil || len(out.Messages) != 1 {
		t.Fatalf("pull from %s: %s", topic, text)
	}
	return out.Messages[0]
}

func answerTo(m brokerapi.PulledMessage, action, reason string) string {
	body, _ := json.Marshal([]brokerapi.Answer{{Receipt: m.Receipt, Action: action, Reason: reason}})
	return string(body)
}

func TestBatchHasAResultForEachMessage(t *testing.T) {
	g := startGuarded(t, nil)
	body, _ := json.Marshal([]brokerapi.BatchMessage{
		{Body: "later", Delay: "30d"},
		{Body: "a", Key: new("k"), Headers: map[string]string{"h": "v"}, IdempotencyKey: "i", TTL: "1h"},
		{Body: "nowhere", Partition: new(5)},
		{BodyBase64: []byte{0xff}},
	})
	g.want("root", "POST /publish?topic=t", string(body), `409 {"message":"BATCH_INCOMPLETE","detail":"1 of 4 items failed`)
	g.want("root", "POST /publish?topic=t", string(body), `"offset":1,"duplicate":true},{"error":{"message":"PARTITION_NOT_FOUND"`)
	if m := g.pullOne(t, "t"); m.Body != "a" || *m.Key != "k" || fmt.Sprint(m.Headers) != "map[h:v]" || m.TTL != "1h" || m.Offset != 1 || m.Attempts != 1 {
		t.Errorf("got %+v", m)
	}
	if m := g.pullOne(t, "t"); string(m.BodyBase64) != "\xff" || m.Body != "" || m.Key != nil {
		t.Errorf("got %+v", m)
	}
}

func TestBatchGets503OnlyIfNothingWasStored(t *testing.T) {
	for _, test := range []struct {
		codes []string // of the items; empty for a success
		want  int
	}{
		{[]string{"", ""}, 200},
		{[]string{"READ_ONLY_DEGRADED"}, 503},
		{[]string{"READ_ONLY_DEGRADED", "DISK_FULL"}, 503},
		{[]string{"READ_ONLY_DEGRADED", ""}, 409},
		{[]string{"READ_ONLY_DEGRADED", "QUORUM_LOST"}, 409},
		{[]string{"READ_ONLY_DEGRADED", "PARTITION_NOT_FOUND"}, 409},
		{[]string{"TOPIC_FULL"}, 409},
	} {
		var replies []step.Reply
		for _, code := range test.codes {
			replies = append(replies, step.Reply{Code: code})
		}
		w := httptest.NewRecorder()
		respond(w, describeResults(replies), nil)
		if w.Code != test.want {
			t.Errorf("%q: the status is %d, want %d", test.codes, w.Code, test.want)
		}
		if !strings.Contains(w.Body.String(), `"results":[`) {
			t.Errorf("%q: the body has no results: %s", test.codes, w.Body)
		}
	}
}

func TestTraceContextSurvivesRetryDeathAndRedrive(t *testing.T) {
	g := startGuarded(t, nil)
	g.want("root", "POST /channel/pull"+ofChannel+"&wait=0", "", `200 {"messages":[]}`)
	g.want("root", "POST /channel/policy"+ofChannel, `{"backoff": "1ms"}`, "200")
	g.as("root", "POST /publish?topic=t", `[{"body": "a"}]`, "Traceparent", someTrace, "Tracestate", "vendor=1")
	next := func(topic, wantError string) brokerapi.PulledMessage {
		m := g.pullOne(t, topic)
		if h := m.Headers; h["traceparent"] != someTrace || h["tracestate"] != "vendor=1" || h["dead-letter-error"] != wantError {
			t.Fatalf("attempt %d in %s has %v", m.Attempts, topic, h)
		}
		return m
	}
	g.want("root", "POST /channel/answer"+ofChannel, answerTo(next("t", ""), "retry", ""), `200 {"results":[{}]}`)
	g.want("root", "POST /channel/answer"+ofChannel, answerTo(next("t", ""), "reject", "no such customer"), "200")
	next("t.dead", "no such customer")
	g.want("root", "POST /channel/redrive"+ofChannel, "", "200")
	next("t", "")
}

func TestTraceContextNeverFailsAPublish(t *testing.T) {
	g := startGuarded(t, nil)
	for _, test := range []struct{ request, parent, want string }{
		{"/pub?topic=t", someTrace, someTrace},
		{"/mpub?topic=t&header=traceparent:own", someTrace, "own"},
		{"/pub?topic=t", "garbage", ""},
		{"/pub?topic=t", "ff" + someTrace[2:], ""},
		{"/pub?topic=t&header=h:" + strings.Repeat("x", nsq.MaxHeaderBytes-1), someTrace, ""},
	} {
		g.as("root", "POST "+test.request, "x", "Traceparent", test.parent)
		if got := g.pullOne(t, "t").Headers["traceparent"]; got != test.want {
			t.Errorf("%.40s with %s: the message has %q", test.request, test.parent, got)
		}
	}
}

func TestReceiptIsValidOnlyForItsChannel(t *testing.T) {
	g := startGuarded(t, nil, "worker=subscribe:t/other", "app=publish:t")
	g.want("app", "POST /publish?topic=t", `[{"body": "a"}, {"body": "b", "headers": {"dead-letter-topic": "u"}}]`, "403")
	g.want("app", "POST /publish?topic=t", `[{"body": "a"}]`, "200")
	g.want("app", "POST /channel/pull"+ofChannel, "", "403")
	finish := answerTo(g.pullOne(t, "t"), "finish", "")
	g.want("worker", "POST /channel/pull?topic=t&channel=other&wait=0", "", "200")
	g.want("worker", "POST /channel/answer"+ofChannel, finish, "403")
	g.want("worker", "POST /channel/answer?topic=t&channel=other", finish, "LEASE_LOST")
	g.want("root", "POST /channel/answer"+ofChannel, finish, "200")
}

func TestStatisticsNameTheWorker(t *testing.T) {
	g := startGuarded(t, nil)
	g.as("root", "POST /channel/pull"+ofChannel+"&wait=0", "", "User-Agent", "mailer-7")
	g.want("root", "GET /stats?format=json", "", `"user_agent":"mailer-7"`)
	g.want("root", "GET /stats?format=json", "", `"remote_address":"127.0.0.1:`)
}

func TestPullOfADepartedClientTakesNoMessage(t *testing.T) {
	g := startGuarded(t, nil)
	ctx, leave := context.WithCancel(t.Context())
	leave()
	r, _ := http.NewRequestWithContext(ctx, http.MethodPost, "/channel/pull"+ofChannel+"&wait=20s", http.NoBody)
	_, _ = g.pull(r) // nobody reads the response
	g.want("root", "POST /pub?topic=t", "a", "200")
	if m := g.pullOne(t, "t"); m.Attempts != 1 {
		t.Errorf("got %+v", m)
	}
}

var badQueueRequests = []struct{ target, body, want string }{
	{"/publish?topic=t", `{"body": "a"}`, "must be a JSON list"},
	{"/publish?topic=t", `[{"body": "a", "idempotency_key": "x\ud83d"}]`, "half of a surrogate pair"},
	{"/publish?topic=t", `[]`, "must be a JSON list"},
	{"/publish?topic=t", `["a"]`, "is not a JSON object"},
	{"/publish?topic=t", `[{"body": "a"}`, "unexpected end of JSON input"},
	{"/publish?topic=t", `[{"body": "a"}] []`, "closing bracket"},
	{"/publish?topic=t", "[{\"body\": \"\xff\"}]", "not valid UTF-8"},
	{"/publish?topic=t", `[{"body": "a"}, {"body": "b", "dealy": "1s"}]`, "item 2: unknown key"},
	{"/publish?topic=t", `[{"body": "a"}, {"body": ""}]`, "item 2: a message is empty"},
	{"/publish?topic=t", `[{"body": "a", "body_base64": "YQ=="}]`, "either body or"},
	{"/publish?topic=t", `[{"body": "a", "ttl": "soon", "delay": "1s", "partition": 0}]`, "time to live"},
	{"/publish?topic=t", `[{"body": "a", "headers": {"##key": "k"}}]`, "reserved"},
	{"/channel/pull" + ofChannel + "&max=0", "", "INVALID_ARG_MAX"},
	{"/channel/pull" + ofChannel + "&wait=5", "", "INVALID_ARG_WAIT"},
	{"/channel/pull" + ofChannel + "&lease=1d", "", "INVALID_ARG_LEASE"},
	{"/channel/pull" + ofChannel, `{"max": 5}`, "takes no body"},
	{"/channel/answer" + ofChannel, `[{` + someReceipt + `}]`, "needs a receipt and an action"},
	{"/channel/answer" + ofChannel, `[{"receipt": "0000100000000000", "action": "finish"}]`, "receipt must be"},
	{"/channel/answer" + ofChannel, `[{` + someReceipt + `, "action": "postpone"}]`, "needs a delay"},
	{"/channel/answer" + ofChannel, `[{` + someReceipt + `, "action": "retry", "delay": "2h"}]`, "use postpone"},
	{"/channel/answer" + ofChannel, `[{` + someReceipt + `, "action": "extend", "delay": "2s"}]`, "takes no delay"},
	{"/channel/answer" + ofChannel, `[{` + someReceipt + `, "action": "retry", "reason": "x"}]`, "takes no reason"},
}

func TestBadQueueRequestChangesNothing(t *testing.T) {
	g := startGuarded(t, nil)
	for _, test := range badQueueRequests {
		if got := g.as("root", "POST "+test.target, test.body); !strings.HasPrefix(got, "400 ") || !strings.Contains(got, test.want) {
			t.Errorf("%s with %s: got %s, want %q", test.target, test.body, got, test.want)
		}
	}
	g.want("root", "POST /publish?topic=t", "["+strings.Repeat(`{"body":"a"},`, step.MaxItems)+"{}]", "more than 1000 items")
	g.want("root", "GET /topics", "", `"topics":[]`)
}

func FuzzQueueRequests(f *testing.F) {
	for _, test := range badQueueRequests {
		f.Add([]byte(test.body))
	}
	f.Add([]byte(someTrace))
	api := &httpAPI{limits: nsq.DefaultLimits()}
	f.Fuzz(func(t *testing.T, in []byte) {
		batch, batchErr := parseList(in, parseBatchMessage)
		answers, answersErr := parseList(in, api.newAnswerParser().parse)
		if (batchErr == nil || answersErr == nil) && (!json.Valid(in) || len(batch)+len(answers) == 0) {
			t.Error("accepted what is not a list with items")
		}
		for _, m := range batch {
			if len(m.Bodies) != 1 || m.DeferMS < 0 || m.DeferMS > nsq.MaxDelayMS {
				t.Errorf("accepted %+v", m)
			}
		}
		for _, a := range answers {
			if a.DelayMS < 0 || a.DelayMS > nsq.MaxDelayMS || len(a.Reason) > nsq.MaxReason {
				t.Errorf("accepted %+v", a)
			}
		}
		x := nsq.Extension{Headers: traceOf(http.Header{"Traceparent": {string(in)}})}
		if _, text := x.Check(); text != "" {
			t.Errorf("the trace context is no valid header: %s", text)
		}
	})
}

func TestRevocationEndsPullsAndLeases(t *testing.T) {
	g := startGuarded(t, nil)
	g.want("root", "POST /access", ruleOf("app", "subscribe:t"), "200")
	g.want("root", "POST /pub?topic=t", "held", "200")
	const pull = "POST /channel/pull" + ofChannel + "&wait=20s&lease=15m"
	g.want("app", pull, "", `"held"`)
	waiting := make(chan string, 1)
	go func() { waiting <- g.as("app", pull+"&max=6", "", "User-Agent", "another worker") }()
	g.until("GET /stats?format=json", "", `"ready_count":6`)
	g.want("root", "DELETE /access?name=app", "", "200")
	if got := <-waiting; !strings.HasPrefix(got, "401") {
		t.Errorf("the waiting pull got %s", got)
	}
	g.want("root", pull, "", `"held"`)
}
