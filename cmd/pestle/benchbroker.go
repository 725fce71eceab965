package main

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"pestle/broker/command"
	"pestle/campaign/bench"
)

// benchBrokerFlags holds the flags of `pestle bench broker`.
type benchBrokerFlags struct {
	config    bench.BrokerConfig
	names     []string
	custom    bench.Workload
	connector command.Connector
	asJSON    bool
}

func benchBrokerCommand() *cobra.Command {
	f := benchBrokerFlags{custom: bench.Workload{Name: "custom"}}
	cmd := &cobra.Command{
		Use:   "broker",
		Short: "Measure the broker's rate, latency and CPU time",
		Long: `Bench broker publishes as fast as the brokers acknowledge. For each workload it
reports the messages per second, the latency of an acknowledgement and the
brokers' CPU time per message, beside the time that a disk sync takes.

The workloads:
  1-waiting, 16-waiting, 64-waiting   that many producers wait for each acknowledgement
  pipelined                           4 producers have 256 publishes outstanding each
  end-to-end                          the same, while 4 consumers finish the messages

It starts brokers and removes their data afterwards. With --tls, they use TLS on
every link. With --http it measures running brokers instead, and loads them
fully, which slows down their other clients. Each round creates a topic named
bench-…, publishes at most 1 GiB to it, and deletes it. Clients connect to the
topic's leader or, if there are several partitions, to all nodes.

For the latency at a fixed rate, see pestle bench publish.`,
		Example: `  # These need an idle machine, and --http needs a running broker:
  pestle bench broker
  pestle bench broker --nodes 1 --size 16384 --workload 64-waiting,pipelined
  pestle bench broker --tls --partitions 4 --json
  pestle bench broker --http 127.0.0.1:4151 --producers 32 --consumers 8`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return f.run(cmd) },
	}
	flags, c := cmd.Flags(), &f.config
	flags.StringSliceVar(&c.Addresses, "http", nil, "HTTP address of a running broker, or those of all nodes of a cluster, as `host:port,…`")
	flags.IntVar(&c.Nodes, "nodes", 3, "number of brokers to start: 1, 3 or 5")
	flags.StringSliceVar(&f.names, "workload", nil, "`names` of the workloads to measure (default: all)")
	flags.IntVar(&f.custom.Producers, "producers", 4, "number of producers in a workload of your own")
	flags.IntVar(&f.custom.Window, "window", 1, "outstanding publishes of each producer in that workload, up to 16 MiB of them")
	flags.IntVar(&f.custom.Consumers, "consumers", 0, "number of consumers in that workload")
	flags.IntVar(&c.Size, "size", 200, "message size in bytes")
	flags.IntVar(&c.Partitions, "partitions", 1, "number of partitions of the topic")
	flags.DurationVar(&c.For, "for", 2*time.Second, "duration of each round")
	flags.IntVar(&c.Rounds, "rounds", 3, "number of rounds for each workload")
	flags.StringVar(&c.Dir, "dir", "", "`directory` on the disk to time, which also holds the data of started brokers (default: a temporary directory)")
	f.connector.Define(flags)
	flags.BoolVar(&f.asJSON, "json", false, "print the result as one JSON object")
	cmd.MarkFlagsMutuallyExclusive("http", "nodes")
	return cmd
}

func (f *benchBrokerFlags) run(cmd *cobra.Command) error {
	c := &f.config
	if err := f.check(); err != nil {
		return err
	}
	if err := f.chooseWorkloads(cmd); err != nil {
		return err
	}
	c.TLS = f.connector.WantsTLS()
	c.Connect = func(caFile string) (*http.Client, bench.Dialer, error) {
		web, client, err := f.connector.Clients("bench", caFile)
		return web, client.Open, err
	}
	return brokerBench[bench.Throughput]{
		program: &c.Program, dir: &c.Dir, nodes: c.Nodes, existing: len(c.Addresses) > 0, addressFlags: "--http", timesDisk: true, asJSON: f.asJSON, print: printThroughput,
		measure: func() (bench.Throughput, error) {
			return bench.RunBroker(cmd.Context(), *c, func(w bench.Workload, round int, got bench.Figures) {
				fmt.Fprintf(cmd.ErrOrStderr(), "round %d of %d, %s: %.0f messages/s\n", round, c.Rounds, w.Name, got.Rate)
			})
		},
	}.run(cmd)
}

