package campaign

import (
	"slices"
	"strings"

	"pestle/checker"
	"pestle/reports"
	"pestle/systems/external"
)

// clientProgramOf describes the client program of the finished run in dir, or returns nil if
// the run had none. err is the run's harness error. If a workload process exited because of
// its program, the error that is returned is that program's protocol error instead.
func clientProgramOf(dir string, err error) (*reports.ClientProgram, error) {
	found := external.ReadStatus(dir)
	if own, broken := external.StatusOf(err); broken {
		found.Err = err
		if len(found.Commands) == 0 {
			found.Commands = []string{external.CommandLine(own.Command)}
		}
	}
	if len(found.Commands) == 0 {
		return nil, err
	}
	if found.Err != nil {
		err = found.Err
	}
	return &reports.ClientProgram{
		Command: strings.Join(found.Commands, "; "), Version: strings.Join(found.Versions, " and "), Broken: found.Err != nil,
	}, err
}

// trustedVerdict removes the violations that rest on the run's client program, if it broke the
// protocol. Nothing that such a program reported is evidence against the target. What the
// harness saw by itself, such as a broker's crash, still fails the run.
func trustedVerdict(run reports.Run, v checker.Verdict) checker.Verdict {
	if run.Client == nil || !run.Client.Broken {
		return v
	}
	const reason = "not checked, because the client program failed"
	v.Status, v.Reason, v.Properties = checker.Inconclusive, reason, slices.Clone(v.Properties)
	for i := range v.Properties {
		p := &v.Properties[i]
		trusted := slices.DeleteFunc(slices.Clone(p.Violations), func(v checker.Violation) bool {
			// For a system file, it is the program that says whether a broker is ready.
			return run.Client.MayExplain(p.Slug) || p.Slug == checker.ComesBack && v.Code != "broker-crashed" && v.Code != "broker-exited"
		})
		switch {
		case len(trusted) > 0:
			if len(trusted) < len(p.Violations) {
				p.Violations, p.Total = trusted, int64(len(trusted))
			}
			v.Status, v.Reason = checker.Fail, "the other properties were "+reason
		case p.Status != checker.NotApplicable:
			p.Status, p.Reason, p.Violations, p.Total = checker.Inconclusive, reason, nil, 0
		}
	}
	return v
}
