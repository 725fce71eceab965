package systems_test

import (
	"flag"
	"fmt"
	"math"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// BenchmarkBeside compares Pestle's broker with other brokers that sync every message, and prints the
// table of docs/results/performance.md. Each comparison is a sub-benchmark, and each iteration is one
// round, in which both sides get new servers. The sides take turns to be first.
//
//	go test -run - -bench Beside -benchtime 3x -timeout 2h ./systems
//	go test -run - -bench Beside/nats/1000-topics -benchtime 5x ./systems -baseline /path/to/an/older/pestle
func BenchmarkBeside(b *testing.B) {
	program, table := pestleProgram(b), ""
	for _, c := range comparisons(newCredentials(b, program)) {
		b.Run(c.theirs.kind+"/"+c.name, func(b *testing.B) {
			c.ours.program, c.theirs.program = program, program
			if *baseline != "" {
				c.theirs = c.ours
				c.theirs.program, c.theirs.title = *baseline, "the baseline"
			}
			table += c.report(b, c.measure(b))
		})
	}
	fmt.Print(tableHead, table)
}

var (
	loadFor      = flag.Duration("load-for", 2*time.Second, "duration of each load in a round")
	warmUpFor    = flag.Duration("warm-up", time.Minute, "how long a JVM runs a load before it is measured")
	builtProgram = flag.String("program", "", "absolute path of the pestle binary to measure (default: build this tree)")
	baseline     = flag.String("baseline", "", "absolute path of another pestle binary, which replaces the other systems")
)

func pestleProgram(b *testing.B) string {
	if *builtProgram != "" {
		return *builtProgram
	}
	program := filepath.Join(b.TempDir(), "pestle")
	if out, err := exec.Command("go", "build", "-o", program, "pestle/cmd/pestle").CombinedOutput(); err != nil {
		b.Fatalf("build pestle: %v\n%s", err, out)
	}
	return program
}

// comparison is one load on two sides.
type comparison struct {
	name, title  string // for the command line, and for the table
	nodes        int
	load         load
	ours, theirs side
}

// figures holds the results of one round on one side.
type figures struct {
	rate      float64 // messages acknowledged or finished per second
	cpu       float64 // CPU time of all servers per message, in µs
	clientCPU float64 // the same for the clients
	restart   float64 // seconds from the start of killed servers to the first acknowledgement; 0 without a restart
}

// measure returns the rounds of our side and of the other. A JVM would have to warm up in each
// round, so it keeps its servers.
func (c comparison) measure(b *testing.B) (rounds [2][]figures) {
	var kept *servers
	if c.theirs.jvm {
		kept = startServers(b, c.theirs, c.nodes)
		defer kept.stop()
		kept.warmUp(c.load)
	}
	sides := []side{c.ours, c.theirs}
	for round := 0; b.Loop(); round++ {
		for turn := range sides {
			i := (round + turn) % len(sides)
			if sides[i].jvm {
				rounds[i] = append(rounds[i], kept.measure(c.load))
			} else {
				rounds[i] = append(rounds[i], c.measureOnNewServers(b, sides[i]))
			}
		}
	}
	return rounds
}

func (c comparison) measureOnNewServers(b *testing.B, s side) figures {
	running := startServers(b, s, c.nodes)
	defer running.stop()
	return running.measure(c.load)
}

const tableHead = "\n| load | size | nodes | beside | Pestle | the other | ratio |\n|---|---|---|---|---|---|---|\n"

// report prints the rounds, and returns the rows of the table, which has their medians.
func (c comparison) report(b *testing.B, rounds [2][]figures) (rows string) {
	fmt.Printf("%s: {messages/s, µs of the servers, µs of the clients, s to restart}\n  ours   %.2f\n  theirs %.2f\n", b.Name(), rounds[0], rounds[1])
	ours, theirs := medianOf(rounds[0]), medianOf(rounds[1])
	row := func(title, ours, theirs string, ratio float64) {
		rows += fmt.Sprintf("| %s | %s | %d | %s | %s | %s | %s |\n", title, formatSize(c.load.size), c.nodes, c.theirs.title, ours, theirs, formatRatio(ratio))
	}
	row(c.title, ours.String(), theirs.String(), ours.rate/theirs.rate)
	if c.load.restart {
		row("restart with that backlog", fmt.Sprintf("%.2f s", ours.restart), fmt.Sprintf("%.2f s", theirs.restart), theirs.restart/ours.restart)
	}
	b.ReportMetric(ours.rate/theirs.rate, "rate-ratio")
	b.ReportMetric(ours.cpu/theirs.cpu, "cpu-ratio")
	return rows
}

// String returns a cell of the table.
func (f figures) String() string {
	decimals := 0
	if f.cpu < 20 {
		decimals = 1
	}
	return fmt.Sprintf("%s/s, %s µs", withCommas(f.rate, 0), withCommas(f.cpu, decimals))
}

func withCommas(n float64, decimals int) string {
	text := strconv.FormatFloat(n, 'f', decimals, 64)
	whole, _, _ := strings.Cut(text, ".")
	for i := len(whole) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}

// formatRatio rounds to two digits, because the rounds differ by more than the third.
func formatRatio(ratio float64) string {
	rounded, _ := strconv.ParseFloat(fmt.Sprintf("%.1e", ratio), 64) // the text is a number
	return strconv.FormatFloat(rounded, 'f', max(0, 1-int(math.Floor(math.Log10(rounded)))), 64)
}

func formatSize(bytes int) string {
	switch {
	case bytes%1e6 == 0:
		return fmt.Sprint(bytes/1e6, " MB")
	case bytes%1000 == 0:
		return fmt.Sprint(bytes/1000, " KB")
	case bytes%1024 == 0:
		return fmt.Sprint(bytes/1024, " KiB")
	}
	return fmt.Sprint(bytes, " B")
}

func medianOf(rounds []figures) figures {
	median := func(of func(figures) float64) float64 {
		var values []float64
		for _, f := range rounds {
			values = append(values, of(f))
		}
		slices.Sort(values)
		return (values[(len(values)-1)/2] + values[len(values)/2]) / 2
	}
	return figures{
		rate:    median(func(f figures) float64 { return f.rate }),
		cpu:     median(func(f figures) float64 { return f.cpu }),
		restart: median(func(f figures) float64 { return f.restart }),
	}
}
