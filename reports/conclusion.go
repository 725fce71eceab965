package reports

import (
	"cmp"
	"slices"
	"strings"

	"pestle/checker"
	"pestle/hazards"
	"pestle/internal/format"
	"pestle/internal/gap"
	"pestle/internal/worlds"
	"pestle/reports/page"
	"pestle/services/report"
)

// Conclusion returns the last lines of the terminal summary of a run that did not pass: the
// cause and the command to run next. It returns "" for a run that passed. It uses only the
// options o.Hint and o.Next.
func Conclusion(dir string, run Run, verdict checker.Verdict, o SummaryOptions) string {
	var text, next string
	switch run.Outcome(verdict) {
	case Passed:
		return ""
	case Failed:
		text, next = failureCause(run, verdict)+run.Diagnosis.lines()+run.Simulation.line(), nextAfterFailure(dir, run, verdict)
		remarks := run.service(verdict).Remarks()
		main, further := run.splitRemedies(verdict)
		for _, remedy := range main {
			text += labelled("hint", remedy)
		}
		if advice := cmp.Or(remarks.Advice, run.Client.advice(verdict)); advice != "" {
			text += labelled("hint", advice)
		}
		for _, remedy := range further {
			text += labelled("hint", remedy)
		}
		for _, concession := range remarks.Concessions {
			text += verbatim("promise", concession)
		}
		text += run.adviceOnWholeRun(cmp.Or(o.Next, next))
	case HarnessError:
		// The error text is not line-wrapped, because it may contain a path or a command.
		text, next = verbatim("cause", run.HarnessError), run.doctorCommand()
		if e, ok := run.setupError(); ok {
			text, next = e.lines(), run.Command
		}
	case Inconclusive:
		label := "cause"
		for _, reason := range run.inconclusiveReasons(verdict) {
			text, label = text+labelled(label, reason), ""
		}
		noBacklog := gap.Of(verdict.Gaps, gap.NoBacklog)
		slowStart := run.slowStartAdvice(verdict)
		switch {
		case run.Partial:
			next = run.Command
		case run.serviceState().ChoseFaults && dir != "": // its causes have their own advice
			next = "pestle check " + format.QuotedPath(dir) + " --verbose"
		case len(run.Skipped) > 0:
			next = run.doctorCommand()
			if slowStart != "" {
				text += labelled("hint", slowStart)
			}
		case len(gap.Of(verdict.Gaps, gap.CommandFailed)) > 0:
			text, next = text+labelled("hint", commandAdvice), run.Command
		case strings.Contains(verdict.Reason, "no effect was found"):
			text, next = text+labelled("hint", report.NoEffectAdvice), run.Command
		case slowStart != "":
			text, next = text+labelled("hint", slowStart), run.Command
		case !worlds.IsSimulated(run.World) && slices.ContainsFunc(run.inconclusiveReasons(verdict), gap.IsAboutLoad):
			text, next = text+labelled("hint", loadAdvice), run.Command
		case len(noBacklog) > 0 && noBacklog[0].Switch != "":
			text += labelled("hint", format.UpperFirst(noBacklog[0].Switch)+".")
		case dir != "":
			text += labelled("hint", cmp.Or(o.Hint, "Try other seeds, a longer phases.chaos or more faults."))
			next = "pestle check " + format.QuotedPath(dir) + " --verbose"
		}
	}
	if next = cmp.Or(o.Next, next); next != "" {
		text += verbatim("next", next)
	}
	return text
}

// adviceOnWholeRun returns the hints for a failed run if it was interrupted, or if its next command
// replays only a part of it.
func (r Run) adviceOnWholeRun(next string) (text string) {
	if r.Partial && r.Command != "" && !r.serviceState().ChoseFaults { // each standard fault is judged by itself
		text += labelled("hint", "The run was interrupted, so it may show only a symptom. This command runs it to its end:") + verbatim("", r.Command)
	}
	if caveat := CaveatOf(next); caveat != "" && !r.isNarrowed() {
		text += labelled("hint", caveat)
	}
	return text
}

