package bench

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

const (
	publishTopic = "bench"

	// The machine is considered too busy for reliable results if the median latency varies
	// between rounds by more than the fraction noisyRounds, or if the p99 send delay
	// exceeds noisyLate.
	noisyRounds = 0.25
	noisyLate   = time.Millisecond
)

// PublishConfig configures RunPublish.
type PublishConfig struct {
	Load
	WarmUp  time.Duration // unmeasured load sent to each broker first
	Rounds  int           // measured rounds per broker
	Program string        // path of the pestle binary that is run to start the brokers
	Nodes   int           // number of brokers to start
	Dir     string        // directory for the brokers' data; the benchmark also measures its disk's fsync latency
	Brokers []Broker      // if set, these running brokers are measured and none is started; Dir is then optional
}

// Publish is the result of RunPublish. Durations are nanoseconds in JSON.
type Publish struct {
	Load
	Nodes      int      `json:"nodes"`
	Processors int      `json:"processors"`
	Busy       []string `json:"load_average"`    // one-minute load average, before and after the benchmark
	Disk       *Disk    `json:"disk,omitempty"`  // nil if the data directory is unknown
	Floor      *Disk    `json:"floor,omitempty"` // the load's writes and syncs without brokers; nil for an existing cluster
	Places     []Place  `json:"places"`
	Noise      []string `json:"noise"` // reasons why the results are unreliable; empty if there are none
}

// Disk holds the latency of appending and syncing one message on the otherwise idle disk.
// It is measured before each round.
type Disk struct {
	Rounds []Latency `json:"rounds"`
	All    Latency   `json:"all"`
}

// Place holds the results for one broker that receives publishes.
type Place struct {
	Broker
	Leads    bool      `json:"leads"` // the broker leads the topic's group; a follower forwards publishes
	Rounds   []Round   `json:"rounds"`
	All      Latency   `json:"all"`
	Segments []Segment `json:"segments"` // latency by stage; all stages but decode and reply are measured at the leader

	answers  *hdrhistogram.Histogram
	segments map[string]*histogram
}

// Round is the result of sending the Load once.
type Round struct {
	Latency
	Late   time.Duration `json:"late"` // p99 delay of sends behind schedule; included in the latency
	Failed int64         `json:"failed"`
	Why    string        `json:"why,omitempty"`

	LongestSyncs []LongestSync `json:"longest_syncs"` // one for each broker
}

// publishing holds the state of one call of RunPublish.
type publishing struct {
	PublishConfig
	runner
	leader Broker
	places []Place
	floor  floor
	done   func(Place, Round)
}

// RunPublish measures publish latency, alternating between the leader and one follower. It
// calls done after each round.
func RunPublish(ctx context.Context, cfg PublishConfig, done func(Place, Round)) (out Publish, err error) {
	p := &publishing{PublishConfig: cfg, done: done, runner: runner{
		rounds: cfg.Rounds, dir: cfg.Dir, size: cfg.Size, brokers: cfg.Brokers, program: cfg.Program, nodes: cfg.Nodes,
	}}
	defer p.floor.close()
	m, err := p.run(ctx, p.chooseBrokers)
	if err != nil {
		return out, err
	}
	out = Publish{Load: cfg.Load, Nodes: len(p.brokers), Processors: m.processors, Busy: m.busy, Disk: m.disk, Places: p.places, Noise: []string{}}
	if p.floor.all != nil {
		out.Floor = &Disk{Rounds: p.floor.rounds, All: latencyOf(p.floor.all)}
	}
	for i := range out.Places {
		at := &out.Places[i]
		at.All, at.Segments = latencyOf(at.answers), describe(at.segments)
		out.Noise = append(out.Noise, at.noise()...)
	}
	return out, nil
}

// chooseBrokers selects the leader and one follower to publish to, warms both up, and returns
// a measurement for each, and one for the machine alone.
func (p *publishing) chooseBrokers(ctx context.Context) (plan []measurement, err error) {
	leader, err := p.api.leaderOf(ctx, p.brokers, publishTopic)
	if err != nil {
		return nil, err
	}
	p.leader = p.brokers[leader]
	load := p.Load
	load.For = p.WarmUp
	for i := range min(2, len(p.brokers)) {
		b := p.brokers[(leader+i)%len(p.brokers)]
		if _, err := send(ctx, b.TCP, publishTopic, load); err != nil {
			return nil, err
		}
		p.places = append(p.places, Place{Broker: b, Leads: i == 0, answers: newHistogram(), segments: map[string]*histogram{}})
		plan = append(plan, func(ctx context.Context, _ int) error { return p.round(ctx, &p.places[i]) })
	}
	if len(p.Brokers) > 0 { // their disks may be on other machines
		return plan, nil
	}
	plan = append(plan, func(ctx context.Context, _ int) error { return p.floor.measure(ctx, p.Load) })
	return plan, p.floor.open(p.Dir, p.Nodes)
}

func (p *publishing) round(ctx context.Context, at *Place) error {
	before, err := p.scrape(ctx, at)
	if err != nil {
		return err
	}
	syncsBefore, err := syncsOf(ctx, p.brokers)
	if err != nil {
		return err
	}
	sent, err := send(ctx, at.TCP, publishTopic, p.Load)
	if err != nil {
		return err
	}
	longest, err := p.longestSyncs(ctx, syncsBefore)
	if err != nil {
		return err
	}
	after, err := p.scrape(ctx, at)
	if err != nil {
		return err
	}
	at.measured(before, after)
	at.answers.Merge(sent.answers)
	round := Round{
		Latency: latencyOf(sent.answers), Failed: sent.failed, Why: sent.why,
		Late: time.Duration(sent.late.ValueAtPercentile(99)), LongestSyncs: longest,
	}
	at.Rounds = append(at.Rounds, round)
	if still, err := p.api.leads(ctx, p.leader, publishTopic); err != nil || !still {
		return errors.Join(err, fmt.Errorf("broker %s lost its leadership during the measurement, because of a failure or an overloaded machine; measure again", p.leader.TCP))
	}
	p.done(*at, round)
	return nil
}

// scrape reads the latency histogram of each stage of a publish. The decode and reply
// stages come from the broker that received the publishes, and the other stages from the
// leader.
func (p *publishing) scrape(ctx context.Context, at *Place) (map[string]histogram, error) {
	segments, err := segmentsOf(ctx, p.leader)
	if err != nil || at.Leads {
		return segments, err
	}
	ends, err := segmentsOf(ctx, at.Broker)
	if err != nil {
		return nil, err
	}
	segments["decode"], segments["reply"] = ends["decode"], ends["reply"]
	return segments, nil
}

func (at *Place) measured(before, after map[string]histogram) {
	for name, now := range after {
		if at.segments[name] == nil {
			at.segments[name] = &histogram{}
		}
		at.segments[name].add(now, before[name])
	}
}

// noise returns a warning for each sign that the machine was busy with other work.
func (at *Place) noise() (lines []string) {
	var medians []time.Duration
	late := time.Duration(0)
	for _, r := range at.Rounds {
		medians = append(medians, r.P50)
		late = max(late, r.Late)
	}
	if d := deviation(medians); d > noisyRounds {
		lines = append(lines, fmt.Sprintf("%s: the median latencies of the rounds differ by %.0f %% (the limit is %.0f %%)", at.TCP, 100*d, 100*noisyRounds))
	}
	if late > noisyLate {
		lines = append(lines, fmt.Sprintf("%s: in one round, 1 %% of the messages were sent at least %v later than scheduled (the limit is %v)", at.TCP, late.Round(10*time.Microsecond), noisyLate))
	}
	return lines
}
