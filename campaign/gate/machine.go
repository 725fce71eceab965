package gate

import (
	"pestle/campaign/result"
	"pestle/checker"
	"pestle/reports"
	"pestle/reports/subject"
)

// Machine answers what the gate cannot read from a campaign's files, because the answer takes the
// adapters of the brokers, or Docker. fleet.Local implements it.
type Machine interface {
	// Environment describes the running build of Pestle.
	Environment() reports.Environment
	// Present returns the file of a scenario of the campaign in dir, its hash, and what the scenario
	// would test now. All are empty if this machine has no such scenario.
	Present(dir string, s result.Scenario, settings []string) (file, hash string, now *subject.Subject)
	// UnrecordedFailures returns the runs in a campaign's directory that fail, although the campaign
	// has no such result.
	UnrecordedFailures(dir string) []result.Record
	// Explain returns a finished run with the explanations of its stored verdict.
	Explain(dir string) (reports.Run, checker.Verdict, error)
}
