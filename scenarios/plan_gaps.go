package scenarios

import (
	"slices"
	"strings"

	"pestle/faults"
	"pestle/internal/gap"
)

// Gaps returns what the plan leaves out of its scenario.
func (p Plan) Gaps() (gaps []gap.Gap) {
	for _, o := range p.Omissions {
		g := o.Gap()
		lacksOnlyConsent := strings.Contains(g.Switch, "compose.allow")
		if g.Replaced && len(p.Target.Running) == 0 && !lacksOnlyConsent {
			g.Switch = "run as root with --world process (in a container, with --privileged), or use --world vm, which needs no root"
		}
		gaps = append(gaps, g)
	}
	kills := slices.ContainsFunc(p.Faults, func(f faults.Fault) bool { return f.Kind == faults.Kill })
	if r, unsynced := p.Target.CannotSync(); unsynced && kills {
		gaps = append(gaps, gap.New(gap.Replaced, string(faults.PowerLoss), "Kills take the place of any power loss: "+r.Why+".").WithSwitch("use a newer target.version"))
	}
	if kills && len(p.Episodes) > 0 && !slices.ContainsFunc(p.Faults, faults.Fault.AtFilePoint) {
		const reason = "No crash waits for a file operation, so a defect that needs one exact moment can pass, such as a start that rewrites its journal in place."
		gaps = append(gaps, gap.New(gap.Partial, "crash-at-file-operation", reason).WithSwitch("also run one node with --world process, or with faults: files"))
	}
	if p.Target.Existing() && len(p.Episodes) > 0 {
		const reason = "Pestle's proxy cannot leave a connection half open, so a broker that never notices a dead client can pass."
		gaps = append(gaps, gap.New(gap.Partial, faults.HalfOpenConnections, reason).WithSwitch("let Pestle start the brokers, as root or with --world docker"))
	}
	if len(p.Omitted) > 0 {
		gaps = append(gaps, gap.New(gap.Unsupported, "unsupported", "The plan leaves out what this world or client cannot provide: "+strings.Join(p.Omitted, ", ")+"."))
	}
	return gaps
}
