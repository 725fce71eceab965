package setaside

import (
	"slices"
	"strings"
	"testing"

	"pestle/internal/appnote"
	"pestle/workload"
)

const lost = "producer-1-7"

func evidenceOf(template, delivered, name, record string) Evidence {
	withID := strings.NewReplacer("{id}", lost).Replace
	return Evidence{
		Input: workload.Input{Template: template}, Topic: "payment.failed",
		Trace: Trace{Delivered: map[string][]string{lost: {withID(delivered)}}, Routes: []string{"error", "job:mail.failed:3"}},
		Found: []Location{{Input: lost, Where: name, Name: name, Record: withID(record), Failed: true, InQueue: true}},
	}
}

func TestOnlyACopyOfTheInputIsADeadLetter(t *testing.T) {
	const order = `{"id": "{id}", "sum": 5}`
	const event = `{"kind": "sale", "data": {"id": "{id}", "items": ["tea"], "note": ""}, "errors": []}`
	for _, c := range []struct {
		template, delivered, record string
		want                        appnote.Keeping
	}{
		{"{id}", "", "{id}\n", appnote.Failed},
		{"order {id}", "", `{"body": "order {id}", "error": "full"}`, appnote.Failed},
		{order, "", `{"sum":5,"id":"{id}","error":"full"}`, appnote.Failed},
		{order, "", `{"message": "{\"id\":\"{id}\",\"sum\":5}"}`, appnote.Failed},
		{"{id}", `$40 {"args":["{id}"],"tries":1}`, `{"args":["{id}"],"tries":2,"error":"full"}`, appnote.Failed},
		{"{id}", "MSG \x80bill {id}\x00 END", "\x80bill {id}\x00", appnote.Failed},
		{order, `{"id":"{id}","status":"busy"}`, `{"id":"{id}","status":"failed"}`, appnote.Unread},
		{event, "", `{"kind":"sale","data":{"id":"{id}","items":["tea"],"note":"full"},"errors":["full"]}`, appnote.Failed},
		{event, "", `{"kind":"sale","data":null,"errors":["cannot save {id}"]}`, appnote.Recorded},
		{event, "", `{"kind":"sale","data":{"id":"{id}"},"errors":[]}`, appnote.Unread},
		{event, "", `{"kind":"sale","data":{"id":"{id}","items":[],"note":""},"errors":[]}`, appnote.Unread},
		{order, "", `{"id":"{id}","sum":null}`, appnote.Unread},
		{order, "$9 order:{id}", `{"key":"order:{id}"}`, appnote.Recorded},
		{order, order, "{id}", appnote.Unread},
		{"{id}", "", `{"level": "error", "id": "{id}"}`, appnote.Unread},
		{`{"id": "{id}"}`, "", `{"level": "error", "id": "{id}"}`, appnote.Unread},
		{"order {id}", "", "failed to save order {id}", appnote.Recorded},
		{order, "", `{"message": "failed to save {id}"}`, appnote.Recorded},
	} {
		if got := evidenceOf(c.template, c.delivered, "dlq", c.record).Judge()[0].As; got != c.want {
			t.Errorf("%q for the input %q is %s, want %s", c.record, c.template, got, c.want)
		}
	}
}

func TestAPlaceOnTheUsualWayKeepsNoDeadLetters(t *testing.T) {
	for name, want := range map[string]appnote.Keeping{
		"payment.failed": appnote.Queued, "payment.failed:taken": appnote.Queued, "error": appnote.Queued, "job:mail.failed:12": appnote.Queued,
		"payment.failed.dlq": appnote.Failed, "orders_error": appnote.Failed,
	} {
		if got := evidenceOf("{id}", "", name, "{id}").Judge()[0].As; got != want {
			t.Errorf("an input in %s is %s, want %s", name, got, want)
		}
	}
}

func TestASignLeavesADoubtOnlyIfNothingWasRead(t *testing.T) {
	trace := Trace{Signs: []Sign{{Input: lost, Where: "db"}}}
	for name, c := range map[string]struct {
		evidence Evidence
		want     appnote.Keeping
	}{
		"another peer was read":       {Evidence{Trace: trace, Searched: []string{"Redis"}}, appnote.Unread},
		"the peer was read":           {Evidence{Trace: trace, Searched: []string{"db"}}, ""},
		"the dead letters are listed": {Evidence{Trace: trace, Listed: true}, ""},
	} {
		var got appnote.Keeping
		for _, note := range c.evidence.Judge() {
			got += note.As
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func FuzzASentenceIsNoCopy(f *testing.F) {
	f.Add(`{{"id":"{id}"}{`, `{"id":"{id}"}`)
	f.Fuzz(func(t *testing.T, delivered, rest string) {
		notes := evidenceOf("{id}", delivered, "dlq", "cannot save "+delivered+rest+".").Judge()
		if notes[0].As == appnote.Failed {
			t.Errorf("got %+v", notes)
		}
	})
}

func TestAListOfEffectsIsNoQueue(t *testing.T) {
	e := Evidence{Healthy: "first", Found: []Location{
		{Input: "done", Where: "invoices", Queued: true}, {Input: "first", Where: "invoices", Queued: true},
		{Input: "claimed", Where: "active", Queued: true}, {Input: "old", Where: "a hash"},
	}}
	if got := e.Queued(); !slices.Equal(got, []string{"claimed"}) {
		t.Errorf("got %q", got)
	}
}
