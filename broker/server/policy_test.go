package server

import (
	"errors"
	"strings"
	"testing"

	gonsq "github.com/nsqio/go-nsq"
)

// go-nsq's default requeue delay (90 s) and its MaxAttempts (5) must not defeat a policy.
func TestGoNSQGetsRetriesAndDeadLettersFromThePolicy(t *testing.T) {
	b := startIn(t, t.TempDir())
	want := func(method, path, body string, status int, text string) {
		t.Helper()
		if gotStatus, got := b.call(t, method, path, body); gotStatus != status || !strings.Contains(got, text) {
			t.Fatalf("%s %s: %d %s, want %d and %s", method, path, gotStatus, got, status, text)
		}
	}
	const channel = "?topic=t&channel=c"
	b.mustPublish(t, "t", "poison")
	want("POST", "/channel/policy"+channel, `{}`, 404, "CHANNEL_NOT_FOUND")
	want("POST", "/channel/create"+channel, "", 200, "")
	want("POST", "/channel/policy"+channel, `{"attempts": 7}`, 400, "INVALID_POLICY")
	want("POST", "/channel/policy"+channel, `{"dead_letter_topic": "t"}`, 409, "DEAD_LETTER_LOOP")
	want("POST", "/channel/policy"+channel, `{"max_attempts": 7, "backoff": "1ms", "dead_letter_topic": "dead"}`, 200, `"max_attempts":7`)

	cfg := gonsq.NewConfig()
	cfg.MaxBackoffDuration = 0 // the client's own pauses would only make the test slow
	failures, dead := make(chan struct{}, 100), make(chan string, 1)
	goConsumer(t, b.TCPAddr().String(), "t", "c", cfg, func(*gonsq.Message) error {
		failures <- struct{}{}
		return errors.New("failed")
	})
	goConsumer(t, b.TCPAddr().String(), "dead", "c", gonsq.NewConfig(), func(m *gonsq.Message) error {
		dead <- string(m.Body)
		return nil
	})
	if body := <-dead; body != "poison" || len(failures) != 7 {
		t.Errorf("the dead letter is %q, after %d failures", body, len(failures))
	}
	want("GET", "/stats"+channel+"&format=json", "", 200, `"dead_letter_count":1,"redriven_count":0,"retrying_count":0,"policy":{"max_attempts":7,`)
	want("GET", "/metrics", "", 200, `pestle_channel_dead_letters_total{channel="c",topic="t"} 1`)
	want("POST", "/channel/redrive"+channel+"&rate=fast", "", 400, "INVALID_REDRIVE")
	want("DELETE", "/channel/policy"+channel, "", 200, `"policy":null`)
	want("POST", "/channel/redrive"+channel+"&rate=5", "", 400, "the channel has no dead-letter topic")
	want("POST", "/channel/redrive"+channel, `{"from": "dead", "rate": 5}`, 200, `"from":"dead","rate":5`)
}
