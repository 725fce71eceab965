package values

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"pestle/checker"
	"pestle/history"
	"pestle/scenarios"
	"pestle/systems"
)

// store has two replicas, and loses some of its responses.
type store struct {
	systems.ValueStore
	skips func(systems.ValueWrite) bool // selects the writes that the second replica does not apply

	mu       sync.Mutex
	position int64
	replicas [2]map[string]systems.StoredValue
}

func (*store) WritesConditionally() bool { return true }

func (s *store) WriteValue(_ context.Context, _ systems.Node, _ string, w systems.ValueWrite) (int64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if w.IfAt > 0 && w.IfAt != s.replicas[0][w.Key].Position {
		return 0, systems.ErrRefused
	}
	s.position++
	for i, replica := range s.replicas {
		if i == 0 || !s.skips(w) {
			replica[w.Key] = systems.StoredValue{Value: w.Value, Position: s.position}
		}
	}
	if s.position%7 == 0 {
		return 0, errors.New("timeout")
	}
	return s.position, nil
}

func (*store) StoreReplicas(_ context.Context, members []systems.Node, _ string) ([]systems.Node, error) {
	return members, nil
}

func (s *store) ReadValues(_ context.Context, n systems.Node, _ string) (map[string]systems.StoredValue, error) {
	return maps.Clone(s.replicas[n.Number-1]), nil
}

// check runs the workload against s, and returns the result of last-value.
func check(t *testing.T, s *store) checker.Property {
	var mu sync.Mutex
	c, lines := checker.New(checker.Config{}), uint64(0)
	w := Workload{
		Values: scenarios.Values{Keys: 10, Interval: 1e8, DeletePermille: 250}, System: s,
		Members: func() []systems.Node {
			return []systems.Node{{Name: "broker-1", Number: 1}, {Name: "broker-2", Number: 2}}
		},
		Note: func(e history.Event) {
			mu.Lock()
			defer mu.Unlock()
			lines++
			e.Seq, e.T, e.Src, e.Ev = lines, time.Now().UnixNano(), scenarios.Harness, history.Note
			if err := c.Observe(&e); err != nil {
				t.Error(err)
			}
		},
	}
	writing, stop := context.WithTimeout(t.Context(), 30*time.Second)
	defer stop()
	w.Write(writing)
	w.ReadBack(t.Context(), time.Minute)
	all := c.Verdict().Properties
	return all[slices.IndexFunc(all, func(p checker.Property) bool { return p.Slug == checker.LastValue })]
}

func TestWorkloadExposesABrokenReplica(t *testing.T) {
	for want, skips := range map[string]func(systems.ValueWrite) bool{
		"":                    func(systems.ValueWrite) bool { return false },
		"deleted-key-present": func(w systems.ValueWrite) bool { return w.Value == nil },
		"value-stale":         func(w systems.ValueWrite) bool { return w.IfAt > 0 },
		"store-stuck":         func(systems.ValueWrite) bool { return true },
	} {
		synctest.Test(t, func(t *testing.T) {
			p := check(t, &store{skips: skips, replicas: [2]map[string]systems.StoredValue{{}, {}}})
			found := slices.ContainsFunc(p.Violations, func(v checker.Violation) bool { return v.Code == want })
			if correct := p.Total == 0 && p.Count("replicas-read") == 2; want == "" && !correct || want != "" && !found {
				t.Errorf("want the cause %q, got %+v", want, p)
			}
		})
	}
}

func FuzzOnlyAnIntactValueHasItsLabel(f *testing.F) {
	const label = "key-1-1#2"
	f.Add(valueOf(label))
	f.Add(valueOf(label)[:40])
	f.Add([]byte(" "))
	f.Fuzz(func(t *testing.T, value []byte) {
		if got := labelOf(value); (got == label) != slices.Equal(value, valueOf(label)) || (got == "") != (len(value) == 0) {
			t.Errorf("%q has the label %q", value, got)
		}
	})
}
