package compat

// exceptions lists the accepted incompatibilities with earlier releases. docs/upgrading.md
// or CHANGELOG.md explains each to users.
var exceptions = []exception{
	{"0.5.0", []string{"plan 0.5.0/hunt.yaml"}, "This file only names built-in scenarios, which search for more. The release's own files of those keep their plans."},
	{"0.4.0", []string{"go broker/step.PointCount"}, "It is the number of points, which keep their values."},
	{"0.3.0", []string{"go broker/step.PointCount"}, "It is the number of points, which keep their values."},
	{"0.4.0", []string{
		"go broker/state.MaxLevel",
		"go systems/target.MaxLevel",
	}, "These constants are the broker's highest feature level, so they rise with each new level."},
	{"0.3.0", []string{
		"go broker/state.MaxLevel",
		"go systems/target.MaxLevel",
	}, "These constants are the broker's highest feature level, so they rise with each new level."},
	{"0.3.0", []string{
		"json-struct cmd/internal/brokercmd.listedTopic *",
	}, "This struct only decoded /stats. Its fields are in brokerapi.Topic and brokerapi.Channel, which encode that response."},
	{"0.2.0", []string{
		"flag pestle broker --tls-*",
		"flag pestle broker --https-address *",
		"flag pestle broker --auth-http-*",
	}, "These flags refused every value, and now work as in nsqd."},
	{"0.1.0", []string{
		"scenario-key .worlds default",
		"scenario-key .target.knobs.cache default",
		"scenario-key .phases.warm_up.within default",
		"scenario-key .phases.quiet.every default",
		"scenario-key .phases.quiet.for default",
		"scenario-key .phases.recovery default",
		"scenario-key .phases.drain default",
		"plan inputs/minimal.yaml",
	}, "Where the releases disagree on a default, that of 0.2.0 stands."},
	{"0.1.0", []string{
		"plan 0.1.0/everything.yaml",
		"plan 0.1.0/swarm.yaml",
		"plan 0.1.0/targets/nsq-safe.yaml",
		"plan 0.1.0/targets/nsq-unsafe.yaml",
	}, "0.2.0 expands these files differently. Its facts hold the hashes that stand."},
	{"0.1.0", []string{
		"fingerprint 139fe18d",
		"fingerprint 165865a8",
	}, "0.2.0 gave these causes other fingerprints, which new reports print. The old ones are still checked in waivers and in history."},
	{"0.1.0", []string{
		"cause 9e2466e1",
	}, "This history misses the recovery bound only before 0.2.0 added twice the boot time to it. The history of 0.2.0 checks the same fingerprint."},

	{"0.2.0", []string{
		"exit pestle check malformed.ndjson",
		"exit pestle check no-such-run",
	}, "A corrected result: a malformed or missing input is the user's mistake (64), not a failure of the harness (2)."},
	{"0.1.0", []string{
		"exit pestle check malformed.ndjson",
		"exit pestle check no-such-run",
	}, "The same corrected result."},
	{"0.2.0", []string{
		"json gate.sarif .runs[].tool.driver.informationUri",
	}, "A corrected result: this optional field linked to a page that cannot exist."},
	{"0.1.0", []string{
		"stored verdict delivery-guarantee from inconclusive to pass in *",
	}, "A corrected result: a target that had an occasion to duplicate a message and did not has passed."},
	{"0.2.0", []string{
		"stored verdict position-consistency from not-applicable to pass in *",
	}, "The property now also covers queues."},
}
