package command

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"pestle/internal/cli"
)

func TestRedriveWaitFailsIfDeadLettersMayBeLeft(t *testing.T) {
	const (
		unsearched = `"from":"orders.dead","unsearched":10`
		none       = `{"messages":[]}`
		some       = `{"messages":[{"id":"0000200000000007"}]}`
	)
	for _, test := range []struct {
		name, flag, status string
		peek               string // empty if the peek is forbidden
		want               int
	}{
		{"some are left", "--wait", unsearched, some, cli.ExitInconclusive},
		{"the peek is incomplete", "--wait", unsearched, `{"messages":[],"next":"0:9"}`, cli.ExitInconclusive},
		{"the peek is forbidden", "--wait", unsearched, "", cli.ExitInconclusive},
		{"the peek would search another topic", "--wait", `"from":"former","unsearched":10`, none, cli.ExitInconclusive},
		{"a chosen one has not moved", "--wait", unsearched + `,"chosen":2,"moved":1`, some, cli.ExitInconclusive},
		{"all chosen ones have moved", "--wait", unsearched + `,"chosen":2,"moved":2`, some, cli.ExitPass},
		{"the rest belong to other channels", "--wait", unsearched, none, cli.ExitPass},
		{"all were searched", "--wait", `"from":"orders.dead"`, some, cli.ExitPass},
		{"only the status is wanted", "--status", unsearched, some, cli.ExitPass},
	} {
		t.Run(test.name, func(t *testing.T) {
			bodies := map[string]string{
				"/channel/redrive": `{"redrive":{"state":"done",` + test.status + `}}`,
				"/channel/policy":  `{"policy":{"dead_letter_topic":"orders.dead"}}`,
				"/channel/peek":    test.peek,
			}
			node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if bodies[r.URL.Path] == "" {
					w.WriteHeader(http.StatusForbidden)
				}
				fmt.Fprint(w, bodies[r.URL.Path])
			}))
			defer node.Close()
			wantCommand(t, test.want, "is done", "channel", "redrive", "orders", "billing", test.flag, "--http", node.Listener.Addr().String())
		})
	}
}
