package scenarios

import (
	"slices"
	"strings"
	"testing"
)

func planWithTopics(settings ...string) (Plan, error) {
	s, err := Load("targets/nats", settings)
	if err != nil {
		return Plan{}, err
	}
	return Expand(s, 1)
}

func TestEveryTopicMeetsEveryCondition(t *testing.T) {
	p, err := planWithTopics("workload.topics=100", "workload.topics_with=retention=interest|workqueue, replicas!=1 or operation=scale, operation!=trim")
	if err != nil {
		t.Fatal(err)
	}
	var seen []string
	for _, topic := range p.Workload.Topics {
		has := func(trait string) bool { return slices.Contains(topic.Traits(), trait) }
		if has("retention=limits") || has("replicas=1") && !has("operation=scale") || has("operation=trim") {
			t.Errorf("%s has %v", topic.Name, topic.Traits())
		}
		seen = append(seen, topic.Traits()...)
	}
	for _, trait := range []string{"retention=interest", "retention=workqueue", "replicas=1", "operation=change-filter"} {
		if !slices.Contains(seen, trait) {
			t.Errorf("no topic has %s", trait)
		}
	}
}

func TestWrongConditionsOfTopics(t *testing.T) {
	for condition, want := range map[string]string{
		"retension=limits":                   `did you mean "retention"`,
		"operation=reset-offsets":            "allowed: recreate-topic,",
		"scale":                              "write NAME=VALUE",
		"replicas=1, replicas=3":             "leaves no topic to draw",
		"retention=limits or":                "allowed: limits, interest, workqueue",
		"retention=limits and operation=foo": "allowed: limits, interest, workqueue",
	} {
		if _, err := planWithTopics("workload.topics_with=" + condition); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", condition, err, want)
		}
	}
}

func TestATopicDoesNotDependOnTheNumberOfTopics(t *testing.T) {
	few, err := planWithTopics("workload.topics=3")
	if err != nil {
		t.Fatal(err)
	}
	many, err := planWithTopics("workload.topics=9")
	if err != nil {
		t.Fatal(err)
	}
	if narrowed := many.WithOnlyTopics("side-01", "side-02", "side-03"); narrowed.Hash() != few.Hash() {
		t.Errorf("the first three topics are %+v, want %+v", narrowed.Workload.Topics, few.Workload.Topics)
	}
	if none := many.WithOnlyTopics(); slices.Contains(none.Properties, eachTopicProperty) {
		t.Error("a plan without topics still requires their property")
	}
}

func TestAnEditedTopicIsRefused(t *testing.T) {
	for name, edit := range map[string]func(*SideTopic){
		"name":      func(t *SideTopic) { t.Name = "side-02" },
		"setting":   func(t *SideTopic) { t.Settings = map[string]string{"replicas": "9"} },
		"operation": func(t *SideTopic) { t.Operations = []string{"delete-topic"} },
	} {
		p, err := planWithTopics()
		if err != nil {
			t.Fatal(err)
		}
		edit(&p.Workload.Topics[0])
		if p.Validate() == nil {
			t.Errorf("a plan with a wrong %s is valid", name)
		}
	}
}

func FuzzTopicConditions(f *testing.F) {
	for _, text := range []string{"retention=interest", "replicas!=1 or operation=scale|trim", "=", "!=|", " or "} {
		f.Add(text)
	}
	menu := Target{Kind: "nats", Nodes: 3}.TopicMenu()
	f.Fuzz(func(t *testing.T, text string) {
		alternatives, problem := parseTopicCondition(text, menu)
		if (problem == "") == (len(alternatives) == 0) {
			t.Errorf("%q gives %v and the problem %q", text, alternatives, problem)
		}
	})
}
