package checker

import (
	"strings"

	"pestle/history"
)

// Invariants is the name (slug) of the property invariants.
const Invariants = "invariants"

func declareInvariants() declaration {
	return declaration{
		Entry: Entry{
			Slug: Invariants, Class: Safety,
			Statement:  "the target's internal invariants hold, such as one leader per term and committed entries on a majority of the disks",
			Needs:      "the run must be simulated, or use real processes with background clients (neighbours)",
			Exemptions: "no fault justifies a violation, unless the invariant itself makes an exception; with real brokers, damage to a broker's stored data excuses a difference in that broker's replica",
		},
		causes: []Cause{
			{Invariants, "acknowledged", "819a9ccf", nil, "acknowledged"},
			{Invariants, "agreement", "94985d25", nil, "agreement"},
			{Invariants, "attempts", "2f9e7b2b", nil, "attempts"},
			{Invariants, "bounded-work", "ed0c006f", nil, "bounded-work"},
			{Invariants, "catches-up", "ce2795fd", nil, "catches-up"},
			{Invariants, "complete-leader", "3bbecea6", nil, "complete-leader"},
			{Invariants, "descriptors", "8ce924e3", nil, "descriptors"},
			{Invariants, "disk-syncs", "cbf4e425", nil, "disk-syncs"},
			{Invariants, "disk-use", "ccb97aa8", nil, "disk-use"},
			{Invariants, "due-time", "7efb9eda", nil, "due-time"},
			{Invariants, "durable-majority", "6896ab8f", nil, "durable-majority"},
			{Invariants, "fair-share", "644c0297", nil, "fair-share"},
			{Invariants, "let-go", "bcf0df50", nil, "let-go"},
			{Invariants, "limits", "203b4493", nil, "limits"},
			{Invariants, "log-time", "33de1220", nil, "log-time"},
			{Invariants, "long-waits", "afc66557", nil, "long-waits"},
			{Invariants, "neighbours", "cb49e69d", nil, "neighbours"},
			{Invariants, "no-idling", "1c49b660", nil, "no-idling"},
			{Invariants, "no-leaks", "325ddccd", nil, "no-leaks"},
			{Invariants, "no-way-back", "cde0d812", nil, "no-way-back"},
			{Invariants, "one-leader", "198d06df", nil, "one-leader"},
			{Invariants, "order", "1f4ee6b5", nil, "order"},
			{Invariants, "orderly-stop", "89db537a", nil, "orderly-stop"},
			{Invariants, "quarantine", "0bced134", nil, "quarantine"},
			{Invariants, "readable", "907623cb", nil, "readable"},
			{Invariants, "repair", "10e400c9", nil, "repair"},
			{Invariants, "restart", "b573b3eb", nil, "restart"},
			{Invariants, "same-entries", "58a1ee6d", nil, "same-entries"},
			{Invariants, "same-state", "87c7977c", nil, "same-state"},
			{Invariants, "statistics", "98fd29cd", nil, "statistics"},
			{Invariants, "stays-done", "9253d6b1", nil, "stays-done"},
			{Invariants, "stays-paused", "871a2612", nil, "stays-paused"},
			{Invariants, "steady-lead", "e4bb9f4e", nil, "steady-lead"},
			{Invariants, "steps-down", "562a1a3b", nil, "steps-down"},
			{Invariants, "tenants", "9dde9de4", nil, "tenants"},
			{Invariants, "used-once", "ae29ff6d", nil, "used-once"},
			{Invariants, "valid-entries", "f7201090", nil, "valid-entries"},
			{Invariants, "vote-kept", "13c23e02", nil, "vote-kept"},
			{Invariants, "vote-with-data", "8e2fd34c", nil, "vote-with-data"},
			{Invariants, "voter-count", "7d61caf2", nil, "voter-count"},
			{Invariants, "wrong-start", "d5ce8bbe", nil, "wrong-start"},
			{Invariants, "entry-effect", "ab04b046", nil, "entry-effect"},
			{Invariants, "in-turn", "f4ff492b", nil, "in-turn"},
			{Invariants, "leases", "73756b0f", nil, "leases"},
			{Invariants, "failures", "a28a0b8c", nil, "failures"},
			{Invariants, "removal-reason", "1721b42b", nil, "removal-reason"},
			{Invariants, "progress-recorded", "38e870b0", nil, "progress-recorded"},
			{Invariants, "bounded-waits", "89dff370", nil, "bounded-waits"},
			{Invariants, "overload-fair", "d37d7dda", nil, "overload-fair"},
			{Invariants, "overload-recovery", "104e19d1", nil, "overload-recovery"},
			{Invariants, "overload-stable", "6ce83020", nil, "overload-stable"},
			{Invariants, "overload-throughput", "eda412fc", nil, "overload-throughput"},
			{Invariants, "frees-space", "27460cb0", nil, "frees-space"},
			{Invariants, "file-size", "63dbcc7c", nil, "file-size"},
			{Invariants, "majority-pace", "6a315d13", nil, "majority-pace"},
		},
		counters: []Counter{
			{Invariants, "brokers-measured", "brokers checked for leaked descriptors and disk space", "broker checked for leaked descriptors and disk space"},
			{Invariants, "clusters-watched", "clusters checked internally", "cluster checked internally"},
			{Invariants, "neighbour-checks", "checks by background clients", "check by background clients"},
		},
	}
}

