package scenarios

import (
	"slices"
	"strings"
	"testing"
)

const withProcesses = `
name: shop
target: {kind: rabbitmq}
workload: {msg_timeout: 3s}
application:
  processes:
    - {name: api, command: [./api, "{db.port}"], instances: 2, ready: {http: /health}}
    - {name: db, command: [./db], store: true, ready: {port: true}}
  id: integer
  send: {http: {url: "http://{api.listen}/orders", refused: [503]}}
  effects: {topic: "shop:events", exchange_type: topic}
`

func TestNamedProcessesWithOwnInputs(t *testing.T) {
	s, err := Parse("/a/shop.yaml", []byte(withProcesses), nil)
	if err != nil {
		t.Fatal(err)
	}
	for word, want := range map[string]string{
		"application": "application-api-1 application-api-2", "api-2": "application-api-2", "db": "application-db-1", "api-3": "",
	} {
		if got := strings.Join(s.candidates(word), " "); got != want {
			t.Errorf("the target %s means %q, want %q", word, got, want)
		}
	}
	p, err := Expand(s, 1)
	if err == nil {
		p, err = ParsePlan(p.Canonical())
	}
	if err != nil {
		t.Fatal(err)
	}
	if want := []string{"broker-1", "producer-1", "application-db-1", "application-api-1", "application-api-2"}; !slices.Equal(p.Processes(), want) {
		t.Errorf("processes %v, want %v", p.Processes(), want)
	}
	if !p.Target.Undeclared || len(p.Workload.Channels()) > 0 || p.Target.NamesOf("shop:events").ExchangeType != "topic" {
		t.Errorf("target %+v, channels %v", p.Target, p.Workload.Channels())
	}
}

func TestMistakesInProcessesAndInputs(t *testing.T) {
	for setting, want := range map[string]string{
		"processes.0.name=db":                "earlier process",
		"processes.0.name=broker":            "already has a meaning",
		"processes.0.name=api-1":             "-NUMBER",
		"processes.0.store=true":             "not a store",
		"processes.0.ready.log=up":           "exactly one of",
		"processes.1.ready.port=false":       "write true",
		`processes.0.env={A: "{db.prot}"}`:   "{db.prot}, which has no value",
		`send.http.url=http://{listen}/`:     "{listen}, which has no value",
		`send.http.url=http://{web.listen}/`: "one of db, db-1, api",
		"send.http.accepted=[503]":           "twice",
		"send.http.accepted=[2xx]":           "from 200 to 599",
		"send.http.method=GET":               "must have {id}",
		"send.command=[./send]":              "exactly one of",
		"send={}":                            "exactly one of",
		"input=7{id}":                        "no digit next to it",
		"instances=2":                        "belongs to application.command",
		"subject=a.b":                        "which takes: queue",
		"routing_key=a.b":                    "own producer",
		"effects.topic=a b":                  "letters, digits",
	} {
		if _, err := Parse("shop.yaml", []byte(withProcesses), []string{"application." + setting}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", setting, err, want)
		}
	}
}
