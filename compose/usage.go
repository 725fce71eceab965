package compose

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/filters"
)

// UsageMeter measures the containers of this process's runs, which are not its descendants. The zero
// value is ready to use.
type UsageMeter struct {
	engine   *Engine
	counters map[string]time.Duration // the CPU time of each container at its last reading
	total    time.Duration
}

// Read returns the CPU time that the containers have used so far, and the bytes of memory that they
// use now. It misses what a container has used between its last reading and its exit.
func (m *UsageMeter) Read(ctx context.Context) (cpu time.Duration, memory int64, err error) {
	list, err := m.ownContainers(ctx)
	if err != nil {
		return 0, 0, fmt.Errorf("list the run's containers: %w", err)
	}
	// An engine may answer only once a second, so all containers are asked at once.
	stats, errs := make([]container.StatsResponse, len(list)), make([]error, len(list))
	var requests sync.WaitGroup
	for i, c := range list {
		requests.Go(func() { stats[i], errs[i] = m.engine.usage(ctx, c.ID) })
	}
	requests.Wait()
	if err := errors.Join(errs...); err != nil {
		return 0, 0, err
	}
	for i, c := range list {
		m.count(c.ID, time.Duration(stats[i].CPUStats.CPUUsage.TotalUsage))
		memory += int64(stats[i].MemoryStats.Usage)
	}
	return m.total, memory, nil
}

func (m *UsageMeter) ownContainers(ctx context.Context) ([]container.Summary, error) {
	owner, err := self()
	if err == nil && m.engine == nil {
		m.engine, err = Connect(ctx)
	}
	if err != nil {
		return nil, err
	}
	own := filters.NewArgs()
	for _, label := range []string{labelOwner, labelMachine} {
		own.Add("label", label+"="+owner.labels("")[label])
	}
	return m.engine.api.ContainerList(ctx, container.ListOptions{Filters: own})
}

// count adds a reading of a container's CPU time, which begins at 0 again after a restart.
func (m *UsageMeter) count(id string, counter time.Duration) {
	if m.counters == nil {
		m.counters = map[string]time.Duration{}
	}
	before := m.counters[id]
	if counter < before {
		before = 0
	}
	m.total += counter - before
	m.counters[id] = counter
}

// Close disconnects from the engine.
func (m *UsageMeter) Close() error {
	if m.engine == nil {
		return nil
	}
	return m.engine.Close()
}
