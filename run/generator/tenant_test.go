package generator

import (
	"strings"
	"testing"
)

// fixedInspector describes a broker that never changes.
type fixedInspector struct {
	world                           *playback
	topic, channel, loses, replaced bool
	reports                         string
}

func (*fixedInspector) CurrentBroker() string             { return "broker-1" }
func (x *fixedInspector) Lookup(_, _ string) (bool, bool) { return x.topic, x.channel }
func (x *fixedInspector) IsReplaced(string) bool          { return x.replaced }
func (x *fixedInspector) HasSettled(since int64) bool     { return x.world.now > since+second }
func (x *fixedInspector) Report(_, what string)           { x.reports += what }

func (x *fixedInspector) FirstMissing(_, _ string, _ [][]byte) int {
	if x.loses {
		return 0
	}
	return -1
}

func TestTenantChecks(t *testing.T) {
	sendAway := func(explained bool) func(*tenant) {
		return func(x *tenant) {
			x.SentAway("broker-1", x.links[0].conn, explained)
			x.Closed(x.links[0].conn)
		}
	}
	publish := func(x *tenant) { x.publish(x.links[0]) }
	for name, test := range map[string]struct {
		usage  usage
		broker fixedInspector
		event  func(*tenant)
		want   string
	}{
		"stored": {keepsMessages, fixedInspector{}, publish, ""},
		"lost":   {keepsMessages, fixedInspector{loses: true}, publish, "no longer stored"},
		"foreign message": {unrestricted, fixedInspector{}, func(x *tenant) {
			x.newMessage(0, 0)
			x.world.(*playback).deliver(x.links[0].conn)
		}, "never published"},
		"closed for no reason": {ephemeralChannel, fixedInspector{}, sendAway(false), "for no reason"},
		"perhaps deleted":      {unrestricted, fixedInspector{}, sendAway(false), ""},
		"channel removed":      {ephemeralChannel, fixedInspector{topic: true}, publish, ""},
		"channel stays":        {ephemeralChannel, fixedInspector{channel: true}, publish, "still exists"},
		"topic stays":          {ephemeralTopic, fixedInspector{topic: true}, publish, "still exists"},
		"client may return":    {ephemeralChannel, fixedInspector{channel: true}, sendAway(true), ""},
		"its broker is gone":   {ephemeralChannel, fixedInspector{channel: true, replaced: true}, sendAway(true), "still exists"},
	} {
		w := newPlayback(Config{Inspector: &test.broker})
		g := w.generator
		x := &tenant{Generator: g, name: "tenant-1", draws: g.draws}
		x.nextTopic()
		test.broker.world, g.tenants, x.usage = w, []*tenant{x}, test.usage
		x.subscribe(x.connect("broker-1"))
		w.After(100*millisecond, func() { test.event(x) })
		w.After(200*millisecond, func() { g.RestTenants(true) })
		w.run(2 * second)
		if got := test.broker.reports; !strings.Contains(got, test.want) || test.want == "" && got != "" {
			t.Errorf("%s: got the reports %q, want %q", name, got, test.want)
		}
	}
}
