// Package gate decides whether a release may ship, by evaluating its campaigns against a
// policy file.
//
// The package defines the policy's keys, the rules, and the output formats of a decision:
// text, JSON, JUnit, SARIF, Markdown and HTML. It runs no tests. Decide reads neither files nor
// clocks, so the same policy, campaigns and day give the same decision.
//
//	policy, err := gate.Load("gate.yaml")
//	if err != nil {
//		return err // gate.yaml:7:5: unknown key …
//	}
//	campaign, err := gate.Read("campaigns/tonight", fleet.Local{})
//	decision := gate.Decide(policy, []gate.Campaign{campaign}, time.Now())
//	os.Exit(decision.ExitCode)
//
// Missing evidence never passes, and an inconclusive run is no evidence. The gate fails on a
// rule with no runs to evaluate, on a campaign without a recent run, and on an exception that
// is no longer needed.
//
// # Controls that share a finding
//
// If the safe campaign has the same finding as the control, the unsafe setting may not be its
// cause. The gate then counts the control only if it fails clearly more often than the safe
// campaign, and otherwise asks for more seeds.
//
// # How recovery and latency are measured
//
// A policy's recovery limits the longest outage of any run, and its latency limits each run's p99
// of the messages that met a fault or the recovery from it. Both leave out the time in which nobody
// could have served the producer:
//
//   - No majority of the brokers was up, unimpaired and connected. A broker is up from the moment
//     that Pestle starts or resumes it, so a slow restart counts. A clock that jumps or drifts is
//     no impairment.
//   - A fault was on the producer, or on its link to a broker of that majority.
//   - The producer was backing off after a try that had ended in such time, and the brokers were
//     ready again.
//
// If acknowledgements name partitions, the wait for one partition counts even while the others are
// served.
//
// A latency begins when the message was due, and leaves out the time for which Pestle held the
// producer back on purpose. A producer that has workload.producers.pending messages open misses
// further ones. Each counts as if it had been sent with the next one that was.
//
// By default, a producer retries until phases.recovery has passed after the last fault, or half of
// phases.drain if that is less, so a sound broker abandons nothing. With workload.send.tries, a
// message that was given up is slower than every limit, unless all its tries fell into the time
// that is left out.
//
// If a broker or a client lacked CPU for much of a time that exceeds a limit, the gate exits with
// 3. Any other time that exceeds it still turns the gate red.
//
// The faults of an episode count together, and so do faults that begin before the system has
// recovered from an earlier one. If an episode kills the leader and then another broker, its
// outages count only for the scope "any". So does the wait of a channel whose own consumer had a
// fault. If the scope "one-broker" has no other channel, that wait is its upper bound, and above
// the limit the gate exits with 3. The gate is red if no run measured a scope that has a limit.
//
// In a mapping, recovery also limits the time for which a channel delivers nothing, although it has
// messages and a healthy consumer asks for them. A consumer does not ask while it has in_flight
// unanswered messages, or while Pestle makes it hold messages or rest. The wait of a single
// partition also counts, for as long as the others deliver within a second of each acknowledgement.
// The gate prints the worst time of each scope. A run has its own on its page, and under
// figures.timings in verdict.json.
//
// A producer makes up for late timers, by up to a second. The time for which Pestle holds it back
// does not count against its rate. Sweeps and tests of a service never have the gap missed-rate.
//
// # Old, repeated and incomplete campaigns
//
// An inconclusive run counts towards no minimum, control or exception. If it exceeded the policy's
// limit on recovery or latency, the gate exits with 3.
//
// The gate is red if:
//
//   - a campaign has no finished run, even if it was interrupted, or its newest conclusive run is
//     older than max_age_days;
//   - the campaigns of one system have different subjects;
//   - the campaigns, controls apart, are from different versions or commits of Pestle;
//   - two simulated campaigns have the same scenario, settings and seeds.
//
// It has not enough evidence if:
//
//   - a scenario has no finished run, or only old ones;
//   - the subject has changed since the campaign;
//   - a campaign was interrupted, or a shard is missing or did not run all its seeds;
//   - a sweep has no result for some trials, apart from those of files.skip;
//   - the shards of a campaign differ in the binary or the scenario's file.
//
// Different binaries only cause a warning if nothing shows that their source differed. A campaign
// without shards that --budget stopped is checked with the runs that it has.
//
// A run counts towards no minimum if it is too old, repeats a deterministic run of another
// campaign, or is left from an earlier command with other seeds. Its violations still count. So do
// those of a run that --budget, a signal, a crash or a harness error cut off, which is listed and
// checked as far as it got. A run that had a harness error, or was inconclusive for lack of CPU, is
// repeated when the campaign resumes, and the earlier attempt is listed.
//
// # Promises without evidence
//
// If a promised cell of a service's table is inconclusive, so is the run, and the gate exits with 3
// whatever max_inconclusive says. If the policy accepts that gap, a run that lacks nothing else
// counts as passed, and the gate reports a waiver. This needs the campaign's whole directory. A run
// in which an input may be lost stays inconclusive, and counts towards max_inconclusive.
package gate
