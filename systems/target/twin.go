//det:ring0

package target

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// This file makes the workload's topic a twin of one kind of the owner's topics.

// namedTopics is the most names that a TopicKind lists.
const namedTopics = 5

// TopicKind describes topics, queues or streams of the brokers' owner that have the same properties.
type TopicKind struct {
	Topics     []string   `json:"topics,omitempty"`     // the first few of their names; empty for what a new one would get
	More       int        `json:"more,omitempty"`       // number of further ones
	Properties Properties `json:"properties,omitempty"` // the properties that decide durability or order
	Uncopied   Properties `json:"uncopied,omitempty"`   // what the twin does not get, such as the limits that drop messages on purpose
	Why        string     `json:"why,omitempty"`        // why no seed of the scenario tests this kind
}

// Twin records what the workload's topic takes from the owner's.
type Twin struct {
	TopicKind
	Untested []TopicKind `json:"untested,omitempty"` // the owner's other kinds
	Unseen   string      `json:"unseen,omitempty"`   // what Pestle could not see of the owner's topics, and why
}

// Observed is what running brokers say about their owner's topics.
type Observed struct {
	Topics  []TopicKind // one for each topic that is neither internal nor bound to a connection
	New     []TopicKind // what a new topic would be like, if that is more than Default or depends on its name
	Default Properties  // what a topic has unless it says otherwise
	Unseen  string      // a clause that says what could not be read, or ""
}

// ChooseTwin returns the twin of a seed. Consecutive seeds take the owner's kinds in turn, and seed 1
// takes the most dangerous. fixed holds the properties that the scenario sets.
func (t Target) ChooseTwin(seen Observed, fixed Properties, seed uint64) Twin {
	kinds := t.kindsOf(seen)
	excludeContradicted(kinds, fixed)
	var testable []int
	for i, k := range kinds {
		if k.Why == "" {
			testable = append(testable, i)
		}
	}
	twin := Twin{Untested: kinds, Unseen: seen.Unseen}
	if t.Config != nil {
		twin.Unseen = cmp.Or(twin.Unseen, t.Config.Unseen)
	}
	switch {
	case len(testable) > 0:
		count := uint64(len(testable))
		chosen := testable[(seed%count+count-1)%count]
		twin.TopicKind = kinds[chosen]
		twin.Untested = slices.Concat(kinds[:chosen], kinds[chosen+1:])
	case len(kinds) > 0 || slices.ContainsFunc(seen.Default, func(p Property) bool { return t.Matters(p.Name) }):
		twin.Properties = seen.Default
	default:
		twin.Properties = seen.Default
		twin.Unseen = cmp.Or(twin.Unseen, "the brokers have none, and no setting for new ones")
	}
	return twin
}

// kindsOf groups the topics by their properties, the most dangerous kind first.
func (t Target) kindsOf(seen Observed) (kinds []TopicKind) {
	topics := slices.Clone(seen.Topics)
	if len(topics) == 0 {
		topics = slices.Clone(seen.New)
	}
	slices.SortStableFunc(topics, func(a, b TopicKind) int { return slices.Compare(a.Topics, b.Topics) })
	index := map[string]int{}
	for _, topic := range topics {
		if topic.Why == "" {
			topic.Properties = topic.Properties.Over(seen.Default)
		}
		i, known := index[topic.signature()]
		if known {
			kinds[i].add(topic)
			continue
		}
		index[topic.signature()] = len(kinds)
		kinds = append(kinds, topic)
	}
	slices.SortStableFunc(kinds, func(a, b TopicKind) int {
		return cmp.Or(t.weigh(b.Properties)-t.weigh(a.Properties), strings.Compare(a.signature(), b.signature()))
	})
	return kinds
}

// weigh returns a number that is the higher, the more easily the properties lose messages.
func (t Target) weigh(list Properties) (weight int) {
	for _, d := range t.Dangers(list) {
		weight += 1 << (2 * (Blackout - d.After))
	}
	return weight
}

func (k TopicKind) signature() string {
	var words []string
	for _, p := range k.Properties {
		words = append(words, p.Name+"="+p.Value)
	}
	slices.Sort(words)
	return k.Why + "\n" + strings.Join(words, "\n")
}

// add counts a further topic, and keeps its limits if its name is listed.
func (k *TopicKind) add(topic TopicKind) {
	if len(k.Topics) >= namedTopics {
		k.More += len(topic.Topics)
		return
	}
	k.Topics = slices.Concat(k.Topics, topic.Topics)
	for _, p := range topic.Uncopied {
		if !slices.Contains(k.Uncopied, p) {
			k.Uncopied = append(slices.Clip(k.Uncopied), p)
		}
	}
}

// excludeContradicted rules out the kinds that differ from the scenario's properties, unless all do.
func excludeContradicted(kinds []TopicKind, fixed Properties) {
	contradiction := func(k TopicKind) int {
		return slices.IndexFunc(fixed, func(p Property) bool {
			own, has := k.Properties.Find(p.Name)
			return has && own.Value != p.Value
		})
	}
	if !slices.ContainsFunc(kinds, func(k TopicKind) bool { return k.Why == "" && contradiction(k) < 0 }) {
		return
	}
	for i, k := range kinds {
		if at := contradiction(k); at >= 0 && k.Why == "" {
			kinds[i].Why = "the scenario sets " + fixed[at].Source
		}
	}
}

// FitTwin returns the twin with only such values of settings as a plan can run with. refusal returns why
// the plan cannot run on a target, or "". A refused value gives way to the nearest one that works, and is
// listed as not copied.
func (t Target) FitTwin(twin Twin, refusal func(Target) string) Twin {
	k, _ := Find(t.Kind) // an unknown kind has no settings
	twin.Properties = slices.Clone(twin.Properties)
	for i, p := range twin.Properties {
		at := slices.IndexFunc(k.Settings, func(s Setting) bool { return s.property == p.Name && t.isOpen(s) })
		if at < 0 {
			continue
		}
		s := k.Settings[at]
		value := s.nearest(p.Value, func(value string) bool { return refusal(t.with(s.Name, value)) == "" })
		if value != p.Value {
			twin.Properties[i] = Chosen(p.Name, value)
			twin.Uncopied = append(slices.Clip(twin.Uncopied), p)
		}
	}
	return twin
}

// nearest returns a value if it works. Otherwise it returns the closest earlier choice that does, since
// those rule out less, or the closest number.
func (s Setting) nearest(value string, works func(string) bool) string {
	if len(s.Choices) == 0 {
		n, _ := strconv.ParseInt(value, 10, 64) // what is no number gets the least
		return strconv.FormatInt(min(max(n, s.Least), s.Most), 10)
	}
	for i := slices.Index(s.Choices, value); i > 0; i-- {
		if works(s.Choices[i]) {
			return s.Choices[i]
		}
	}
	return s.byDefault()
}

func (t Target) with(setting, value string) Target {
	all := map[string]string{}
	maps.Copy(all, t.Settings)
	all[setting] = value
	t.Settings = all
	return t
}

// Replicas returns the number of replicas with which the workload's topic starts.
func (t Target) Replicas() int {
	k, _ := Find(t.Kind) // an unknown kind has no twin
	if _, fixed := t.Settings["replicas"]; fixed || t.Twin == nil {
		return t.Copies()
	}
	count, err := strconv.Atoi(t.Twin.Properties.Value(k.replicas))
	if err != nil {
		return t.Copies()
	}
	return count
}