// failureCause describes the main violation of a failed run, and the faults of its minimal
// reproduction if one is known.
func failureCause(run Run, verdict checker.Verdict) string {
	small := run.Smallest
	if small != nil && small.Other == "" {
		// The smallest run may lose another message than this one.
		return labelled("cause", cmp.Or(run.What, small.Story.What)) + labelled("", small.Takes())
	}
	slug, v, ok := Subject(verdict)
	if !ok {
		return labelled("cause", run.Reason(verdict))
	}
	cause := slug + ": " + describeCause(slug, v)
	if v.AbortedRead() {
		cause = slug + ": aborted read: an uncommitted message was delivered from position " + v.Pos
	}
	if v.ID != "" {
		cause += " (message " + v.ID + ")"
	}
	text := labelled("cause", cause)
	if d := run.Diagnosis; d != nil {
		text += labelled("", d.Sentence)
	}
	if x := run.mainExplanation(verdict); x.SuspectText() != "" {
		text += labelled(x.SuspectLabel(), x.SuspectText())
	}
	if small != nil && run.Simulation == nil {
		text += labelled("", "In simulation the same plan fails differently: "+small.Story.What)
	}
	return text
}

const loadAdvice = "The system was too slow for this scenario. If the machine was busy, run it again when it is quiet; otherwise see the logs."

// nextAfterFailure returns the command that best helps to investigate a failed run, or ""
// if there is no run directory.
func nextAfterFailure(dir string, run Run, verdict checker.Verdict) string {
	_, v, _ := Subject(verdict)
	switch {
	case run.Smallest != nil && (run.Smallest.Other == "" || run.Simulation == nil):
		return run.Smallest.Command
	case dir == "":
		return ""
	case run.VM != nil:
		return run.VM.inspectCommand(dir, v.T, run.Timeline)
	case run.Simulation.showsFailure():
		return simulatedReplay(dir)
	case v.Trial != "", run.FileTrial != nil:
		return page.ReplayCommand(dir)
	case run.blamesOwner(): // a replay would keep the recorded twin
		return run.Command
	case run.episodeCommand(dir, verdict) != "":
		return run.episodeCommand(dir, verdict)
	case v.Topic != "" && !run.isNarrowed():
		return page.ReplayCommand(dir) + " --only " + format.Quoted(v.Topic) + " --times 3"
	case len(run.Remedies) > 0 && !run.hasLossySetting(): // the user edits the project, and runs the same command
		return run.Command
	case !worlds.IsSimulated(run.World) && run.isNarrowed() && !run.serviceState().IsUsers: // such a replay may count as shrunk
		return shrinkCommand(dir)
	case !worlds.IsSimulated(run.World) && (run.Shrunk || run.serviceState().IsUsers):
		return page.ReplayCommand(dir) + " --times 10"
	case !run.Shrunk:
		return shrinkCommand(dir)
	case v.ID != "" && !isSideMessage(v.ID):
		return page.ReplayCommand(dir) + " --message " + format.Quoted(v.ID)
	}
	return page.ReplayCommand(dir) + " --log debug"
}

// episodeCommand returns the command that replays only the suspected episode of a run with real
// processes or containers, or "" if that would not make the run smaller.
func (r Run) episodeCommand(dir string, verdict checker.Verdict) string {
	if worlds.IsSimulated(r.World) || r.VM != nil || r.Shrunk || r.isNarrowed() || len(r.Episodes) < 2 {
		return ""
	}
	return r.mainExplanation(verdict).EpisodeCommand(dir)
}

// hasLossySetting reports whether a setting of the scenario explains the failure.
func (r Run) hasLossySetting() bool { return r.Diagnosis != nil && len(r.Diagnosis.Remedies) > 0 }

// blamesOwner reports whether the next step is to change the brokers' setup, and to run the scenario again.
func (r Run) blamesOwner() bool {
	return r.Diagnosis != nil && r.Diagnosis.IsOwners && !r.Setup.Replayed && !r.Shrunk && !r.isNarrowed()
}

// isNarrowed reports whether the run is a replay of a part of another.
func (r Run) isNarrowed() bool { return strings.Contains(r.Command, " --only ") }

// splitRemedies returns the project's remedies, which are all about outages, as those for the main
// violation or those for a further finding. It returns none if the diagnosis already names the setting,
// unless a hazard of the project is suspected: no setting of a broker says what its container keeps.
func (r Run) splitRemedies(verdict checker.Verdict) (main, further []string) {
	failures := r.hazards(verdict).Failures()
	isOfProject := func(name string) bool { return hazards.Find(name).Needs.Project }
	suspectsProject := slices.ContainsFunc(slices.Concat(failures.Failed, failures.Suspected), isOfProject)
	if r.hasLossySetting() && !suspectsProject {
		return nil, nil
	}
	if r.service(verdict).Remarks().MayFollowOutage {
		return r.Remedies, nil
	}
	for _, remedy := range r.Remedies {
		further = append(further, "For a loss after an outage: "+remedy)
	}
	return nil, further
}