// invariants reports violations of the target's internal invariants.
//
// Clients notice a broken log late or never, because data held by only one broker is lost
// only after a second failure. A harness that inspects the running brokers, as the
// simulator does, detects the violation at once, records it and ends the run. This property
// reports those records, as well as failed checks by the background clients that add load
// to real brokers. A violation counts even if the scenario does not require the property.
type invariants struct {
	run *run
	findings
	watched  int64
	measured int64 // Number of brokers whose descriptors and disk use were measured from outside.
	asked    int64 // Number of checks by background clients.
	replicas []replicaSet
}

func (p *invariants) watch(e *history.Event) {
	switch e.Text {
	case history.InvariantNeighbours:
		p.asked++
	case history.WatchedResources:
		p.measured++
	default:
		p.watched++
	}
}

func (p *invariants) broken(e *history.Event) {
	name, detail, _ := strings.Cut(e.Text, ": ")
	p.add(Violation{T: e.T, Code: name, Detail: e.Target + " violated the invariant " + name + " at " + p.run.at(e.T) + ": " + detail})
}

func (p *invariants) result() rawResult {
	j := rawResult{findings: p.clone(), checked: p.watched + p.measured + p.asked, exposure: counts{"clusters-watched": p.watched}}
	p.compareReplicas(&j.findings)
	switch {
	case p.measured > 0:
		j.exposure = counts{"neighbour-checks": p.asked, "brokers-measured": p.measured}
	case p.asked > 0:
		j.exposure = counts{"neighbour-checks": p.asked}
	case p.watched > 0:
	case p.run.now == 0:
		j.missing = append(j.missing, emptyHistory)
	default:
		j.uncheckable = "the target's internal state cannot be inspected in this kind of run (see --world)"
	}
	return j
}

