package testfile

import (
	"slices"
	"strings"

	"pestle/internal/form"
	"pestle/scenarios"
	"pestle/systems/target"
)

const second = int64(1e9)

func workloadOf(w scenarios.Workload) *node {
	topic, _, _ := strings.Cut(w.Topic, "-pestle-") // a run on an existing cluster adds a suffix
	first := w.Producers[0]
	rate := func(p scenarios.Producer) int64 { return second / p.Interval }
	pending := func(p scenarios.Producer) int64 { return int64(p.Pending) }
	var tries, deferral, consume *node
	if !w.RetriesUntilRecovered() {
		tries = number("tries", int64(w.Tries))
	}
	if first.DeferPermille > 0 {
		deferral = mapping("defer", span("share", form.Percents, first.DeferPermille), span("by", form.Durations, first.DeferMin, first.DeferMax))
	}
	if w.ConsumeAfterChaos {
		consume = literal("consume", "after-chaos")
	}
	return mapping("workload",
		text("topic", topic), text("delivery", deliveryOf(w)), consume, text("discovery", w.Discovery), clientOf(w),
		mapping("producers", number("count", int64(len(w.Producers))), spanOf("rate", form.Rates, w.Producers, rate), spanOf("pending", form.Numbers, w.Producers, pending)),
		keysOf(w), span("payload", form.Sizes, int64(first.MinSize), int64(first.MaxSize)),
		mapping("send", duration("timeout", w.Timeout), tries, duration("backoff", w.Backoff)),
		deferral, channelsOf(w.Consumers), duration("msg_timeout", w.MsgTimeout), valuesOf(w.Values),
		number("topics", int64(len(w.Topics))), text("topics_with", sharedTraits(w.Topics)),
	).onLines()
}

func keysOf(w scenarios.Workload) *node {
	if !w.NeedsKeys() {
		return nil
	}
	return number("keys", int64(w.Keys))
}

// withoutRefusedKeys removes the keys below a path that the target has no use for. A plan has a value for each
// of them, but a scenario must not name them.
func withoutRefusedKeys(n *node, path string, p scenarios.Plan) *node {
	var kept []*node
	for _, item := range n.items {
		itemPath := path + "." + item.key
		if n.isList {
			itemPath = path + "[]"
		}
		if _, refused := p.Target.Refuses(p.Workload.Client, target.Needs(itemPath)...); !refused {
			kept = append(kept, withoutRefusedKeys(item, itemPath, p))
		}
	}
	n.items = kept
	return n
}

// span returns the range of some numbers.
func span(key string, shape form.Shape, values ...int64) *node {
	return literal(key, form.FormatSpan(form.Span{Lo: slices.Min(values), Hi: slices.Max(values)}, shape.Format()))
}

func spanOf[T any](key string, shape form.Shape, items []T, of func(T) int64) *node {
	var values []int64
	for _, item := range items {
		values = append(values, of(item))
	}
	return span(key, shape, values...)
}

func deliveryOf(w scenarios.Workload) string {
	switch {
	case w.AtMostOnce:
		return "at-most-once"
	case w.Idempotent:
		return "idempotent"
	}
	return "at-least-once"
}

func clientOf(w scenarios.Workload) *node {
	p := w.Program
	if p == nil {
		return text("client", w.Client)
	}
	return mapping("client", words("command", absolutes(p.Dir, p.Command)), texts("env", p.Env), texts("settings", p.Settings), duration("start_within", p.StartWithin))
}

func channelsOf(consumers []scenarios.Consumer) *node {
	var names []string
	byChannel := map[string][]scenarios.Consumer{}
	for _, c := range consumers {
		if byChannel[c.Channel] == nil {
			names = append(names, c.Channel)
		}
		byChannel[c.Channel] = append(byChannel[c.Channel], c)
	}
	var channels []*node
	for _, name := range names {
		own := byChannel[name]
		channels = append(channels, mapping("",
			text("name", name), number("consumers", int64(len(own))),
			spanOf("in_flight", form.Numbers, own, func(c scenarios.Consumer) int64 { return int64(c.InFlight) }),
			spanOf("work", form.Durations, own, workOf),
			spanOf("requeue", form.Percents, own, func(c scenarios.Consumer) int64 { return c.RequeuePermille }),
			spanOf("requeue_delay", form.Durations, own, func(c scenarios.Consumer) int64 { return c.RequeueDelay }),
			spanOf("forget", form.Percents, own, func(c scenarios.Consumer) int64 { return c.ForgetPermille }),
		))
	}
	return list("channels", channels...).onLines()
}

// workOf returns the key work of a consumer. Only a feature makes it work on a share of the messages.
func workOf(c scenarios.Consumer) int64 {
	if c.WorkPermille < 1000 {
		return 0
	}
	return c.WorkMax
}

func valuesOf(v scenarios.Values) *node {
	if v.Keys == 0 {
		return nil
	}
	return mapping("values", number("keys", int64(v.Keys)), span("rate", form.Rates, second/v.Interval), span("deletes", form.Percents, v.DeletePermille))
}

// sharedTraits returns the conditions that all side topics meet.
func sharedTraits(topics []scenarios.SideTopic) string {
	if len(topics) == 0 {
		return ""
	}
	shared := topics[0].Traits()
	for _, topic := range topics[1:] {
		shared = slices.DeleteFunc(shared, func(trait string) bool { return !slices.Contains(topic.Traits(), trait) })
	}
	return strings.Join(shared, ", ")
}
