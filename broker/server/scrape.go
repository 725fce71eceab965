package server

import (
	"slices"
	"strings"

	dto "github.com/prometheus/client_model/go"
)

// family describes a metric.
type family struct {
	name, help string
	kind       dto.MetricType
	labels     []string
}

func gauge(name, help string, labels ...string) *family {
	return &family{"pestle_" + name, help, dto.MetricType_GAUGE, labels}
}

func counter(name, help string, labels ...string) *family {
	return &family{"pestle_" + name + "_total", help, dto.MetricType_COUNTER, labels}
}

// metrics collects the samples of one scrape.
type metrics = *scrape

// scrape builds Prometheus's data model directly. A prometheus.Registry would validate, hash
// and sort every sample, which takes most of a second for 10,000 topics.
type scrape struct {
	families map[*family]*dto.MetricFamily

	// The labels of the previous sample. The samples of one topic or channel share them.
	names, values []string
	pairs         []*dto.LabelPair
}

// put adds a sample. The caller must not add two with the same family and label values.
func (m *scrape) put(f *family, value float64, labels ...string) {
	out := m.families[f]
	if out == nil {
		out = &dto.MetricFamily{Name: &f.name, Help: &f.help, Type: &f.kind}
		m.families[f] = out
	}
	sample := &dto.Metric{Label: m.labelPairs(f.labels, labels)}
	if f.kind == dto.MetricType_COUNTER {
		sample.Counter = &dto.Counter{Value: &value}
	} else {
		sample.Gauge = &dto.Gauge{Value: &value}
	}
	out.Metric = append(out.Metric, sample)
}

// labelPairs returns the labels with the given names and values, sorted by name.
func (m *scrape) labelPairs(names, values []string) []*dto.LabelPair {
	if !slices.Equal(names, m.names) || !slices.Equal(values, m.values) {
		m.names, m.values, m.pairs = names, slices.Clone(values), make([]*dto.LabelPair, len(names))
		for i := range names {
			m.pairs[i] = &dto.LabelPair{Name: &m.names[i], Value: &m.values[i]}
		}
		slices.SortFunc(m.pairs, func(a, b *dto.LabelPair) int { return strings.Compare(*a.Name, *b.Name) })
	}
	return m.pairs
}

// gather calls collect, and returns its samples together with the given families, sorted by
// the name of the family.
func gather(others []*dto.MetricFamily, collect func(metrics)) []*dto.MetricFamily {
	m := &scrape{families: map[*family]*dto.MetricFamily{}}
	collect(m)
	for _, f := range m.families {
		others = append(others, f)
	}
	slices.SortFunc(others, func(a, b *dto.MetricFamily) int { return strings.Compare(a.GetName(), b.GetName()) })
	return others
}
