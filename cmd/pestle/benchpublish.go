package main

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"pestle/campaign/bench"
)

// publishFlags holds the flags of `pestle bench publish`.
type publishFlags struct {
	config    bench.PublishConfig
	tcp, http []string
	asJSON    bool
}

func benchPublishCommand() *cobra.Command {
	f := publishFlags{}
	cmd := &cobra.Command{
		Use:   "publish",
		Short: "Measure publish latency",
		Long: `Bench publish starts broker processes and publishes at a constant rate, alternating
between the leader and a follower that forwards to it. Latency is measured from
the time at which a message was scheduled to be sent, so it includes any delay
in sending. The output also shows the disk's own latency for one message, and
the latency of each stage of a publish as measured by the brokers.

Each round also writes and syncs the same messages on the same schedule without
brokers. If that row has a slow tail too, the machine causes it.

Beside each round is the longest sync of each broker, as the upper bound of its
bucket in the broker's metrics. A publish waits for a majority, so a stall is the
disk's if most brokers had a sync that long.

With --tcp and --http it measures an existing cluster instead. It publishes to
the topic "bench" and does not delete that topic afterwards.`,
		Example: `  # These need an idle machine, and --tcp needs running brokers:
  pestle bench publish
  pestle bench publish --nodes 1 --rate 2000 --rounds 9
  pestle bench publish --tcp 127.0.0.1:4150,127.0.0.1:4250 --http 127.0.0.1:4151,127.0.0.1:4251`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return f.run(cmd) },
	}
	flags, c := cmd.Flags(), &f.config
	flags.IntVar(&c.Nodes, "nodes", 3, "number of brokers to start: 1, 3 or 5")
	flags.IntVar(&c.Rate, "rate", 500, "messages per second")
	flags.IntVar(&c.Size, "size", 1024, "message size in bytes")
	flags.DurationVar(&c.For, "for", 10*time.Second, "duration of each round")
	flags.DurationVar(&c.WarmUp, "warm-up", 2*time.Second, "how long to publish before measuring starts")
	flags.IntVar(&c.Rounds, "rounds", 5, "number of rounds to measure at the leader, and again at a follower")
	flags.IntVar(&c.Connections, "connections", 4, "number of connections, used round-robin")
	flags.StringVar(&c.Dir, "dir", "", "`directory` on the disk to measure; the brokers' data is removed afterwards (default: a temporary directory)")
	flags.StringSliceVar(&f.tcp, "tcp", nil, "TCP addresses of an existing cluster's brokers, as `host:port,…`")
	flags.StringSliceVar(&f.http, "http", nil, "HTTP addresses of the same brokers in the same order, as `host:port,…`")
	flags.BoolVar(&f.asJSON, "json", false, "print the result as one JSON object")
	return cmd
}

func (f *publishFlags) run(cmd *cobra.Command) error {
	if err := f.check(); err != nil {
		return err
	}
	c := &f.config
	return brokerBench[bench.Publish]{
		program: &c.Program, dir: &c.Dir, nodes: c.Nodes, existing: len(f.tcp) > 0, addressFlags: "--tcp and --http", asJSON: f.asJSON, print: printPublish,
		measure: func() (bench.Publish, error) {
			return bench.RunPublish(cmd.Context(), *c, func(at bench.Place, r bench.Round) {
				fmt.Fprintf(cmd.ErrOrStderr(), "%s round %d: p50 %v, p99 %v\n", placeName(at), len(at.Rounds), r.P50, r.P99)
			})
		},
	}.run(cmd)
}

func (f *publishFlags) check() error {
	c := &f.config
	switch err := checkBenchRanges([]benchRange{{"rate", c.Rate, 1, 1_000_000}, {"size", c.Size, 1, 1 << 20}, {"connections", c.Connections, 1, 1000}}); {
	case err != nil:
		return err
	case len(f.tcp) != len(f.http):
		return fmt.Errorf("--tcp and --http must list the same number of addresses, one per broker, but they list %d and %d", len(f.tcp), len(f.http))
	case c.Rounds < 1:
		return fmt.Errorf("--rounds is %d; it must be at least 1", c.Rounds)
	case c.For < time.Second/time.Duration(c.Rate) || c.WarmUp < 0:
		return fmt.Errorf("--for must be long enough to send one message, and --warm-up must not be negative")
	}
	for i := range f.tcp {
		c.Brokers = append(c.Brokers, bench.Broker{TCP: f.tcp[i], HTTP: f.http[i]})
	}
	return nil
}

