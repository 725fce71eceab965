package faults

import "strings"

// Reason is the stable code for why a planned fault did not take effect.
type Reason string

// The reasons why a fault did not take effect. Programs read them from verdict.json, so a
// value never changes.
const (
	ReasonTriggerNotReached Reason = "trigger-not-reached"
	ReasonTooManyAway       Reason = "too-many-brokers-away"
	ReasonNoSelectorMatch   Reason = "no-selector-match"
	ReasonTargetBusy        Reason = "target-busy"
	ReasonTargetAbsent      Reason = "target-absent"
	ReasonTargetStarting    Reason = "target-starting"
	ReasonNoTimeLeft        Reason = "no-time-left"
	ReasonNotDue            Reason = "not-due"
	ReasonNoEffect          Reason = "no-effect"
	ReasonContradicted      Reason = "target-kept-working"
	ReasonUnsupported       Reason = "unsupported"
	ReasonChaosNotStarted   Reason = "chaos-not-started"
	ReasonClusterSize       Reason = "cluster-size"
	ReasonRefused           Reason = "refused"
	ReasonNotRecovered      Reason = "not-recovered"
	ReasonNotNeeded         Reason = "not-needed"
	ReasonUnknown           Reason = "unknown"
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
