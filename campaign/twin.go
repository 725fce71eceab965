package campaign

import (
	"context"
	"slices"

	"pestle/checker"
	"pestle/compose"
	"pestle/internal/gap"
	"pestle/internal/ownerfile"
	"pestle/run/driver"
	"pestle/scenarios"
	"pestle/systems/target"
)

// This file handles what a run learns about the setup of its brokers' owner.

// Judged returns the options that connect a harness with a checker, which starts again when the plan gets
// its twin.
func Judged(check *checker.Checker, world string) driver.Options {
	o := driver.Checked(check)
	o.Restart = func(plan scenarios.Plan) { check.Restart(Config(plan, world)) }
	return o
}

// withTwin returns the plan with the twin that its run has chosen. setup may be nil.
func withTwin(plan scenarios.Plan, setup *target.Setup) scenarios.Plan {
	if setup != nil {
		plan.Target.Twin = setup.Twin
	}
	return plan
}

// adoptTwin gives the twin that a harness in another process has chosen to the stored plan, and to a checker
// that has seen no event yet.
func adoptTwin(plan scenarios.Plan, o Options, setup *target.Setup, check *checker.Checker) error {
	if setup == nil || setup.Twin == nil {
		return nil
	}
	check.Restart(Config(withTwin(plan, setup), o.World))
	return driver.RecordTwin(o.Dir, setup.Twin)
}

// twinGaps returns the gap of a plan whose twin may be unlike the owner's topics.
func twinGaps(plan scenarios.Plan) []gap.Gap {
	why := plan.Target.WhyTopicsUnknown()
	if why == "" {
		return nil
	}
	return []gap.Gap{gap.New(gap.Unseen, gap.TopicsUnseen, "your own topics were not seen: "+why).WithSwitch(plan.Target.WaysToKnowTopics())}
}

// locateDangers names the owner's file for each setting that can lose messages or stall clients. Only a live run calls it,
// because the files may change afterwards.
func locateDangers(plan scenarios.Plan, setup *target.Setup) {
	if setup == nil || !plan.Target.ConfiguredByOwner() {
		return
	}
	dangers := slices.Concat(plan.Target.DangersIn(setup), plan.Target.StallsIn(setup))
	if len(dangers) == 0 {
		return
	}
	files := ownersFiles(plan)
	for _, d := range dangers {
		if d.IsOwners() {
			d.File = ownerfile.Locate(files, d.OwnersKey(), d.Value, d.Source)
		}
	}
}

// ownersFiles returns the files that configure a plan's brokers, the main one first.
func ownersFiles(plan scenarios.Plan) []ownerfile.File {
	if c := plan.Target.Config; c != nil {
		included := map[string]ownerfile.File{}
		for name, path := range c.Included {
			included[name] = ownerfile.File{Name: path, Text: c.Files[name]}
		}
		return ownerfile.ByPrecedence(ownerfile.File{Name: c.Name(), Text: c.Files[c.Name()]}, included)
	}
	if plan.Compose == nil {
		return nil
	}
	files, _ := compose.BrokerFiles(context.Background(), plan) // the hint stands without a file
	return files
}
