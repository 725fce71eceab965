package bench

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// cleanUpWithin is how long the deletion of a round's topic may be retried.
const cleanUpWithin = 10 * time.Second

// Dialer opens a connection to a broker's TCP address and completes NSQ's handshake.
type Dialer func(ctx context.Context, address string) (io.ReadWriteCloser, error)

// BrokerConfig configures RunBroker.
type BrokerConfig struct {
	Workloads  []Workload
	Size       int           // bytes per message
	Partitions int           // of each round's topic
	For        time.Duration // length of a round
	Rounds     int           // for each workload
	Dir        string        // directory whose disk is timed, and in which started brokers keep their data

	// Addresses are the HTTP addresses of running brokers. If there are none, Nodes brokers are
	// started from the binary Program, with TLS on every link if TLS is set.
	Addresses []string
	Program   string
	Nodes     int
	TLS       bool

	// Connect returns the clients. Unless caFile is "", they must use TLS and trust that
	// authority.
	Connect func(caFile string) (*http.Client, Dialer, error)
}

// Throughput is the result of RunBroker. Durations are nanoseconds in JSON.
type Throughput struct {
	Brokers    []Broker      `json:"brokers"`
	TLS        bool          `json:"tls"`
	Size       int           `json:"size"`
	Partitions int           `json:"partitions"`
	For        time.Duration `json:"for"`
	Processors int           `json:"processors"`   // of the machine that generated the load
	Busy       []string      `json:"load_average"` // that machine's one-minute load average, before and after
	Disk       Latency       `json:"disk"`         // of appending and syncing one message on that machine
	Results    []Result      `json:"results"`
}

// Result holds the figures of one workload.
type Result struct {
	Workload
	Figures           // the median of each figure over the rounds
	Latency Latency   `json:"latency"` // from a publish to its acknowledgement, in all rounds
	Rounds  []Figures `json:"rounds"`

	latencies *hdrhistogram.Histogram
}

// Figures describes one round. Messages count when they are finished or, in a workload without
// consumers, when they are acknowledged.
type Figures struct {
	Rate float64       `json:"rate"` // messages per second
	CPU  time.Duration `json:"cpu"`  // CPU time of all brokers per message
	Sync time.Duration `json:"sync"` // mean duration of the brokers' journal syncs
}

// throughputRun holds the state of one call of RunBroker.
type throughputRun struct {
	BrokerConfig
	api     api
	dial    Dialer
	brokers []Broker
}

// RunBroker measures the rate, the latency and the CPU time of each workload. The workloads
// take turns, so that a disturbance does not hit all rounds of one. It calls done after each
// round. Each round has a topic of its own, which is deleted afterwards.
func RunBroker(ctx context.Context, cfg BrokerConfig, done func(Workload, int, Figures)) (out Throughput, err error) {
	r, caFile := &throughputRun{BrokerConfig: cfg}, ""
	if len(cfg.Addresses) == 0 {
		var c *cluster
		if c, err = startCluster(ctx, cfg.Program, cfg.Dir, cfg.Nodes, cfg.TLS); err != nil {
			return out, err
		}
		defer func() { err = errors.Join(err, c.stop()) }()
		r.brokers, caFile = c.brokers, c.caFile
	}
	if r.api.client, r.dial, err = cfg.Connect(caFile); err != nil {
		return out, err
	}
	if len(cfg.Addresses) > 0 {
		if r.brokers, err = r.api.discover(ctx, cfg.Addresses); err != nil {
			return out, err
		}
	}
	out = Throughput{
		Brokers: r.brokers, TLS: cfg.TLS, Size: cfg.Size, Partitions: cfg.Partitions, For: cfg.For,
		Processors: runtime.NumCPU(), Busy: []string{loadAverage()},
	}
	for _, w := range cfg.Workloads {
		out.Results = append(out.Results, Result{Workload: w, latencies: newHistogram()})
	}
	disk := newHistogram()
	for round := range cfg.Rounds {
		times, err := timeDisk(cfg.Dir, cfg.Size)
		if err != nil {
			return out, err
		}
		disk.Merge(times)
		for i := range out.Results {
			result := &out.Results[i]
			if err := r.round(ctx, result); err != nil {
				return out, fmt.Errorf("%s: %w", result.Name, err)
			}
			done(result.Workload, round+1, result.Rounds[round])
		}
	}
	for i := range out.Results {
		out.Results[i].summarize()
	}
	out.Disk, out.Busy = latencyOf(disk), append(out.Busy, loadAverage())
	return out, nil
}

