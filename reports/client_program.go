package reports

import "strings"

// ClientProgram describes the user's program through which a run's producers and consumers
// reached the target.
type ClientProgram struct {
	Command string `json:"command"`           // command line
	Version string `json:"version,omitempty"` // from the program's answer to hello
	Broken  bool   `json:"broken,omitempty"`  // the program could not be started, broke the protocol or never worked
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

// errorHeadline returns the headline of a run that ended with a harness error.
func (r Run) errorHeadline() string {
	if r.Client.broken() {
		return brokenClientHeadline
	}
	if r.setupFailed() {
		return setupHeadline
	}
	if r.commandFailed() {
		return commandHeadline
	}
	return harnessErrorHeadline
}

// brokenClientCause formats the error of a client program for the terminal. The error had
// several indented lines before they were joined with semicolons.
func brokenClientCause(problem string) (text string) {
	label := "cause"
	for line := range strings.SplitSeq(problem, ";   ") {
		text, label = text+verbatim(label, line), ""
	}
	return text
}

// Suspicion returns the clause that is added to the reason for a violation, or "" if c is
// nil.
func (c *ClientProgram) Suspicion() string {
	if c == nil {
		return ""
	}
	return "; the history is what the client program " + c.describe() + " reported, so the client may be at fault, and not the target"
}

// clientAdvice tells the user how to find out whether the client program caused a violation.
const clientAdvice = "The client program may be at fault. Check that it acknowledges a send only after the broker has, and that it says refused only if the message cannot have been stored. If the system has a built-in client, run the same seed with --set workload.client=pestle as a control. For a system file, run pestle systems check."
