package reports

import "slices"

// This file chooses the steps of a timeline that a short summary shows.

// keySteps returns the steps that explain the most, in their order. Among equals, it prefers those
// that are closest to the first send, or else to the violation. If there are culprits, their steps
// come before those of other processes.
func keySteps(steps []Step, room int, culprits ...string) []Step {
	start := slices.IndexFunc(steps, func(s Step) bool { return s.Code == StepSent })
	if start < 0 {
		start = len(steps) - 1
	}
	distance := func(i int) int {
		if i < start { // steps before the send rank below all later ones
			return len(steps) + start - i
		}
		return i - start
	}
	order := make([]int, len(steps))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(a, b int) int { return distance(a) - distance(b) })
	// Each further step of one kind ranks lower, so that many faults cannot displace the ack.
	ranks, seen := make([]int, len(steps)), map[StepCode]int{}
	for _, i := range order {
		code := steps[i].Code
		ranks[i] = code.rank() + seen[code]
		if isBystander(steps[i], culprits) {
			ranks[i] = bystanderRank + code.rank()
			continue
		}
		isRepeat := seen[code] == 1 && (code == StepSent || code == StepEffect) || isSecondNote(steps, i)
		activeAtStart := code == StepFaultBegan && i < start && !endsAmong(steps[i], steps[i:start])
		switch {
		case isRepeat, activeAtStart:
			ranks[i] = 0
		case i < start && steps[start].Code == StepSent && seen[code] > 0: // one of its kind came after the send
			ranks[i] += len(steps)
		}
		seen[code]++
	}
	slices.SortStableFunc(order, func(a, b int) int { return ranks[a] - ranks[b] })
	var kept []Step
	for _, i := range slices.Sorted(slices.Values(order[:room])) {
		kept = append(kept, steps[i])
	}
	return kept
}

// bystanderRank puts the steps of other brokers behind the first steps of each kind of a culprit.
const bystanderRank = 5

// isBystander reports whether a step happened only in brokers that are not among the culprits.
func isBystander(step Step, culprits []string) bool {
	takesPart := func(process string) bool { return !isBroker(process) || slices.Contains(culprits, process) }
	return len(culprits) > 0 && len(step.At) > 0 && !slices.ContainsFunc(step.At, takesPart)
}

// isSecondNote reports whether a step is a note that one earlier step has too, as when an input is handled again.
func isSecondNote(steps []Step, i int) bool {
	earlier := 0
	for _, s := range steps[:i] {
		if s.Code == StepNote && s.Text == steps[i].Text {
			earlier++
		}
	}
	return earlier == 1
}

// endsAmong reports whether a fault ends in one of the steps.
func endsAmong(fault Step, steps []Step) bool {
	return slices.ContainsFunc(steps, func(s Step) bool { return s.Code == StepFaultEnded && slices.Equal(s.At, fault.At) })
}

// rank returns 0 for the kinds of step that explain the most, and higher numbers for the others.
func (c StepCode) rank() int {
	switch c {
	case StepViolation, StepLostInMemory, StepLostUnsynced, StepLostChannel, StepStoredTwice, StepFaultBegan, StepEffect:
		return 0
	case StepAcked, StepSendUnknown, StepCrashed, StepExited, StepNotReady, StepNote, StepAppLogged:
		return 1
	case StepFaultEnded, StepLeaderElected, StepStored:
		return 4
	}
	return 2
}
