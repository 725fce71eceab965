package pack

import (
	"fmt"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/format"
)

// readmeFaults is the number of faults that the README lists.
const readmeFaults = 20

// injected is a fault that took effect. Its times are ns since the run's first event.
type injected struct {
	ref      int
	kind     string
	from, to int64    // to is 0 if the fault never ended
	on       []string // processes and links
}

// faultsOf reads the faults from the history of the run in dir. faults.ndjson would not do,
// because it names only one target of a fault.
func faultsOf(dir string) (list []injected, err error) {
	start := int64(-1)
	err = stream.Walk(dir, func(e *history.Event) error {
		if start < 0 {
			start = e.T
		}
		if e.Ev != history.Fault {
			return nil
		}
		i := slices.IndexFunc(list, func(f injected) bool { return f.ref == e.Ref && f.kind == e.What })
		if i < 0 {
			i, list = len(list), append(list, injected{ref: e.Ref, kind: e.What, from: e.T - start})
		}
		switch f, on := &list[i], strings.TrimSuffix(e.Target+" - "+e.Peer, " - "); {
		case e.Edge == history.EdgeEnded:
			f.to = e.T - start
		case !slices.Contains(f.on, on):
			f.on = append(f.on, on)
		}
		return nil
	})
	return list, err
}

// describeFaults lists the faults as steps that a maintainer can repeat by hand. Of a long list,
// it keeps the last ones up to the first suspect, or else up to the violation.
func (p *packer) describeFaults(m *markdown) {
	f := p.finding
	all, err := faultsOf(f.Dir)
	if err != nil || len(all) == 0 { // the setup still counts them
		return
	}
	end := len(all)
	for f.violated() && end > readmeFaults && all[end-1].from > f.violation.T {
		end--
	}
	if x := f.Run.ExplanationOf(f.cause.Property, f.cause.Code); x != nil && len(x.Suspects) > 0 {
		isSuspect := func(one injected) bool { return one.ref == x.Suspects[0].Fault }
		if at := slices.IndexFunc(all, isSuspect); at >= 0 {
			const after = 3 // the rest of its episode
			end = min(len(all), max(readmeFaults, at+1+after))
		}
	}
	shown := all[max(0, end-readmeFaults):end]
	var lines []string
	for _, one := range shown {
		to := "the end"
		if one.to != 0 {
			to = format.Clock(one.to)
		}
		lines = append(lines, format.Printable(fmt.Sprintf("%10s to %10s  %s: %s", format.Clock(one.from), to, p.nameOf(one), strings.Join(one.on, ", "))))
	}
	if more := len(all) - len(shown); more > 0 {
		lines = append(lines, "(report.html has "+format.Counted(int64(more), "other fault")+")")
	}
	m.heading("Faults")
	m.code("text", lines...)
	if slices.ContainsFunc(shown, func(one injected) bool { return one.kind == string(faults.PowerLoss) }) {
		m.paragraph("A power loss kills the broker, and takes from its files what it had not synced. Pestle imitates it with a file system of its own under the data directory.")
	}
}

// nameOf returns a fault's kind with what the plan says that it does.
func (p *packer) nameOf(one injected) string {
	for _, f := range p.finding.Plan.Faults {
		if f.Ref == one.ref && string(f.Kind) == one.kind {
			words := slices.Concat([]string{one.kind, f.Action, f.Argument, f.Version}, f.Run)
			return p.redactor.Text(strings.Join(slices.DeleteFunc(words, func(word string) bool { return word == "" }), " "))
		}
	}
	return one.kind
}