// DescribeInvariant describes a violation of the named invariant in one clause. It returns
// "" for an unknown name. The name is the Code of a violation of the property Invariants.
func DescribeInvariant(name string) string {
	return map[string]string{
		"acknowledged":        "a message was acknowledged before any broker had stored it durably",
		"agreement":           "an entry counted as committed although a later leader could still overwrite it",
		"attempts":            "a message's attempt count went back or exceeded its deliveries",
		"bounded-waits":       "a broker waited for something for too long, although no fault held it up",
		"bounded-work":        "a broker did so much work in one step that it would stall at a larger scale",
		"catches-up":          "a lagging replica did not receive the entries that it was missing",
		"complete-leader":     "a leader was missing committed entries",
		"descriptors":         "a broker leaked descriptors, or kept a deleted or unfinished file that takes up disk space",
		"disk-syncs":          "a broker treated a file operation as durable without syncing it, or ignored a disk error",
		"disk-use":            "a broker's data directory was much larger than the messages that it still had to keep",
		"due-time":            "a message was delivered before the due time that the cluster had accepted, or long after it",
		"durable-majority":    "a committed entry was not on the disks of a majority",
		"entry-effect":        "a log entry changed a topic or channel differently than specified",
		"failures":            "a failed message was retried or given up against its channel's policy",
		"fair-share":          "a client or channel that had credit got no messages while others were served",
		"file-size":           "a journal file was much larger than configured",
		"frees-space":         "a cluster with full disks could not free its messages, or took no publishes afterwards",
		"in-turn":             "a message was delivered or dropped out of turn",
		"leases":              "a message's lease ended at the wrong time, or an answer was wrongly accepted or refused",
		"let-go":              "a broker kept messages that no channel needs any more",
		"limits":              "a broker refused a request within its limits, or accepted one beyond them",
		"log-time":            "a broker's clock for delayed messages differed from the cluster's",
		"long-waits":          "a long delay, message timeout or heartbeat interval ended early or late",
		"majority-pace":       "a broker made its clients wait for its own disk, although a majority had stored their messages",
		"neighbours":          "the brokers broke a delivery or protocol guarantee to a client that runs beside the main workload",
		"no-idling":           "a broker left work undone, such as a delivery or the replication of a finish (FIN), although nothing blocked it",
		"no-leaks":            "a broker's counters drifted, or it kept resources of clients or topics that were gone",
		"no-way-back":         "a running broker lost state that the cluster had committed",
		"one-leader":          "two brokers were leader of one group in the same term",
		"order":               "a broker committed or applied entries that are not in its log",
		"orderly-stop":        "a broker forgot finished messages during a graceful stop",
		"overload-fair":       "under overload, a topic that stayed below its fair share was refused or delayed",
		"overload-recovery":   "the cluster still refused or delayed publishes after an overload had ended",
		"overload-stable":     "overload alone caused an election, or made a broker unready that did not lag",
		"overload-throughput": "under overload, the cluster stored much less than its links and disks could carry",
		"progress-recorded":   "a leader replicated something else than it had done to a message",
		"quarantine":          "a broker stopped taking part in its cluster (quarantined itself) although its disk had lost nothing",
		"readable":            "a broker could not find a message on its disk",
		"removal-reason":      "a message was removed for a reason that did not hold, or kept beyond a limit",
		"repair":              "a broker gave up on a damaged message although another broker has a copy",
		"restart":             "a broker did not recover all the data that was on its disk when it restarted",
		"same-entries":        "two brokers applied different entries at the same log index",
		"same-state":          "two brokers reached different states from the same entries",
		"statistics":          "a broker's statistics were inconsistent",
		"stays-done":          "a finished or discarded message was delivered again",
		"stays-paused":        "a message was delivered although a pause of its channel or topic was committed",
		"steady-lead":         "a healthy leader was replaced",
		"steps-down":          "a leader did not step down after it lost contact with the majority",
		"tenants":             "the brokers broke a delivery or protocol guarantee to a simulated client that runs beside the main workload",
		"used-once":           "a broker that had lost its disk kept voting under the same node ID",
		"valid-entries":       "a broker proposed a log entry that was malformed, repeated an earlier one or finished a message twice",
		"vote-kept":           "a broker did not persist its vote, so it could vote twice after a restart",
		"vote-with-data":      "a new broker became a voter before it had the data",
		"voter-count":         "a group lost a voter that was not removed, or lost it before enough others could vote",
		"wrong-start":         "a broker did not refuse wrong flags, or was harmed by a start with them",
	}[name]
}
