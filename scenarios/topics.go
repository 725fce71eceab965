//det:ring0

package scenarios

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"pestle/internal/form"
	"pestle/internal/sidetopic"
)

// This file handles the key workload.topics, and draws the settings and operations of its topics.

// SideTopic is one of the topics of workload.topics.
type SideTopic struct {
	Name       string            `json:"name"`       // Name of the topic.
	Seed       uint64            `json:"seed"`       // Seed of the times and arguments of its steps.
	Settings   map[string]string `json:"settings"`   // Its settings, whose names depend on the system.
	Operations []string          `json:"operations"` // The kinds of operation that it gets.
}

const (
	topicsKey, topicsWithKey = "workload.topics", "workload.topics_with"

	maxTopics         = 200
	maxTopicsWithText = 2000 // bytes
)

func topicKeys() []form.Key {
	return []form.Key{
		{Path: topicsKey, Shape: form.Number, Lo: 0, Hi: maxTopics, About: "The number of side topics that share the faults, for NATS and Kafka. Each draws its own settings and up to two kinds of operation. The property each-topic checks each one by itself."},
		{Path: topicsWithKey, Shape: form.Text, Hi: maxTopicsWithText, About: "Conditions that every side topic meets, separated by commas. A condition is SETTING=VALUE or operation=NAME. It may have != in place of =, several values between vertical bars, and alternatives joined by \"or\". An example is \"retention=interest, replicas!=1 or operation=scale\". The conditions add up over the entries of avoidable."},
	}
}

// Traits returns the topic's settings and operations, as words of the form SETTING=VALUE and
// operation=NAME.
func (t SideTopic) Traits() (words []string) {
	for _, name := range slices.Sorted(maps.Keys(t.Settings)) {
		words = append(words, name+"="+t.Settings[name])
	}
	for _, operation := range t.Operations {
		words = append(words, sidetopic.OperationWord+"="+operation)
	}
	return words
}

// WithOnlyTopics returns the plan with only those of its side topics that have one of the names.
func (p Plan) WithOnlyTopics(names ...string) Plan {
	isOther := func(t SideTopic) bool { return !slices.Contains(names, t.Name) }
	p.Workload.Topics = slices.DeleteFunc(slices.Clone(p.Workload.Topics), isOther)
	if len(p.Workload.Topics) == 0 {
		p.Workload.Topics = nil
		p.Properties = without(p.Properties, eachTopicProperty)
	}
	return p
}

// eachTopicProperty is the property that needs side topics.
const eachTopicProperty = "each-topic"

// addTopics draws the plan's side topics. A plan that has some requires their property.
func (s Scenario) addTopics(p *Plan) error {
	count := s.topicCount()
	if count == 0 {
		return nil
	}
	candidates, err := s.topicCandidates()
	if err != nil {
		return err
	}
	for number := 1; len(p.Workload.Topics) < count; number++ {
		name := sidetopic.Name(number)
		if name == p.Workload.Topic {
			continue
		}
		r := stream(p.Seed, []string{"topics"}, name)
		t := candidates[r.Below(int64(len(candidates)))]
		t.Name, t.Seed = name, r.Uint64()
		p.Workload.Topics = append(p.Workload.Topics, t)
	}
	if len(p.Properties) > 0 && !slices.Contains(p.Properties, eachTopicProperty) {
		p.Properties = append(slices.Clip(p.Properties), eachTopicProperty)
	}
	return nil
}

func (s Scenario) topicCount() int {
	if !s.hasKey(topicsKey) {
		return 0
	}
	return int(s.file.Number(topicsKey))
}

// topicCandidates returns each combination of settings and operations that meets the conditions.
func (s Scenario) topicCandidates() ([]SideTopic, error) {
	menu := s.Target.TopicMenu()
	candidates := combinationsOf(menu)
	for _, text := range append(strings.Split(s.file.Text(topicsWithKey), ","), s.avoided.topics...) {
		text = strings.TrimSpace(text)
		if text == "" {
			continue
		}
		alternatives, problem := parseTopicCondition(text, Target{Kind: s.Target.Kind, Nodes: fullCluster}.TopicMenu())
		if problem != "" {
			return nil, s.contradiction(topicsWithKey, "has the condition %.80q, which %s", text, problem)
		}
		candidates = slices.DeleteFunc(candidates, func(t SideTopic) bool { return !slices.ContainsFunc(alternatives, t.meets) })
		if len(candidates) == 0 {
			return nil, s.contradiction(topicsWithKey, "leaves no topic to draw for %s once it has the condition %.80q; remove a condition", counted(int64(s.Target.Size()), "broker"), text)
		}
	}
	if len(candidates) == 0 {
		return nil, s.contradiction(topicsKey, "cannot be used with %s; remove it", s.Target.Kind)
	}
	return candidates, nil
}

