package learn

import (
	"slices"
	"strings"
	"testing"
)

func namesIn(path Path) string {
	var names []string
	for _, e := range path.Effects() {
		names = append(names, e.Name)
	}
	return strings.Join(names, " ")
}

func TestFollowFindsTheEffectsThatBelongTogether(t *testing.T) {
	const (
		invoice = "INSERT INTO invoices (order_id) VALUES ('for $1')"
		charge  = "call POST bank /v1/charges $1"
	)
	for name, test := range map[string]struct {
		worker []string
		want   string
	}{
		"one row":             {[]string{invoice}, "invoices"},
		"a row and a webhook": {[]string{invoice, "call POST shop /webhook $1"}, "invoices webhook"},
		"a charge and a row":  {[]string{charge, noEffect, noEffect, noEffect, invoice}, "charges invoices"},
		"not the outbox":      {[]string{invoice, "INSERT INTO outbox VALUES ('$1', 'sent')"}, "invoices"},
		"not a cache":         {[]string{"INSERT INTO price_cache VALUES ('$1')", invoice}, "invoices"},
		"not one that only the explored input has": {
			[]string{"INSERT INTO events SELECT '$1', 'billed' WHERE $2 < 42", invoice}, "invoices",
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := &shop{api: order, worker: test.worker}
			path, err := s.follow(t, schema+"; CREATE TABLE price_cache (note text)", withID)
			if err != nil {
				t.Fatal(err)
			}
			if got := namesIn(path); got != test.want {
				t.Errorf("got the effects %q, want %q", got, test.want)
			}
			if slices.ContainsFunc(path.Effects(), func(e Effect) bool { return slices.Contains(path.Others, e.What) }) {
				t.Errorf("a checked effect is among the others: %q", path.Others)
			}
		})
	}
}

func TestEffectsGetDifferentValidNames(t *testing.T) {
	path := Path{Effect: Effect{label: "Order_Items"}, Further: []Effect{
		{label: "order:items"}, {Calls: "MAIL smtp.example"}, {Calls: "POST bank.example/v1/*/capture/*"}, {Calls: "POST bank.example/v2"}, {label: "42"},
	}}
	path.nameEffects()
	if got, want := namesIn(path), "order-items order-items-2 mail capture bank-example effect"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
