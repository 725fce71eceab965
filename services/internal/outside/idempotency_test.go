package outside

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pestle/services"
)

func TestAKeyExpiresCountingFromItsFirstCall(t *testing.T) {
	for name, life := range map[string]time.Duration{"MessageDeduplicationId": 5 * time.Minute, "idempotency_key": 24 * time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, Options{Effects: []services.CallPattern{"POST *"}})
			for call, want := range []int{1, 1, 2, 2} {
				w.request("POST http://pay.example/", `{"`+name+`": "k"}`)
				if got := w.effects(); got != want {
					t.Errorf("%s: %d calls are %d effects, want %d", name, call+1, got, want)
				}
				time.Sleep(life - time.Second)
			}
		})
	}
}

func TestAKeyWithOtherParametersIsRefused(t *testing.T) {
	const key, parts = "Idempotency-Key", "multipart/form-data; boundary="
	for name, test := range map[string]struct{ header, first, firstType, second, secondType, status string }{
		"another value":         {key, "at=1", form, "at=2", form, "400"},
		"another nested value":  {key, `{"a": [1]}`, "", `{"a": [2]}`, "", "400"},
		"a reordered form":      {key, "a=1&b=2", form, "b=2&a=1", form, "200"},
		"reordered JSON":        {key, `{"a": 1, "b": 2}`, "", `{"b":2,"a":1}`, "", "200"},
		"another boundary":      {key, "--xx a", parts + "xx", "--yy a", parts + "yy", "200"},
		"a queue's other value": {"MessageDeduplicationId", "at=1", form, "at=2", form, "200"},
	} {
		w := newWorld(t, Options{Effects: []services.CallPattern{"POST *"}})
		w.request("POST http://pay.example/", test.first, test.header, "k", "Content-Type", test.firstType)
		got := w.request("POST http://pay.example/", test.second, test.header, "k", "Content-Type", test.secondType)
		if !strings.HasPrefix(got, test.status) {
			t.Errorf("%s: got %s, want %s", name, got, test.status)
		}
		if got := w.effects(); got != 1 {
			t.Errorf("%s: there are %d effects, want 1", name, got)
		}
	}
}
