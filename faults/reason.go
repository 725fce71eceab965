package faults

import "strings"

// Reason is the stable code for why a planned fault did not take effect.
type Reason string

// The reasons why a fault did not take effect. Programs read them from verdict.json, so a
// value never changes.
const (
	ReasonTriggerNotReached Reason = "trigger-not-reached"   // The event in its key after never happened.
	ReasonTooManyAway       Reason = "too-many-brokers-away" // It would have taken down more brokers at once than the scenario allows.
	ReasonNoSelectorMatch   Reason = "no-selector-match"     // No process matched; for example, there was no leader.
	ReasonTargetBusy        Reason = "target-busy"           // Its target was still under another fault.
	ReasonTargetAbsent      Reason = "target-absent"         // Its target was not running.
	ReasonTargetStarting    Reason = "target-starting"       // It hit an instance of an application that had not started to work.
	ReasonNoTimeLeft        Reason = "no-time-left"          // It did not fit into the rest of the chaos phase.
	ReasonNotDue            Reason = "not-due"               // The run or its chaos phase ended before it was due.
	ReasonNoEffect          Reason = "no-effect"             // It was injected, but affected nothing.
	ReasonContradicted      Reason = "target-kept-working"   // The history shows that its target kept working.
	ReasonUnsupported       Reason = "unsupported"           // This world cannot inject it. The run is inconclusive.
	ReasonChaosNotStarted   Reason = "chaos-not-started"     // The run ended before the chaos phase.
	ReasonClusterSize       Reason = "cluster-size"          // The cluster already had its smallest or largest size.
	ReasonRefused           Reason = "refused"               // The system refused the operation, for a reason that it documents.
	ReasonNotRecovered      Reason = "not-recovered"         // The brokers had not recovered from earlier faults.
	ReasonNotNeeded         Reason = "not-needed"            // The broker served again after a disk error without this restart.
	ReasonUnknown           Reason = "unknown"               // The harness was killed, or the stored campaign has no reasons.
)

// Sentence returns a human-readable explanation of the reason. Its wording may change.
func (r Reason) Sentence() string {
	switch r {
	case ReasonTriggerNotReached:
		return "its trigger was never reached"
	case ReasonTooManyAway:
		return "too many other brokers were down"
	case ReasonNoSelectorMatch:
		return "no process matched its target selector"
	case ReasonTargetBusy:
		return "its target was still under another fault"
	case ReasonTargetAbsent:
		return "its target was not running"
	case ReasonTargetStarting:
		return "its target had not started to work"
	case ReasonNoTimeLeft:
		return "it did not fit into the rest of the chaos phase"
	case ReasonNotDue:
		return "the run or its chaos phase ended before it was due"
	case ReasonNoEffect:
		return "it was injected but affected nothing"
	case ReasonContradicted:
		return "it was injected, but the history shows that its target kept working"
	case ReasonUnsupported:
		return "it cannot be injected in this world"
	case ReasonClusterSize:
		return "the cluster already had its smallest or largest size"
	case ReasonRefused:
		return "the system refused the operation"
	case ReasonNotRecovered:
		return "the brokers had not recovered from earlier faults"
	case ReasonNotNeeded:
		return "the broker served again without a restart"
	case ReasonChaosNotStarted:
		return "the run ended before the chaos phase began"
	}
	return "the reason was not recorded"
}

// WhyMissed returns why the fault did not take effect, or "" if it did.
func (e Entry) WhyMissed() Reason {
	switch {
	case e.Effective != Never:
		return ""
	case e.Reason != "":
		return e.Reason
	}
	switch {
	case e.Asked != Never:
		return ReasonNoEffect
	case strings.HasPrefix(e.Note, "left out: "):
		return ReasonUnsupported
	}
	return ReasonUnknown
}
