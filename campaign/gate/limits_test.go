package gate

import (
	"strings"
	"testing"

	"pestle/campaign/result"
	"pestle/reports"
	"pestle/reports/figures"
)

// measuring returns a change that gives a record a wait of 9 s, of which some time counts, and a p99 under faults.
func measuring(counted, p99 int64) func(*result.Record) {
	outage := &figures.Outage{Kind: "kill", Producer: "producer-2", Wait: 9e9, Counted: counted}
	return func(r *result.Record) {
		r.SetFigures(&figures.Figures{Acked: 10, Outage: outage, Recovery: outage, UnderFaults: figures.Latency{Messages: 50, GivenUp: 3, P99: p99}})
	}
}

func TestLimitsJudgeTheFigures(t *testing.T) {
	const limits = "seeds: 1, recovery: 2s, latency: 1h"
	old := runs(1, reports.Passed, func(r *result.Record) { r.Scenario, r.Figures = "old", nil })
	for name, c := range map[string]struct {
		records [][]result.Record
		code    int
		text    string
	}{
		"the whole wait is shown":  {[][]result.Record{runs(1, reports.Passed, measuring(2e9, 1))}, 0, "producer-2 waited 2.00 s for an acknowledgement after the fault kill, or 9.00 s with"},
		"messages were given up":   {[][]result.Record{runs(1, reports.Passed, measuring(1, figures.GivenUp))}, 1, "3 of 50 messages were given up"},
		"old figures meet nothing": {[][]result.Record{old, runs(1, reports.Passed)}, 3, "did not record"},
		"and hide no failure":      {[][]result.Record{old, runs(1, reports.Passed, measuring(3e9, 1))}, 1, "waited 3.00 s"},
	} {
		expect(t, name, decided(t, targetWith(limits), today, campaignOf(c.records...)), c.code, c.text)
	}
	var b strings.Builder
	d := decided(t, targetWith(limits), today, campaignOf(runs(1, reports.Passed)))
	if err := Markdown(&b, d); err != nil || d.ExitCode != 0 || !strings.Contains(b.String(), "waited 1.00 s") || !strings.Contains(b.String(), "p99 latency") {
		t.Errorf("error %v, Markdown:\n%s", err, b.String())
	}
}

// timed returns a change that gives a record these timings.
func timed(timings ...figures.Timing) func(*result.Record) {
	return func(r *result.Record) { r.Figures.Timings = timings }
}

func waited(scope figures.Scope, took int64) figures.Timing {
	return figures.Timing{Measure: figures.ProducerWait, Scope: scope, Took: took, Outage: &figures.Outage{Kind: "kill", Producer: "producer-1", Episode: 4}}
}