// round measures a workload once, and adds the figures to result.
func (r *throughputRun) round(ctx context.Context, result *Result) (err error) {
	l := &closedLoop{Workload: result.Workload, size: r.Size, topic: "bench-" + strings.ToLower(rand.Text()[:12])}
	if err := r.createTopic(ctx, l.topic); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.deleteTopic(ctx, l.topic)) }()
	addresses, err := r.prepareTopic(ctx, l.topic)
	if err != nil {
		return err
	}
	defer l.close()
	if err := l.connect(ctx, r.dial, addresses); err != nil {
		return err
	}
	before, err := r.api.usageOf(ctx, r.brokers)
	if err != nil {
		return err
	}
	took, latencies, err := l.run(ctx, r.For)
	if err != nil {
		return err
	}
	after, err := r.api.usageOf(ctx, r.brokers)
	if err != nil {
		return err
	}
	messages := float64(l.completed())
	result.latencies.Merge(latencies)
	result.Rounds = append(result.Rounds, Figures{
		Rate: messages / took.Seconds(),
		CPU:  secondsEach(after.cpu-before.cpu, messages),
		Sync: secondsEach(after.syncTime-before.syncTime, after.syncs-before.syncs),
	})
	return nil
}

func secondsEach(seconds, count float64) time.Duration {
	return time.Duration(seconds / max(1, count) * float64(time.Second))
}

func (r *throughputRun) createTopic(ctx context.Context, topic string) error {
	path := "topic/create?topic=" + topic
	if r.Partitions > 1 {
		path += "&partitions=" + strconv.Itoa(r.Partitions)
	}
	_, err := r.api.call(context.WithoutCancel(ctx), http.MethodPost, r.brokers[0].HTTP, path) // if interrupted, it might leave the topic behind
	return err
}

// prepareTopic creates the topic's channel, and returns the TCP addresses to connect to: the
// leader's if there is one partition, and otherwise all.
func (r *throughputRun) prepareTopic(ctx context.Context, topic string) (addresses []string, err error) {
	if _, err := r.api.call(ctx, http.MethodPost, r.brokers[0].HTTP, "channel/create?topic="+topic+"&channel="+benchChannel); err != nil {
		return nil, err
	}
	if r.Partitions == 1 && len(r.brokers) > 1 {
		leader, err := r.api.leaderOf(ctx, r.brokers, topic)
		return []string{r.brokers[leader].TCP}, err
	}
	for _, b := range r.brokers {
		addresses = append(addresses, b.TCP)
	}
	return addresses, nil
}

// deleteTopic deletes a round's topic, even if the benchmark was interrupted.
func (r *throughputRun) deleteTopic(ctx context.Context, topic string) (err error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanUpWithin)
	defer cancel()
	for i := 0; ctx.Err() == nil; i++ {
		_, err = r.api.call(ctx, http.MethodPost, r.brokers[i%len(r.brokers)].HTTP, "topic/delete?topic="+topic)
		if err == nil || errors.As(err, new(notFound)) {
			return nil
		}
		time.Sleep(10 * askEvery)
	}
	return fmt.Errorf("the topic %s is left; remove it with pestle topic delete: %w", topic, err)
}

func (r *Result) summarize() {
	r.Latency = latencyOf(r.latencies)
	r.Rate = medianOf(r.Rounds, func(f Figures) float64 { return f.Rate })
	r.CPU = medianOf(r.Rounds, func(f Figures) time.Duration { return f.CPU })
	r.Sync = medianOf(r.Rounds, func(f Figures) time.Duration { return f.Sync })
}

func medianOf[T float64 | time.Duration](rounds []Figures, of func(Figures) T) T {
	var values []T
	for _, f := range rounds {
		values = append(values, of(f))
	}
	slices.Sort(values)
	return (values[(len(values)-1)/2] + values[len(values)/2]) / 2
}
