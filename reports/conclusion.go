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

// This file says why a run did not pass, and what to do about it.

// addCause adds the cause of the outcome and its hints, and returns the command to run next. A pass has none.
func (s *summary) addCause() (next string) {
	switch s.outcome {
	case Failed:
		s.addCauseOfFailure()
		next = nextAfterFailure(s.dir, s.run, s.verdict)
		s.List(Always, "hint", 2, s.run.Hints(s.verdict))
		for _, concession := range s.remarks.Concessions {
			s.Verbatim(Wanted, "promise", concession)
		}
		s.addAdviceOnWholeRun(cmp.Or(s.Next, next))
		s.addKnownBugs()
	case HarnessError:
		if e, ok := s.run.setupError(); ok {
			s.Block(Always, e.causeLines())
			s.Prose(Always, "hint", e.advice)
			return s.run.Command
		}
		s.Verbatim(Always, "cause", s.run.HarnessError) // it may contain a path or a command
		next = s.run.doctorCommand()
	case Inconclusive:
		s.List(Always, "cause", 3, s.run.inconclusiveReasons(s.verdict))
		var hint string
		hint, next = s.adviceOnMissingEvidence()
		s.Prose(Always, "hint", hint)
	}
	if repeat := s.run.ExactRepeat; repeat != nil {
		s.Prose(Wanted, "repeated", repeat.Sentence())
	}
	return next
}

// adviceOnMissingEvidence returns the hint and the next command for an inconclusive run. Each may be "".
func (s *summary) adviceOnMissingEvidence() (hint, next string) {
	run, verdict := s.run, s.verdict
	noBacklog := gap.Of(verdict.Gaps, gap.NoBacklog)
	slowStart := run.slowStartAdvice(verdict)
	check := "pestle check " + format.QuotedPath(s.dir) + " --verbose"
	switch {
	case run.Partial:
		return "", run.Command
	case run.serviceState().ChoseFaults && s.dir != "": // its causes have their own advice
		return "", check
	case len(run.Skipped) > 0:
		return slowStart, run.doctorCommand()
	case len(gap.Of(verdict.Gaps, gap.CommandFailed)) > 0:
		return commandAdvice, run.Command
	case strings.Contains(verdict.Reason, "no effect was found"):
		return report.NoEffectAdvice, run.Command
	case slowStart != "":
		return slowStart, run.Command
	case !worlds.IsSimulated(run.World) && slices.ContainsFunc(run.inconclusiveReasons(verdict), gap.IsAboutLoad):
		return loadAdvice, run.Command
	case len(noBacklog) > 0 && noBacklog[0].Switch != "":
		return format.UpperFirst(noBacklog[0].Switch) + ".", ""
	case s.dir != "":
		return cmp.Or(s.Hint, "Try other seeds, a longer phases.chaos or more faults."), check
	}
	return "", ""
}

// addAdviceOnWholeRun adds the hints for a failed run if it was interrupted, or if its next command
// replays only a part of it.
func (s *summary) addAdviceOnWholeRun(next string) {
	r := s.run
	if r.Partial && r.Command != "" && !r.serviceState().ChoseFaults { // each standard fault is judged by itself
		s.Block(Always, labelled("hint", "The run was interrupted, so it may show only a symptom. This command runs it to its end:")+verbatim("", r.Command))
	}
	if !r.isNarrowed() {
		s.Prose(IfRoom, "hint", CaveatOf(next))
	}
}

// addCauseOfFailure adds the main violation and the faults that led to it. If a smallest run shows the same
// failure, all of that is taken from there, because that run may lose another message.
func (s *summary) addCauseOfFailure() {
	s.List(Always, "also", 1, s.remarks.OtherFindings)
	slug, v, _ := Subject(s.verdict)
	small := s.smallest()
	switch {
	case small != nil && slug == checker.NoDataLoss && s.run.Diagnosis == nil: // the headline has the violation
		s.Prose(Always, "cause", small.Takes())
	case small != nil:
		s.Prose(Always, "cause", small.Takes())
		s.Prose(Wanted, "violation", small.Story.violation())
	case v.Headline != "" && v.ID != "" && slug != checker.ApplicationProgress: // a service's headline has its cause
		s.Prose(IfRoom, "cause", slug+": "+s.describeViolation(slug, v))
	default:
		s.Prose(Always, "cause", slug+": "+s.describeViolation(slug, v))
		x := s.run.mainExplanation(s.verdict)
		s.Prose(Wanted, x.SuspectLabel(), x.SuspectText())
	}
	if other := s.run.Smallest; other != small && s.run.Simulation == nil {
		s.Prose(Useful, "simulator", "The same plan fails differently there: "+other.Story.What)
	}
	if found := s.run.Simulation; found != nil {
		s.Prose(Wanted, "simulator", found.Sentence)
	}
	if d := s.run.Diagnosis; d != nil {
		s.addQuotation("last calls", "", d.Operations)
		s.addQuotation("log", "> ", d.Log)
	}
}

func (s *summary) describeViolation(slug string, v checker.Violation) string {
	if v.AbortedRead() {
		return "aborted read: the uncommitted message " + v.ID + " was delivered from position " + v.Pos
	}
	return cmp.Or(s.run.Diagnosis.withoutQuoted(v.Detail), describeCause(slug, v))
}

// addQuotation adds lines that end with the decisive one. If there is little room, it drops the first ones.
func (s *summary) addQuotation(label, prefix string, quoted []string) {
	const mostInBrief = 4
	s.entries = append(s.entries, entry{Wanted, func(lines int) string {
		if !s.Verbose {
			lines = min(lines, mostInBrief)
		}
		for first := range quoted {
			text := labelled(label, prefix+quoted[first])
			for _, line := range quoted[first+1:] {
				text += labelled("", prefix+line)
			}
			if countLines(text) <= lines {
				return text
			}
		}
		return ""
	}})
}

// Hints returns the advice for a failed run, that for its main violation first.
func (r Run) Hints(verdict checker.Verdict) (hints []string) {
	if d := r.Diagnosis; d != nil {
		hints = append(slices.Clone(d.Remedies), d.Doubt)
	}
	main, further := r.splitRemedies(verdict)
	hints = slices.Concat(hints, main, []string{r.adviceOnUsersProgram(verdict)}, further)
	if err := r.HarnessError; err != "" {
		hints = append(hints, "After the violation, the run ended with an error: "+err)
	}
	return slices.DeleteFunc(hints, func(hint string) bool { return hint == "" })
}

// adviceOnUsersProgram returns the hint about the service or the client of a failed run, or "".
func (r Run) adviceOnUsersProgram(verdict checker.Verdict) string {
	advice := cmp.Or(r.service(verdict).Remarks().Advice, r.Client.advice(verdict))
	if suspicion := r.Client.suspicionIn(verdict); advice == "" && suspicion != "" {
		return format.UpperFirst(strings.TrimPrefix(suspicion, "; ")) + "."
	}
	return advice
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
