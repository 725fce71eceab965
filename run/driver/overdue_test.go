package driver

import (
	"context"
	"os"
	"testing"
	"testing/fstest"
	"time"

	"pestle/run"
	"pestle/systems"
)

func TestOnlyABrokerThatStaysOverdueIsGivenUp(t *testing.T) {
	overdue := map[string]bool{"stuck": true, "excused": true, "ready": true, "catching-up": true}
	l := &runner{
		ctx:     t.Context(),
		Options: Options{Dir: t.TempDir(), Host: &scripted{}, Overdue: func(broker string) bool { return overdue[broker] }},
		nodes:   []systems.Node{{Name: "stuck"}, {Name: "excused"}, {Name: "in-time"}, {Name: "ready"}, {Name: "catching-up"}},
		probing: map[string]context.CancelFunc{"stuck": func() {}, "excused": func() {}, "in-time": func() {}, "catching-up": func() {}},
	}
	began := time.Now()
	l.giveUpOverdue(began)
	overdue["excused"] = false
	l.giveUpOverdue(began.Add(overdueGrace / 2))
	overdue["excused"] = true
	if len(l.pending) > 0 {
		t.Fatalf("given up early: %+v", l.pending)
	}
	if err := os.CopyFS(l.dataDir(l.node("catching-up")), fstest.MapFS{"log/1": {Data: []byte("entry")}}); err != nil {
		t.Fatal(err)
	}
	l.giveUpOverdue(began.Add(overdueGrace))
	if len(l.pending) != 1 || l.pending[0].Kind != run.Overdue || l.pending[0].Process != "stuck" {
		t.Errorf("the events are %+v", l.pending)
	}
}
