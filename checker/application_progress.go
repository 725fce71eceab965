package checker

import "pestle/services/check"

// ApplicationProgress is the name (slug) of the property application-progress.
const ApplicationProgress = check.ApplicationProgress

func declareApplicationProgress() declaration {
	return declaration{
		Entry: Entry{
			Slug: ApplicationProgress, Class: Liveness,
			Statement:  "once faults have stopped, an application with waiting inputs has a new effect within the recovery bound, each instance works again without a restart, and a malformed input does not come back for ever",
			Needs:      "the application must have an effect after a fault, in a quiet window (fault-free period) or in a check of its recovery",
			Exemptions: "application.promises can allow a stall for a class of faults; the bound grows by twice the time that the application took to its first effect if an instance was just restarted, and by the time for which an instance waited for CPU",
			Headline:   "The application stopped working although no fault was active",
		},
		causes: []Cause{
			{ApplicationProgress, check.CauseNoEffectInWindow, "7fb4797b", nil, "no new effect within the recovery bound while no fault was active"},
			{ApplicationProgress, check.CauseStoppedWorking, "f0cc505b", nil, "application had no more effects although inputs were waiting"},
			{ApplicationProgress, check.CauseInstanceStopped, "be0517d9", nil, "one instance stopped working while others went on"},
			{ApplicationProgress, check.CauseHung, "61f1bb4d", nil, "application waited on a silent connection until it was reset"},
			{ApplicationProgress, check.CauseNeedsInputs, "ac089c85", nil, "application took up interrupted work only when further inputs came"},
			{ApplicationProgress, check.CauseNeverGivenUp, "f7bf8ceb", nil, "application kept retrying a malformed input without a limit"},
		},
		counters: []Counter{
			{ApplicationProgress, "quiet-windows", "quiet windows with effects after a fault", "quiet window with effects after a fault"},
			{ApplicationProgress, "recoveries", "recoveries from a fault", "recovery from a fault"},
		},
	}
}
