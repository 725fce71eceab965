package server

import (
	"strings"
	"testing"
	"time"

	"pestle/broker/nsq"
)

func TestResponsesReportSideEffects(t *testing.T) {
	b := startIn(t, t.TempDir())
	const limits, policy = "/topic/retention?topic=t", "/channel/policy?topic=t&channel=c"
	for _, x := range []struct{ method, path, body, want string }{
		{"POST", "/topic/create?topic=t", "", ""},
		{"POST", limits, `{"max_bytes": "1GiB", "ttl": "1h"}`, `{"topic":"t","retention":{"max_bytes":1073741824,"keep_unfinished":true,"ttl":"1h"}}`},
		{"POST", limits, `{"max_bytes": "1 cow"}`, `or a size such as`},
		{"POST", "/mpub?topic=t", "a\nb\nc", "OK"},
		{"GET", "/channel/seek?topic=t&channel=c&start=2", "", `{"skipped_count":2,"replayed_count":0}`},
		{"GET", "/channel/seek?topic=t&channel=c&to=2", "", "CHANNEL_NOT_FOUND"},
		{"GET", "/channel/seek?topic=t&channel=c&too=2", "", "UNKNOWN_PARAMETER"},
		{"POST", "/channel/create?topic=t&channel=c&start=2", "", `{"skipped_count":2,"replayed_count":0}`},
		{"POST", "/channel/seek?topic=t&channel=c&to=1", "", `{"skipped_count":0,"replayed_count":1}`},
		{"GET", limits, "", `"retained_count":1}`},
		{"POST", limits, `{"max_bytes": 1000}`, `"retained_count":1,"warnings":["the request replaces all limits of topic t, so it removes ttl"]}`},
		{"POST", "/topic/apply?dry_run=true", `{"topics": [{"name": "t", "retention": {"max_length": 9}}]}`, `"discarded_count":1}],"warnings":[`},
		{"POST", limits, `{"max_length": 9}`, `"discarded_count":1,"warnings":["the request replaces all limits of topic t, so it removes max_bytes","without`},
		{"DELETE", limits, "", `{"topic":"t","retention":null}`},
		{"POST", policy, `{"ordered": true}`, `"ordered":true}}`},
		{"POST", policy, `{"ordered": true, "backoff": "5s"}`, `"warnings":["the ordered channel t/c moves a message to t.dead after 5 failures`},
		{"POST", policy, `{"ordered": true, "max_attempts": 1}`, `"ordered":true}}`},
	} {
		if _, body := b.call(t, x.method, x.path, x.body); !strings.Contains(body, x.want) {
			t.Errorf("%s %s %s: got %s, want %s", x.method, x.path, x.body, body, x.want)
		}
	}

	consumer := subscribe(t, b.TCPAddr().String(), "t", "c", 1)
	consumer.Requeue(consumer.want(nsq.NoticeDelivered).ID, 0)
	consumer.push()
	var dead string
	for end := time.Now().Add(patience); !strings.Contains(dead, "dead-letter-failures") && time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
		_, dead = b.call(t, "GET", "/channel/peek?topic=t&channel=c&state=dead", "")
	}
	if !strings.Contains(dead, `"attempts":1`) {
		t.Errorf("the dead letters are %s", dead)
	}
}
