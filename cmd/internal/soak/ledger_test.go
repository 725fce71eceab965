package main

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestTheLedgerReportsEachViolation(t *testing.T) {
	for deliveries, want := range map[string]string{
		"a:0 b:1 a:0": "<nil>", "a:0": "has not handled", "b:1 a:0": "came after", "a:0 x:1": "stored twice", "a:00": "corrupt", "c:2": "early",
	} {
		var got error
		l := newLedger(func(err error) { got = cmp.Or(got, err) })
		for _, id := range []string{"a", "b"} {
			number, _ := l.add(message{channels: []string{ordered}}, 0)
			l.acked(number, id)
		}
		l.add(message{due: time.Now().Add(time.Hour)}, 0)
		for delivery := range strings.FieldsSeq(deliveries) {
			l.handle(ordered, delivery[:1], []byte(delivery[2:]+" "))
		}
		if got = cmp.Or(got, l.missing()); !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("%s: got %v, want %q", deliveries, got, want)
		}
	}
}
