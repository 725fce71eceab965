package reports

import (
	"fmt"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/format"
	"pestle/scenarios"
)

// Episode is what became of one episode of a plan. Times are in nanoseconds.
type Episode struct {
	Number int `json:"number"` // its position in the plan's episodes, from 1
	scenarios.Episode
	Began     int64 `json:"began"`               // when it began, counted from the history's first event; -1 if it never did
	Ended     int64 `json:"ended"`               // when it ended; -1 if it never did
	Struck    bool  `json:"struck"`              // whether its main fault took effect
	Impaired  bool  `json:"impaired"`            // whether its impairment took effect
	Messages  int   `json:"messages"`            // how many messages were then in its state; for an empty queue, how many were left
	Recovered bool  `json:"recovered"`           // whether the brokers served again
	Unsettled bool  `json:"unsettled,omitempty"` // whether messages were still missing when the run stopped waiting for them
	Recovery  int64 `json:"recovery"`            // the time from the end of its last fault until then, or until the run stopped waiting

	impairments []int // the numbers of its impairment's faults
}

// Tested reports whether the episode's faults took effect, and its blow met the state of the queue
// that it was drawn for.
func (e Episode) Tested() bool {
	metState := (e.Messages == 0) == (e.Queue == faults.Empty)
	return e.Struck && metState && !e.lacksImpairment()
}

func (e Episode) lacksImpairment() bool { return e.Impairment != "" && !e.Impaired }

// Episodes returns what the history shows of each episode of the plan.
func (t *Tally) Episodes() []Episode { return t.episodes }

// plannedEpisodes lists the episodes that have a fault. Shrinking removes the faults of the others.
func plannedEpisodes(plan scenarios.Plan) (list []Episode) {
	for i, e := range plan.Episodes {
		if slices.ContainsFunc(plan.Faults, func(f faults.Fault) bool { return f.Episode == i+1 }) {
			list = append(list, Episode{Number: i + 1, Episode: e, Began: faults.Never, Ended: faults.Never, impairments: impairmentsOf(plan, i+1)})
		}
	}
	return list
}

func impairmentsOf(plan scenarios.Plan, episode int) (refs []int) {
	for _, f := range plan.Faults {
		if spec, _ := faults.Find(f.Kind); f.Episode == episode && spec.Class != faults.OfProcess {
			refs = append(refs, f.Ref)
		}
	}
	return refs
}

func (t *Tally) observeEpisode(e *history.Event) {
	if e.Ev != history.Note || e.Ref == 0 {
		return
	}
	i := slices.IndexFunc(t.episodes, func(x Episode) bool { return x.Number == e.Ref })
	if i < 0 {
		return
	}
	x := &t.episodes[i]
	if e.What == history.NoteEpisodeBegan {
		x.Began = e.T - t.Origin
	}
	if end, ok := e.EpisodeEnd(); ok {
		x.Ended = e.T - t.Origin
		x.Impaired = slices.ContainsFunc(x.impairments, t.TookEffect)
		x.Struck, x.Messages = end.Struck, end.Messages
		x.Recovered, x.Recovery = end.Recovered, end.Recovery
		x.Unsettled = end.Unsettled
	}
}

// episodes returns the summary's line on the episodes, or "" if the plan has none.
func (s *summary) episodes() string {
	if len(s.run.Episodes) == 0 {
		return ""
	}
	var tested int
	var slowest int64
	for _, e := range s.run.Episodes {
		if e.Tested() {
			tested++
		}
		if e.Recovered {
			slowest = max(slowest, e.Recovery)
		}
	}
	text := fmt.Sprintf("%d of %s of faults ran as planned", tested, format.Counted(int64(len(s.run.Episodes)), "combination"))
	if slowest > 0 {
		text += "; the slowest recovery took " + format.Span(slowest)
	}
	for _, e := range s.run.Episodes {
		if isShort := 10*e.Messages < 9*e.Details.Messages; isShort && e.Tested() {
			text += fmt.Sprintf("; the backlog of episode %d reached %s of %s messages", e.Number, format.Number(int64(e.Messages)), format.Number(int64(e.Details.Messages)))
		}
	}
	for _, miss := range describeMisses(s.run.Episodes) {
		text += "; " + miss
	}
	return labelled("episodes", text)
}

// describeMisses returns a clause for each reason why episodes did not run as planned, such as
// "episodes 3 and 7 met no held messages".
func describeMisses(list []Episode) (clauses []string) {
	var reasons []string
	numbers := map[string][]int{}
	for _, e := range list {
		if e.Tested() {
			continue
		}
		reason := e.describeMiss()
		if numbers[reason] == nil {
			reasons = append(reasons, reason)
		}
		numbers[reason] = append(numbers[reason], e.Number)
	}
	for _, reason := range reasons {
		clauses = append(clauses, nameEpisodes(numbers[reason])+" "+reason)
	}
	return clauses
}

// describeMiss says why an episode was not tested, in words that fit one episode or several.
func (e Episode) describeMiss() string {
	switch {
	case e.Began == faults.Never:
		return "did not run"
	case e.Ended == faults.Never:
		return "did not finish"
	case !e.Struck, e.lacksImpairment():
		return "had a fault without effect"
	case e.Queue == faults.Empty:
		return "met a queue that was not empty"
	case e.Queue == faults.Publishing:
		return "met no messages being published"
	}
	if e.Queue == faults.Large {
		return "met no backlog"
	}
	return "met no " + string(e.Queue) + " messages"
}

// nameEpisodes returns a phrase such as "episodes 2, 4 and 7 to 30" for ascending numbers.
func nameEpisodes(numbers []int) string {
	const shortestRange = 3
	if len(numbers) == 1 {
		return fmt.Sprint("episode ", numbers[0])
	}
	var parts []string
	for len(numbers) > 0 {
		consecutive := 1
		for consecutive < len(numbers) && numbers[consecutive] == numbers[0]+consecutive {
			consecutive++
		}
		if consecutive < shortestRange {
			parts, numbers = append(parts, fmt.Sprint(numbers[0])), numbers[1:]
			continue
		}
		parts = append(parts, fmt.Sprint(numbers[0], " to ", numbers[consecutive-1]))
		numbers = numbers[consecutive:]
	}
	last := len(parts) - 1
	if last == 0 {
		return "episodes " + parts[0]
	}
	return "episodes " + strings.Join(parts[:last], ", ") + " and " + parts[last]
}