func TestEachScopeHasItsOwnLimit(t *testing.T) {
	const scoped = "recovery: {one-broker: 10s, any: 1m}, latency: {calm: 50ms}"
	var (
		calm     = figures.Timing{Measure: figures.P99Latency, Scope: figures.Calm, Took: 5e6}
		slowCalm = figures.Timing{Measure: figures.P99Latency, Scope: figures.Calm, Took: 80e6}
		failover = waited(figures.OneBroker, 6e9)
		restart  = waited(figures.Any, 23e9)
		channel  = figures.Timing{Measure: figures.ChannelWait, Scope: figures.Any, Took: 90e9, Outage: &figures.Outage{Kind: "kill", Channel: "billing"}}
		starved  = waited(figures.OneBroker, 40e9)
	)
	starved.Starved = true
	bound := figures.Timing{Measure: figures.ChannelWait, Scope: figures.OneBroker, Took: 45e9, Outage: channel.Outage, AtMost: true}
	exact := figures.Timing{Measure: figures.ChannelWait, Scope: figures.OneBroker, Took: 1e9, Outage: channel.Outage}
	for name, c := range map[string]struct {
		limits  string
		timings []figures.Timing
		code    int
		text    string
	}{
		"a slow full restart":                 {scoped, []figures.Timing{calm, failover, restart}, 0, "recovery one-broker: producer-1 waited 6.00 s"},
		"a slow failover":                     {scoped, []figures.Timing{calm, waited(figures.OneBroker, 12e9), restart}, 1, "12.0 s for an acknowledgement after the fault kill of episode 4"},
		"a slow broker":                       {scoped, []figures.Timing{slowCalm, failover, restart}, 1, "latency calm: the p99 latency without a fault was 80"},
		"a channel that waits":                {scoped, []figures.Timing{calm, failover, restart, channel}, 1, "the channel billing waited"},
		"a bound above the limit":             {"recovery: {one-broker: 10s}", []figures.Timing{failover, bound}, 3, "a fault on one of its consumers"},
		"a bound within the limit":            {"recovery: {one-broker: 1m}", []figures.Timing{failover, bound}, 0, "billing waited 45.0 s"},
		"a bound beside an exact wait":        {"recovery: {one-broker: 10s}", []figures.Timing{failover, bound, exact}, 0, "waited 6.00 s"},
		"a single value limits no channel":    {"recovery: 1m", []figures.Timing{restart, channel}, 0, "waited 23.0 s"},
		"but every outage of a producer":      {"recovery: 10s", []figures.Timing{failover, restart}, 1, "waited 23.0 s"},
		"a scope that no run had":             {scoped, []figures.Timing{calm, restart}, 1, "no message met faults that hit only one broker"},
		"a campaign from before the scopes":   {scoped, nil, 3, "older release"},
		"a busy machine accuses nobody":       {scoped, []figures.Timing{calm, failover, starved, restart}, 3, "lacked CPU"},
		"and hides no other outage":           {scoped, []figures.Timing{calm, waited(figures.OneBroker, 12e9), starved, restart}, 1, "waited 12.0 s"},
		"and casts no doubt on a limit's use": {"recovery: {one-broker: 1m}", []figures.Timing{starved}, 0, "waited 40.0 s"},
	} {
		expect(t, name, decided(t, targetWith("seeds: 1, "+c.limits), today, campaignOf(runs(1, reports.Passed, timed(c.timings...)))), c.code, c.text)
	}
}

func TestMistakesInALimitAreNamed(t *testing.T) {
	for limits, want := range map[string]string{
		"recovery: {}":           "add one of the keys one-broker, any",
		"recovery: {calm: 1s}":   `unknown key "calm"`,
		"latency: {calm: quick}": "write a duration",
		"latency: [1s]":          "or a mapping",
	} {
		if _, err := Parse("gate.yaml", []byte(targetWith(limits))); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got the error %v, want %q", limits, err, want)
		}
	}
}

func TestAMissedRateBlocksTheGateUntilItIsAccepted(t *testing.T) {
	sending := func(sent int64) func(*result.Record) {
		return func(r *result.Record) { r.Figures.Load = figures.Load{Due: 2000, Sent: sent, Time: 1e9, Waited: 1e9} }
	}
	const lenient = "seeds: 1, max_inconclusive: 100%"
	for name, c := range map[string]struct {
		keys    string
		records [][]result.Record
		code    int
		text    string
	}{
		"missed":                      {lenient, [][]result.Record{runs(1, reports.Passed, sending(1799))}, 3, "sent 1,799/s of the scenario's 2,000/s"},
		"reached":                     {lenient, [][]result.Record{runs(1, reports.Passed, sending(1800))}, 0, ""},
		"accepted":                    {lenient + ", accept: [missed-rate]", [][]result.Record{runs(1, reports.Passed, sending(26))}, 0, "The policy accepts this"},
		"only in an inconclusive run": {lenient, [][]result.Record{runs(1, reports.Passed, sending(2000)), runs(1, reports.Inconclusive, sending(26))}, 0, ""},
	} {
		expect(t, name, decided(t, targetWith(c.keys), today, campaignOf(c.records...)), c.code, c.text)
	}
}
