package filepoint

import "strings"

const classPrefix = "file:"

// The kinds of classes. Fingerprints depend on these words.
const (
	classInterrupted = "interrupted"
	classKill        = "kill"
	classRead        = "read"
	classChange      = "change"
	classLostSync    = "lost-sync"
	classPowerLoss   = "power-loss"
)

// Class returns what the trials that one bug fails are likely to share. A request that is not atomic
// fails at many files and with every fault, so its class is the request. Otherwise, the class is the
// file and the way in which it was disturbed, in whichever step.
func (t Trial) Class() string {
	kind := classChange
	subject := strings.ReplaceAll(ShortPath(t.Path), SideTopic(""), "") // both topics run the same code
	switch {
	case t.Fault.FailsSync():
		kind = classLostSync
	case t.Fault == PowerLoss: // a missing sync shows at any later operation, on whichever file
		kind, subject = classPowerLoss, ""
	case t.Step.Verb.administers(), t.Step.Verb == Rotate:
		kind, subject = classInterrupted, string(t.Step.Verb)
	case t.Fault.Kills():
		kind = classKill
	case !t.Op.Changes():
		kind = classRead
	}
	return classPrefix + kind + ":" + subject
}

// IsClass reports whether a class of faults is a result of Trial.Class.
func IsClass(class string) bool { return strings.HasPrefix(class, classPrefix) }

// ClassNoun returns a result of Trial.Class as a noun phrase.
func ClassNoun(class string) string {
	kind, subject, _ := strings.Cut(strings.TrimPrefix(class, classPrefix), ":")
	switch kind {
	case classInterrupted:
		return "a fault in " + Verb(subject).Noun()
	case classKill:
		return "a kill at a change of " + subject
	case classPowerLoss:
		return "a power loss"
	case classLostSync:
		return "a failed sync of " + subject + " and a power loss"
	}
	return "a failed " + kind + " of " + subject
}
