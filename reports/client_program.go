package reports

import (
	"slices"

	"pestle/checker"
	"pestle/services/check"
)

// ClientProgram describes the user's program through which a run's producers and consumers
// reached the target.
type ClientProgram struct {
	Command string `json:"command"`           // command line
	Version string `json:"version,omitempty"` // the version in the program's answer to hello
	Broken  bool   `json:"broken,omitempty"`  // the program could not be started, broke the protocol or never worked

	// DeliveredNothing says that sends were acknowledged, but no consumer received a message.
	DeliveredNothing bool `json:"delivered_nothing,omitempty"`
	// SideEffectsChecked says that the run checked what the program did with its messages.
	SideEffectsChecked bool `json:"side_effects_checked"`
}

// limit returns a sentence about what a run with this program does not show, or "".
func (c *ClientProgram) limit() string {
	if c == nil || c.Broken || c.SideEffectsChecked {
		return ""
	}
	return "Side effects were not checked: the client program may lose or repeat its own work unnoticed."
}

// MayExplain reports whether the program could cause a violation of a property. It cannot if
// the harness observes the target directly. c may be nil.
func (c *ClientProgram) MayExplain(property string) bool {
	return c != nil && !check.IsProperty(property) && !slices.Contains([]string{
		checker.ComesBack, checker.Invariants, checker.AdminCalls, checker.BoundedMemory, checker.BoundedStorage, checker.DirectoryTruth,
	}, property)
}

// brokenClientHeadline replaces harnessErrorHeadline if the client program is at fault.
const brokenClientHeadline = "The client program failed, so the run says nothing about the target"

// describe returns the command and the version, or "" if c is nil.
func (c *ClientProgram) describe() string {
	switch {
	case c == nil:
		return ""
	case c.Version == "":
		return "`" + c.Command + "`"
	}
	return "`" + c.Command + "` (" + c.Version + ")"
}

// broken reports whether the run had a client program that failed.
func (c *ClientProgram) broken() bool { return c != nil && c.Broken }

// Suspicion returns the clause that is added to the reason for a violation, or "" if c is
// nil.
func (c *ClientProgram) Suspicion() string {
	if c == nil {
		return ""
	}
	return "; the history is what the client program " + c.describe() + " reported, so the client may be at fault, and not the target"
}

// suspicionIn is like Suspicion, but returns "" if the program explains none of the verdict's
// violations.
func (c *ClientProgram) suspicionIn(v checker.Verdict) string {
	if slices.ContainsFunc(v.Properties, func(p checker.Property) bool { return p.Status == checker.Fail && c.MayExplain(p.Slug) }) {
		return c.Suspicion()
	}
	return ""
}

// advice returns the mistake in the program that would cause the verdict's main violation, and
// how to rule it out. It returns "" if no usual mistake would.
func (c *ClientProgram) advice(verdict checker.Verdict) string {
	slug, v, _ := Subject(verdict)
	var check string
	switch {
	case !c.MayExplain(slug):
		return ""
	case c.DeliveredNothing:
		check = `It delivered no message in the whole run. Check the names that it subscribes to, the field "deliveries" of its answer to fetch, and the consumers' logs.`
	case slug == checker.NoDataLoss:
		check = "Check that it acknowledges a send only after the broker has, and a delivery only in finish."
	case v.Code == "refused-message-appeared":
		check = "Check that it says refused only if the message cannot have been stored."
	case slug == checker.DeliveryGuarantee, slug == checker.AckFinality:
		check = "Check that its library does not repeat a send by itself, and that finish reaches the broker."
	case slug == checker.NoDataCorruption:
		check = "Check that it treats bodies as binary."
	default:
		return ""
	}
	return "The client program may be at fault. " + check + " If the system has a built-in client, run the same seed with --set workload.client=pestle as a control. For a system file, run pestle systems check."
}