func (f *benchBrokerFlags) check() error {
	c := &f.config
	if err := checkBenchRanges([]benchRange{
		{"size", c.Size, 1, 1 << 20},
		{"partitions", c.Partitions, 1, 1024},
		{"rounds", c.Rounds, 1, 1000},
		{"producers", f.custom.Producers, 1, 1000},
		{"window", f.custom.Window, 1, 1000},
		{"consumers", f.custom.Consumers, 0, 1000},
	}); err != nil {
		return err
	}
	for i, address := range c.Addresses {
		c.Addresses[i] = strings.TrimSuffix(strings.TrimPrefix(address, "http://"), "/")
		if _, _, err := net.SplitHostPort(c.Addresses[i]); err != nil || strings.ContainsAny(c.Addresses[i], "/@") {
			return fmt.Errorf("address %d of --http must be host:port; for HTTPS, add --tls", i+1)
		}
	}
	if c.For < 10*time.Millisecond || c.For > time.Minute {
		return fmt.Errorf("--for is %v; it must be 10ms to 1m", c.For)
	}
	return nil
}

func (f *benchBrokerFlags) chooseWorkloads(cmd *cobra.Command) error {
	all, chosen := bench.Workloads(), &f.config.Workloads
	if slices.ContainsFunc([]string{"producers", "window", "consumers"}, cmd.Flags().Changed) {
		if f.names != nil {
			return errors.New("give either --workload, or --producers, --window and --consumers")
		}
		all = []bench.Workload{f.custom}
	}
	var known []string
	for _, w := range all {
		known = append(known, w.Name)
		if len(f.names) == 0 || slices.Contains(f.names, w.Name) {
			*chosen = append(*chosen, w)
		}
	}
	for _, name := range f.names {
		if !slices.Contains(known, name) {
			return fmt.Errorf("--workload has %q; the workloads are %s", name, strings.Join(known, ", "))
		}
	}
	return nil
}

func printThroughput(out io.Writer, r bench.Throughput) {
	printBenchMachine(out, r.Processors, r.Busy)
	fmt.Fprintf(out, "nodes: %d, TLS: %t, partitions: %d, message size: %d B, rounds: %d of %v\n", len(r.Brokers), r.TLS, r.Partitions, r.Size, len(r.Results[0].Rounds), r.For)
	fmt.Fprintf(out, "appending and syncing one message on this machine: p50 %s ms, p99 %s ms\n\n", ms(r.Disk.P50), ms(r.Disk.P99))
	const row = "%-11s %11s %15s %9s %9s %9s %9s %9s\n"
	fmt.Fprintf(out, row, "workload", "messages/s", "range", "p50 ms", "p99 ms", "p99.9 ms", "CPU µs", "sync ms")
	for _, x := range r.Results {
		low, high := x.Rate, x.Rate
		for _, round := range x.Rounds {
			low, high = min(low, round.Rate), max(high, round.Rate)
		}
		fmt.Fprintf(out, row, x.Name, fmt.Sprintf("%.0f", x.Rate), fmt.Sprintf("%.0f-%.0f", low, high),
			ms(x.Latency.P50), ms(x.Latency.P99), ms(x.Latency.P999), fmt.Sprintf("%.1f", x.CPU.Seconds()*1e6), ms(x.Sync))
	}
	fmt.Fprintln(out, "\nThe rate is the median of the rounds, and the range shows their spread. CPU is the time of\nall brokers per message, and sync is the mean duration of their journal syncs.")
}
