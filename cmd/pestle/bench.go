package main

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"runtime"
	"time"

	"github.com/spf13/cobra"

	"pestle/campaign"
	"pestle/campaign/bench"
	"pestle/internal/platform"
)

func benchCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "bench",
		Short:   "Measure the throughput and latency of a broker",
		Example: "  # These need an idle machine:\n  pestle bench broker\n  pestle bench publish --nodes 1",
		Args:    cobra.NoArgs,
	}
	cmd.AddCommand(benchSimCommand(), benchPublishCommand(), benchBrokerCommand())
	return cmd
}

// brokerBench is what the commands that benchmark brokers have in common. R is the result.
type brokerBench[R any] struct {
	program, dir *string // the fields of the benchmark's configuration
	nodes        int
	existing     bool   // running brokers are measured, and none is started
	addressFlags string // the flags that name running brokers
	timesDisk    bool   // a directory is needed even for running brokers
	asJSON       bool

	measure func() (R, error)
	print   func(io.Writer, R)
}

// run measures in a new directory inside *b.dir, removes that directory, and prints the result.
func (b brokerBench[R]) run(cmd *cobra.Command) (err error) {
	if b.nodes != 1 && b.nodes != 3 && b.nodes != 5 {
		return fmt.Errorf("--nodes is %d; it must be 1, 3 or 5", b.nodes)
	}
	if !b.existing { // started brokers listen on loopback addresses that only Linux has
		if err := platform.RequireLinux("bench "+cmd.Name()+" with its own brokers", "start brokers yourself and name them with "+b.addressFlags); err != nil {
			return err
		}
	}
	if !b.existing || b.timesDisk {
		if *b.program, err = os.Executable(); err != nil {
			return harness(fmt.Errorf("find Pestle's own binary: %w", err))
		}
		if *b.dir, err = os.MkdirTemp(*b.dir, "pestle-bench-"); err != nil {
			return harness(fmt.Errorf("create the data directory: %w", err))
		}
		defer func() { _ = os.RemoveAll(*b.dir) }() // best-effort cleanup of the temporary directory
	}
	result, err := b.measure()
	if err != nil {
		return harness(err)
	}
	if b.asJSON {
		return json.NewEncoder(cmd.OutOrStdout()).Encode(result)
	}
	b.print(cmd.OutOrStdout(), result)
	return nil
}

// benchRange is a flag's value and its inclusive limits.
type benchRange struct {
	flag             string
	value, low, high int
}

func checkBenchRanges(ranges []benchRange) error {
	for _, n := range ranges {
		if n.value < n.low || n.value > n.high {
			return fmt.Errorf("--%s is %d; it must be %d to %d", n.flag, n.value, n.low, n.high)
		}
	}
	return nil
}

func printBenchMachine(out io.Writer, processors int, busy []string) {
	fmt.Fprintf(out, "%s\nCPUs: %d, load average: %s before and %s after\n", campaign.Version(), processors, busy[0], busy[1])
}

func benchSimCommand() *cobra.Command {
	var workers, rounds int
	var each time.Duration
	var worker, asJSON bool
	cmd := &cobra.Command{
		Use:   "sim",
		Short: "Measure simulation speed",
		Long: `Bench sim measures how fast this machine runs simulations. Each worker process
runs and checks one seed after another. A seed simulates one minute of 50
messages/s from two producers to two consumers, with kills and power losses.
The benchmark stops with an error if a seed fails.`,
		Example: `  # These need an idle machine:
  pestle bench sim
  pestle bench sim --workers 1 --rounds 9`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if worker {
				platform.TuneGCForSimulation() // as in the workers of a campaign
				count, err := bench.CountSim(uint64(os.Getpid()), each)
				if err != nil {
					return harness(err)
				}
				return json.NewEncoder(cmd.OutOrStdout()).Encode(count)
			}
			if workers < 1 || rounds < 1 || each < time.Second {
				return fmt.Errorf("--workers and --rounds must be at least 1, and --each at least 1s")
			}
			program, err := os.Executable()
			if err != nil {
				return harness(fmt.Errorf("find Pestle's own binary: %w", err))
			}
			result, err := bench.RunSim(cmd.Context(), program, []string{"bench", "sim", "--worker", "--each", each.String()}, workers, rounds)
			if err != nil {
				return harness(err)
			}
			out := cmd.OutOrStdout()
			if asJSON {
				return json.NewEncoder(out).Encode(result)
			}
			fmt.Fprintf(out, "%s\nCPUs: %d, workers: %d, rounds: %d of %v each\n", campaign.Version(), runtime.NumCPU(), workers, rounds, each)
			fmt.Fprintf(out, "%-44s %12s %12s %12s\n", "", "min", "median", "max")
			row := func(name string, s bench.Spread) {
				fmt.Fprintf(out, "%-44s %12.0f %12.0f %12.0f\n", name, s.Min, s.Median, s.Max)
			}
			row("state machine steps per second, per worker", result.StepsPerCore)
			row("trace events per second, per worker", result.EventsPer)
			row("simulated seconds per second, per worker", result.Speed)
			row("one-minute seeds per hour, all workers", result.SeedsPerHour)
			return nil
		},
	}
	flags := cmd.Flags()
	flags.IntVar(&workers, "workers", runtime.NumCPU(), "number of worker processes")
	flags.IntVar(&rounds, "rounds", 5, "number of rounds to measure")
	flags.DurationVar(&each, "each", 5*time.Second, "duration of each round")
	flags.BoolVar(&asJSON, "json", false, "print the result as one JSON object")
	flags.BoolVar(&worker, "worker", false, "run as one worker process of a round")
	if err := flags.MarkHidden("worker"); err != nil {
		panic(err) // fails only if the flag is not defined
	}
	return cmd
}
