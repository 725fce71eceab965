package gate

// Rule is the name and description of one kind of check.
type Rule struct{ Name, About string }

// Rule names. They must stay stable, because SARIF and JUnit consumers identify results by
// them.
const (
	ruleFinding      = "finding"
	ruleControl      = "control"
	ruleEvaluated    = "evaluated"
	ruleNewRun       = "new-run"
	ruleComplete     = "complete"
	ruleVersion      = "version"
	ruleSubject      = "subject"
	ruleScenario     = "scenario"
	ruleReplaced     = "replaced-fault"
	ruleTopics       = "topics"
	ruleStandard     = "standard-faults"
	rulePromise      = "promise"
	ruleWarning      = "warning"
	ruleNotTested    = "not-tested"
	ruleSeeds        = "seeds"
	ruleInconclusive = "inconclusive"
	ruleProperty     = "property"
	ruleExposure     = "exposure"
	ruleHazard       = "hazard"
	ruleRecovery     = "recovery"
	ruleLatency      = "latency"
	ruleRate         = "rate"
	ruleHarness      = "harness"
	ruleException    = "exception"
	ruleExpired      = "exception-expired"
	ruleOutgrown     = "exception-outgrown"
	ruleUnneeded     = "exception-unneeded"
)

// Rules returns all rules of the gate.
func Rules() []Rule {
	return []Rule{
		{ruleFinding, "No property may be violated, unless an exception names the fingerprint of the violation or the known bug that it matches."},
		{ruleControl, "A control (a configuration that is known to be unsafe) must fail with the expected violation, and because of that configuration. This proves that the tests can detect violations."},
		{ruleEvaluated, "The campaigns must include runs for every requirement of the policy."},
		{ruleNewRun, "A campaign's newest run must not be older than max_age_days."},
		{ruleComplete, "A campaign must not be interrupted, and must have all its shards. A sweep must have a result for each trial, unless the policy accepts the gap."},
		{ruleVersion, "All campaigns except the controls must come from the same build of Pestle."},
		{ruleSubject, "The campaigns must have tested one subject, with the label and the version that the policy requires, and neither it nor the plans of their scenarios may have changed since."},
		{ruleScenario, "Each scenario of the campaigns, and each that the policy lists, must have a recent run."},
		{ruleReplaced, "A fault may be replaced by a weaker one only if the policy accepts that."},
		{ruleTopics, "The owner's topics must have been seen or described, unless the policy accepts the gap."},
		{ruleSeeds, "Each configuration of a system must have enough conclusive runs within max_age_days. A repeated deterministic run, or a copy of a run, counts once."},
		{ruleInconclusive, "The share of inconclusive runs of a scenario must not exceed max_inconclusive."},
		{ruleProperty, "A required property must have a conclusive result in enough runs, and no violation that the policy does not allow."},
		{ruleExposure, "The system must have been exposed to enough messages and faults."},
		{ruleRecovery, "After the start of a fault, no producer may wait longer than the policy's limit. A limit with a scope also applies to the channels."},
		{ruleLatency, "The p99 latency must stay within the policy's limit for each scope."},
		{ruleRate, "While no fault is active, the producers must reach 90 % of the rate that their scenario sets, unless the policy accepts the gap."},
		{ruleHarness, "No run or campaign may end in a harness error (a failure of Pestle itself)."},
		{ruleException, "An exception temporarily allows a known finding."},
		{ruleExpired, "An exception must be renewed or removed when its end date has passed."},
		{ruleOutgrown, "A known finding must not occur more often than its exception allows."},
		{ruleUnneeded, "An exception must be deleted once its finding is gone."},
		{rulePromise, "Each promise of an application must have evidence in every run, unless the policy accepts the gap."},
		{ruleStandard, "Some seed must have tried each standard fault of a service, unless the policy accepts the gap."},
		{ruleHazard, "Each hazard that the policy requires must have been tested in a conclusive run, unless the policy accepts the gap."},
		{ruleWarning, "A run or campaign has a warning. This blocks nothing, and is a skipped test in JUnit and a note in SARIF."},
		{ruleNotTested, "Something was not tested. This blocks nothing by itself, and is a skipped test in JUnit and a note in SARIF."},
	}
}
