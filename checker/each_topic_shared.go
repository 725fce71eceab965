package checker

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// This file says which settings and operations the side topics of a finding share. The other
// topics met the same faults, so they serve as its controls.

// topicGroup is a set of side topics that failed with one cause.
type topicGroup struct {
	failed []*judgedTopic
	traits []string // Settings and kinds of operation that all failed topics have.
	passed int      // Number of topics that have those traits and did not fail in this way.
}

// strength is higher for a group that is large and has few exceptions.
func (g topicGroup) strength() int {
	n := len(g.failed)
	return 1000 * n * n * n / (n + g.passed)
}

// describeShared adds the description of its group to each violation.
func (p *eachTopic) describeShared(found *findings) {
	found.unlisted = slices.Clone(found.unlisted)
	failed := map[string][]*judgedTopic{}
	for _, v := range slices.Concat(found.list, found.unlisted) {
		failed[v.Code] = append(failed[v.Code], p.byName[v.Topic])
	}
	groups := map[string][]topicGroup{}
	for _, list := range [][]Violation{found.list, found.unlisted} {
		for i := range list {
			v := &list[i]
			if groups[v.Code] == nil {
				groups[v.Code] = p.groupsOf(failed[v.Code])
			}
			hasTopic := func(g topicGroup) bool { return slices.Contains(g.failed, p.byName[v.Topic]) }
			groups[v.Code][slices.IndexFunc(groups[v.Code], hasTopic)].describe(v)
		}
	}
}

// groupsOf divides the topics that failed with one cause. Two bugs may have the same cause, so
// each group has only topics that are alike.
func (p *eachTopic) groupsOf(failed []*judgedTopic) (groups []topicGroup) {
	passed := slices.DeleteFunc(slices.Clone(p.topics), func(t *judgedTopic) bool { return slices.Contains(failed, t) })
	for left := slices.Clone(failed); len(left) > 0; {
		best := groupWith(left[0].traits, left, passed)
		var candidates [][]string
		for _, trait := range left[0].traits {
			candidates = append(candidates, []string{trait})
		}
		for _, other := range left[1:] {
			candidates = append(candidates, sharedTraits(left[0], other))
		}
		for _, traits := range candidates {
			g := groupWith(traits, left, passed)
			if g.strength() > best.strength() {
				best = g
			}
		}
		groups = append(groups, best)
		left = slices.DeleteFunc(left, func(t *judgedTopic) bool { return slices.Contains(best.failed, t) })
	}
	return groups
}

// groupWith returns the group of the failed topics that have all the traits.
func groupWith(traits []string, failed, passed []*judgedTopic) topicGroup {
	g := topicGroup{failed: topicsWith(traits, failed)}
	g.traits = sharedTraits(g.failed...)
	g.passed = len(topicsWith(g.traits, passed))
	return g
}

func topicsWith(traits []string, topics []*judgedTopic) []*judgedTopic {
	return slices.DeleteFunc(slices.Clone(topics), func(t *judgedTopic) bool {
		return slices.ContainsFunc(traits, func(trait string) bool { return !slices.Contains(t.traits, trait) })
	})
}

func sharedTraits(topics ...*judgedTopic) []string {
	return slices.DeleteFunc(slices.Clone(topics[0].traits), func(trait string) bool {
		return slices.ContainsFunc(topics, func(t *judgedTopic) bool { return !slices.Contains(t.traits, trait) })
	})
}

// topicHarms holds what one side topic does, and what several do, for each cause.
func topicHarms() map[string][2]string {
	return map[string][2]string{
		causeTopicLoses:      {"loses acknowledged messages", "lose acknowledged messages"},
		causeTopicDiverged:   {"lacks acknowledged messages on a replica", "lack acknowledged messages on a replica"},
		causeTopicWithholds:  {"does not deliver acknowledged messages", "do not deliver acknowledged messages"},
		causeTopicForgets:    {"delivers a finished message again", "deliver finished messages again"},
		causeTopicRevives:    {"has a removed message", "have removed messages"},
		causeTopicInvents:    {"has a message that was not sent to it", "have messages that were not sent to them"},
		causeTopicRenumbers:  {"reuses or changes a position", "reuse or change positions"},
		causeTopicStuck:      {"does not work after the faults", "do not work after the faults"},
		causeTopicLagsBehind: {"has a replica that does not catch up", "have replicas that do not catch up"},
	}
}

func (g topicGroup) describe(v *Violation) {
	v.Shared = strings.Join(g.traits, " ")
	with := cmp.Or(strings.Join(g.traits, ", "), "no setting or operation in common")
	harm := topicHarms()[v.Code][min(len(g.failed)-1, 1)]
	v.Headline = fmt.Sprintf("%s %s (%s)", count(len(g.failed), "side topic", "side topics"), harm, with)
	var names []string
	for _, t := range g.failed {
		names = append(names, t.name)
	}
	v.Detail += fmt.Sprintf("; %d of %s with %s failed so: %s",
		len(g.failed), count(len(g.failed)+g.passed, "topic", "topics"), with, strings.Join(names, ", "))
}
