package server

import (
	"strings"
	"testing"
)

func TestWarnsIfARefusingTopicDiscardsBySize(t *testing.T) {
	b := startIn(t, t.TempDir())
	b.call(t, "POST", "/topic/create?topic=t", "")
	for _, x := range []struct {
		limits string
		warns  bool
	}{
		{`{"max_bytes": 1000, "max_length": 9, "when_full": "refuse"}`, true},
		{`{"max_bytes": "1GiB", "max_length": 9}`, true},
		{`{"max_bytes": 1000, "max_length": 9, "keep_unfinished": true}`, false},
		{`{"max_bytes": 1000, "max_length": 9, "when_full": "drop_oldest"}`, false},
		{`{"max_bytes": 1000}`, false},
		{`{"max_length": 9}`, false},
	} {
		for path, request := range map[string]string{
			"/topic/retention?topic=t":  x.limits,
			"/topic/apply?dry_run=true": `{"topics": [{"name": "new", "retention": ` + x.limits + `}]}`,
		} {
			_, body := b.call(t, "POST", path, request)
			if strings.Contains(body, "discards unfinished messages at max_bytes") != x.warns {
				t.Errorf("POST %s %s: got %s; want a warning: %t", path, request, body, x.warns)
			}
		}
	}
}
