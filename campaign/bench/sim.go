// Package bench measures the performance of Pestle's simulator and broker, for
// docs/results/performance.md and for users who want to size a machine. The results depend on the
// machine and its current load, so compare them only within one run.
package bench

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"time"

	"pestle/campaign"
	"pestle/checker"
	"pestle/scenarios"
	"pestle/sim"
)

// simScenario is the workload for the simulator benchmark: one minute of light load with
// occasional faults, checked like any other run.
const simScenario = `
name: bench-sim
about: A minute of 50 messages/s from two producers to two consumers, with faults.
worlds: [sim]
target: {kind: pestle}
workload:
  topic: orders
  delivery: at-least-once
  producers: {count: 2, rate: 25/s, pending: 4}
  payload: 100..1099
  send: {timeout: 400ms, tries: 4, backoff: 50ms}
  channels:
    - {name: shared, consumers: 2, in_flight: 10}
  msg_timeout: 5s
phases:
  warm_up: {acks: 10, within: 10s}
  chaos: 60s
  quiet: {every: 20s, for: 5s}
  recovery: 2s
  drain: 30s
faults:
  - {kind: kill, target: broker, times: 3, for: 100ms..500ms}
  - {kind: power-loss, target: broker, times: 2, for: 100ms..500ms}
  - {kind: kill, target: consumer, times: 2, for: 100ms..500ms}
properties: [no-data-corruption, no-phantom-messages, no-data-loss]
`

// SimCount is the amount of work that one worker process completed.
type SimCount struct {
	Seeds   int64         `json:"seeds"`
	Steps   uint64        `json:"steps"`  // steps of the broker's and the clients' state machines
	Events  uint64        `json:"events"` // trace events: state machine inputs and outputs, network and disk operations
	Virtual int64         `json:"virtual"`
	Took    time.Duration `json:"took"`
}

// CountSim simulates and checks consecutive seeds, starting at the given one, until the
// duration has passed. It returns an error if a seed fails, because timing a broken broker
// would be meaningless.
func CountSim(first uint64, while time.Duration) (SimCount, error) {
	scenario, err := scenarios.Parse("bench-sim.yaml", []byte(simScenario), nil)
	if err != nil {
		return SimCount{}, err
	}
	var n SimCount
	began := time.Now()
	for seed := first; n.Took < while; seed++ {
		plan, err := scenarios.Expand(scenario, seed)
		if err != nil {
			return n, err
		}
		result, check, err := campaign.Simulate(context.Background(), sim.Options{Plan: plan})
		if err != nil {
			return n, fmt.Errorf("bench-sim, seed %d: %w", seed, err)
		}
		if v := check.Verdict(); v.Status == checker.Fail {
			return n, fmt.Errorf("bench-sim, seed %d: %s", seed, v.Reason)
		}
		n.Seeds++
		n.Steps += result.Steps
		n.Events += result.Events
		n.Virtual += result.Elapsed
		n.Took = time.Since(began)
	}
	return n, nil
}

// Spread summarizes one measurement over several rounds.
type Spread struct {
	Min    float64 `json:"min"`
	Median float64 `json:"median"`
	Max    float64 `json:"max"`
}

// Sim is the result of `pestle bench sim`.
type Sim struct {
	Workers      int    `json:"workers"`
	Rounds       int    `json:"rounds"`
	StepsPerCore Spread `json:"steps_per_second"`             // state machine steps per second, per worker
	EventsPer    Spread `json:"events_per_second"`            // trace events per second, per worker
	SeedsPerHour Spread `json:"seeds_per_hour"`               // total over all workers
	Speed        Spread `json:"simulated_seconds_per_second"` // simulated seconds per real second, per worker
}

// RunSim runs the simulator benchmark. Each round starts the given number of worker
// processes, which run program with args and must print a SimCount as JSON.
func RunSim(ctx context.Context, program string, args []string, workers, rounds int) (Sim, error) {
	out := Sim{Workers: workers, Rounds: rounds}
	var steps, events, seeds, speed []float64
	for range rounds {
		counts, err := round(ctx, program, args, workers)
		if err != nil {
			return out, err
		}
		hourly := 0.0
		for _, c := range counts {
			s := c.Took.Seconds()
			steps = append(steps, float64(c.Steps)/s)
			events = append(events, float64(c.Events)/s)
			speed = append(speed, time.Duration(c.Virtual).Seconds()/s)
			hourly += float64(c.Seeds) / s * 3600
		}
		seeds = append(seeds, hourly)
	}
	out.StepsPerCore, out.EventsPer, out.SeedsPerHour, out.Speed = spread(steps), spread(events), spread(seeds), spread(speed)
	return out, nil
}

// round runs the workers concurrently, each limited to one CPU.
func round(ctx context.Context, program string, args []string, workers int) ([]SimCount, error) {
	type done struct {
		count SimCount
		err   error
	}
	results := make(chan done)
	for range workers {
		go func() {
			cmd := exec.CommandContext(ctx, program, args...)
			cmd.Env = append(os.Environ(), "GOMAXPROCS=1")
			cmd.Stderr = os.Stderr
			var d done
			text, err := cmd.Output()
			if err == nil {
				err = json.Unmarshal(text, &d.count)
			}
			if err != nil {
				d.err = fmt.Errorf("bench worker: %w", err)
			}
			results <- d
		}()
	}
	var counts []SimCount
	var failed error
	for range workers {
		d := <-results
		if d.err != nil {
			failed = d.err
		}
		counts = append(counts, d.count)
	}
	return counts, failed
}

func spread(list []float64) Spread {
	slices.Sort(list)
	return Spread{Min: list[0], Median: list[len(list)/2], Max: list[len(list)-1]}
}