// fullCluster is the number of brokers with which a topic can draw everything.
const fullCluster = 3

// combinationsOf returns a topic for each choice of the settings and of one or two operations.
func combinationsOf(menu sidetopic.Menu) (topics []SideTopic) {
	choices := []map[string]string{{}}
	for _, setting := range menu.Settings {
		var longer []map[string]string
		for _, settings := range choices {
			for _, value := range setting.Values {
				next := maps.Clone(settings)
				next[setting.Name] = value
				longer = append(longer, next)
			}
		}
		choices = longer
	}
	for _, settings := range choices {
		for i, first := range menu.Operations {
			for _, second := range menu.Operations[i:] {
				topics = append(topics, SideTopic{Settings: settings, Operations: slices.Compact([]string{first, second})})
			}
		}
	}
	return topics
}

// parseTopicCondition returns the alternatives of a condition, or a clause that says what is wrong.
func parseTopicCondition(text string, menu sidetopic.Menu) (alternatives []condition, problem string) {
	names := []string{sidetopic.OperationWord}
	allowed := map[string][]string{sidetopic.OperationWord: menu.Operations}
	for _, setting := range menu.Settings {
		names = append(names, setting.Name)
		allowed[setting.Name] = setting.Values
	}
	for part := range strings.SplitSeq(text, " or ") {
		c := parseCondition(strings.TrimSpace(part))
		choices := slices.Compact(slices.Clone(allowed[c.setting]))
		if len(choices) == 0 {
			return nil, fmt.Sprintf("names %.40q%s write NAME=VALUE with one of: %s", c.setting, form.OrSemicolon(form.DidYouMean(c.setting, names)), strings.Join(names, ", "))
		}
		if wrong := without(c.values, choices...); len(wrong) > 0 {
			return nil, fmt.Sprintf("gives %s the value %.40q%s allowed: %s", c.setting, wrong[0], form.OrSemicolon(form.DidYouMean(wrong[0], choices)), strings.Join(choices, ", "))
		}
		alternatives = append(alternatives, c)
	}
	return alternatives, ""
}

// meets reports whether the topic meets one alternative of a condition.
func (t SideTopic) meets(c condition) bool {
	own := []string{t.Settings[c.setting]}
	if c.setting == sidetopic.OperationWord {
		own = t.Operations
	}
	isListed := func(value string) bool { return slices.Contains(c.values, value) }
	return slices.ContainsFunc(own, isListed) != c.negated
}

// validateTopics checks the side topics of a plan, which a user may have edited.
func (p Plan) validateTopics() error {
	if len(p.Workload.Topics) > maxTopics {
		return fmt.Errorf("topics has %d entries; at most %d are allowed", len(p.Workload.Topics), maxTopics)
	}
	menu := p.Target.TopicMenu()
	taken := []string{p.Workload.Topic}
	for _, t := range p.Workload.Topics {
		if !sidetopic.IsName(t.Name) || slices.Contains(taken, t.Name) {
			return fmt.Errorf("topics has the name %.40q; it must be like side-01, and differ from the other topics' names", t.Name)
		}
		taken = append(taken, t.Name)
		isWrong := func(s sidetopic.Setting) bool { return !slices.Contains(s.Values, t.Settings[s.Name]) }
		hasOwnSettings := len(t.Settings) == len(menu.Settings) && !slices.ContainsFunc(menu.Settings, isWrong)
		if !hasOwnSettings || len(without(t.Operations, menu.Operations...)) > 0 {
			return fmt.Errorf("the side topic %s has %.200q, which is not a choice of settings and operations for this target", t.Name, strings.Join(t.Traits(), " "))
		}
	}
	return nil
}

// describeTopics adds the side topics to a plan's timetable.
func (w Workload) describeTopics(b *strings.Builder) {
	for _, t := range w.Topics {
		fmt.Fprintf(b, "          %s: %s\n", t.Name, strings.Join(t.Traits(), " "))
	}
}