func placeName(at bench.Place) string {
	if at.Leads {
		return "leader"
	}
	return "follower"
}

func printPublish(out io.Writer, r bench.Publish) {
	printBenchMachine(out, r.Processors, r.Busy)
	fmt.Fprintf(out, "nodes: %d, rate: %d/s, message size: %d B, connections: %d, round: %v; times are in ms\n\n", r.Nodes, r.Rate, r.Size, r.Connections, r.For)
	fmt.Fprintf(out, "%-32s %8s %8s %8s %8s %8s %9s  %s\n", "", "p50", "p90", "p99", "p99.9", "max", "sent late", "longest syncs (* leader)")
	if r.Disk != nil {
		printLatency(out, "disk only (append + fdatasync)", r.Disk.All, "")
	}
	if r.Floor != nil {
		printLatency(out, "the same syncs without brokers", r.Floor.All, "")
	}
	for _, at := range r.Places {
		for i, round := range at.Rounds {
			printLatency(out, fmt.Sprintf("at the %s, round %d", placeName(at), i+1), round.Latency, fmt.Sprintf("%9s  %s", ms(round.Late), describeSyncs(round.LongestSyncs)))
			if round.Failed > 0 {
				fmt.Fprintf(out, "  publishes not acknowledged: %d (%s)\n", round.Failed, round.Why)
			}
		}
		printLatency(out, fmt.Sprintf("at the %s, all rounds", placeName(at)), at.All, "")
		if r.Disk != nil {
			fmt.Fprintf(out, "  %.1f times the disk's p50, %.1f times its p99\n", ratio(at.All.P50, r.Disk.All.P50), ratio(at.All.P99, r.Disk.All.P99))
		}
	}
	for _, at := range r.Places {
		printSegments(out, at)
	}
	for _, line := range r.Noise {
		fmt.Fprintf(out, "\nunreliable measurement: %s", line)
	}
	if len(r.Noise) > 0 {
		fmt.Fprintln(out, "\nOther load on this machine distorted these figures. Measure again when it is idle.")
	}
}

func printLatency(out io.Writer, name string, l bench.Latency, rest string) {
	fmt.Fprintf(out, "%-32s %8s %8s %8s %8s %8s %s\n", name, ms(l.P50), ms(l.P90), ms(l.P99), ms(l.P999), ms(l.Max), rest)
}

// describeSyncs returns a bound on each broker's longest sync, in ms.
func describeSyncs(syncs []bench.LongestSync) string {
	var cells []string
	for _, s := range syncs {
		cell := "none"
		if s.AtMost > 0 {
			cell = fmt.Sprintf("≤%g", float64(s.AtMost)/float64(time.Millisecond))
		} else if s.Above > 0 {
			cell = fmt.Sprintf(">%d", s.Above.Milliseconds())
		}
		if s.Leads {
			cell += "*"
		}
		cells = append(cells, cell)
	}
	return strings.Join(cells, " ")
}

func printSegments(out io.Writer, at bench.Place) {
	fmt.Fprintf(out, "\n%-32s %8s %8s %8s %8s\n", "publish stages at the "+placeName(at), "mean", "p50", "p99", "budget")
	for _, s := range at.Segments {
		over := ""
		if s.P50 > s.Budget {
			over = "  over budget"
		}
		fmt.Fprintf(out, "  %-30s %8s %8s %8s %8s%s\n", s.Name, ms(s.Mean), ms(s.P50), ms(s.P99), ms(s.Budget), over)
	}
}

func ms(d time.Duration) string { return fmt.Sprintf("%.3f", d.Seconds()*1000) }

func ratio(a, b time.Duration) float64 { return float64(a) / float64(max(1, b)) }
