package gate

import (
	"regexp"
	"strconv"
	"strings"

	"pestle/campaign/result"
	"pestle/internal/format"
	"pestle/reports"
)

// This file has the steps that run a campaign again. Each check asks for what it lacks, and the decision then
// gives them all one step that satisfies every one.

const moreSeedsStep = "run more seeds"

// paceFlags matches the flags with which a user fits a campaign to the machine.
var paceFlags = regexp.MustCompile(`--(parallel|budget) [0-9][0-9a-z.]*`)

// afresh returns the step that runs a campaign again without its results.
func (c *Campaign) afresh() string { return c.moveAway() + c.Command }

func (c *Campaign) moveAway() string { return "move " + format.QuotedPath(c.Dir) + " away, then run: " }

// moreSeeds returns the step that adds runs to the last of some campaigns.
func moreSeeds(of []part, runs int64) string {
	c := of[len(of)-1].in
	switch {
	case !c.canGrow() || runs <= 0:
		return moreSeedsStep
	case c.Planned()-c.Runs.Done >= runs:
		return moreSeedsStep + ": " + c.Command
	}
	return moreSeedsStep + ": " + c.WithSeeds(c.Seeds+uint64(runs))
}

func (c *Campaign) canGrow() bool {
	return c.Shard == nil && c.unfinished == "" && !c.origin.otherBuild && result.SeedsFlag.MatchString(c.Command)
}

// agreeOnRerun gives the same step to all open checks that ask to run a campaign again. It has the most seeds
// that any asks for, and starts afresh if any needs that.
func (g *evaluator) agreeOnRerun(c *Campaign) {
	if !c.canGrow() {
		return
	}
	before, after, _ := strings.Cut(c.Command, result.SeedsFlag.FindString(c.Command))
	lead := "(" + regexp.QuoteMeta(c.moveAway()) + "|" + moreSeedsStep + ": )?"
	rerun := regexp.MustCompile(lead + regexp.QuoteMeta(before) + result.SeedsFlag.String() + regexp.QuoteMeta(after) + "($|;)")
	seeds, isAfresh := c.Seeds, false
	for _, r := range g.results {
		if asked := rerun.FindStringSubmatch(r.Next); asked != nil && r.Status != reports.Passed {
			number, _ := strconv.ParseUint(asked[2], 10, 64) // the gate has written it
			seeds, isAfresh = max(seeds, number), isAfresh || asked[1] == c.moveAway()
		}
	}
	for i, r := range g.results {
		asked := rerun.FindStringSubmatch(r.Next)
		switch {
		case asked == nil:
		case isAfresh:
			g.results[i].Next = c.moveAway() + c.WithSeeds(seeds)
		default:
			g.results[i].Next = strings.Replace(r.Next, asked[0], asked[1]+c.WithSeeds(seeds)+asked[3], 1)
		}
	}
}
