//det:ring0

package scenarios

import (
	"fmt"
	"maps"
	"math/bits"
	"slices"
	"strings"

	"pestle/history/random"
	"pestle/internal/form"
)

// Simulation holds the settings of a plan that only the simulator applies. Real brokers have
// no flags for them.
type Simulation struct {
	// Thresholds overrides internal thresholds of the broker, by name. See ThresholdNames.
	Thresholds map[string]int64 `json:"thresholds,omitempty"`
	// Origins holds the starting values of clocks, in ns, and of counters, by name. See
	// OriginNames.
	Origins map[string]int64 `json:"origins,omitempty"`

	// OneBroker makes each consumer subscribe at one broker at a time, usually a follower.
	// It has no effect in a cluster that starts at feature level 1.
	OneBroker bool `json:"one_broker,omitempty"`
	// AimedRequests makes the clients of drawn topics act when a broker passes a point in its code
	// or meets a rare state.
	AimedRequests bool `json:"aimed_requests,omitempty"`
	// ReadTime is the mean time, in ns, of a read from a broker's disk. 0 stands for the 0.1 ms of an SSD.
	ReadTime int64 `json:"read_time,omitempty"`
	// PeerStreams connects the brokers by ordered streams of frames, as real ones are. Otherwise they
	// exchange datagrams.
	PeerStreams bool `json:"peer_streams,omitempty"`
	// DiskThroughput is the rate, in bytes per second, at which a broker's disk stores what it syncs. 0 means no limit.
	DiskThroughput int64 `json:"disk_throughput,omitempty"`
	// PastInvariants lets the run go on after a broker has broken an invariant, as a run with real
	// processes does. The run can then show the harm that follows, such as a loss.
	PastInvariants bool `json:"past_invariants,omitempty"`

	// The remaining fields select the checks of the epilogue, which follows the workload.

	// Limits checks requests at and just beyond each documented limit.
	Limits bool `json:"limits,omitempty"`
	// LongWaits is the longest delay, in ns, that the brokers allow while the simulator
	// skips idle time and checks long delays and timeouts. 0 omits that check.
	LongWaits int64 `json:"long_waits,omitempty"`
	// WrongStarts starts a broker with wrong flags or a wrong data directory.
	WrongStarts bool `json:"wrong_starts,omitempty"`
	// Overload offers the cluster more than it can take. nil omits that check.
	Overload *Overload `json:"overload,omitempty"`
	// FullDisks fills the disks of all brokers, and frees them again. nil omits that check.
	FullDisks *FullDisks `json:"full_disks,omitempty"`
}

const (
	day  = 24 * hour
	year = 365 * day

	maxLongWaits = 5 * year

	minReadTime, maxReadTime = millisecond, 8 * millisecond

	minDiskThroughput, maxDiskThroughput = 8 << 20, 512 << 20
)

// setting describes one entry of Simulation.Thresholds or Simulation.Origins. Its name is
// also the key of its random stream.
type setting struct {
	name        string
	least, most int64
}

// thresholds lists the broker's thresholds with the ranges from which a seed draws them. The
// lower ends are the smallest values with which a broker still keeps up with a workload.
func thresholds() []setting {
	return []setting{
		{"block_spans", 2, 8},
		{"block_values", 2, 8},
		{"block_segments", 2, 4},
		{"min_segment", 1, 4},
		{"max_segment", 4, 32},
		{"hot_chunks", 1, 2},
		{"max_ended", 2, 8},
		{"step_budget", 1, 16},
		{"min_batch", 1, 4},
		{"ledger_max_changes", 1, 8},
		{"output_window", 256, 8 << 10},
		{"max_unread", 16 << 10, 64 << 10},
		{"max_gathered", 64, 2 << 10},
		{"resend_bytes", 128 << 10, 256 << 10},
		{"append_bytes", 256, 16 << 10},
		{"max_inflight", 4, 16},
		{"max_unanswered", 32 << 10, 128 << 10},
		{"max_uncommitted", 64 << 10, 512 << 10},
		{"catch_up_bytes", 64 << 10, 512 << 10},
		{"retained_item_bytes", 256, 4 << 10},
		{"frame_bytes", 128 << 10, 256 << 10}, // the simulated network reorders frames, so many small ones stall forwarding,
		{"piece_bytes", 512, 8 << 10},
		{"piece_messages", 4, 32},
		{"burst_bytes", 4 << 10, 64 << 10},
		{"max_round", 2 << 10, 32 << 10},
		{"move_most", 2, 16},
		{"move_bytes", 256, 4 << 10},
		{"read_gap", 1, 512},
	}
}

// capacities lists further thresholds. They have a feature of their own, because the plans of
// existing scenarios must not change.
func capacities() []setting {
	return []setting{
		{"max_moves", 1, 4},
		{"max_move_bytes", 256, 4 << 10}, // has no effect, but stored plans contain it
		{"first_asked", 1, 2},
		{"max_oldest_reads", 1, 2},
		{"wake_batch", 1, 4},
		{"max_remembered", 16, 256},
		{"piece_partitions", 1, 4},
		{"max_copy_messages", 1, 16},
		{"max_copy_bytes", 256, 4 << 10},
		{"max_peek_bytes", 256, 4 << 10},
		{"max_read_bytes", 256, 4 << 10},
		{"many_topics", 1, 4},
		{"shared_bytes", 64, 2 << 10},
		{"max_producers", 128, 1024},
	}
}

func allThresholds() []setting { return append(thresholds(), capacities()...) }

// origin is a clock or counter that may start just below a boundary, so that a run crosses
// the boundary.
type origin struct {
	name       string
	boundaries []int64
	within     int64 // The largest distance below the boundary: roughly what a run adds.
}

// origins lists the clocks and counters whose starting values a seed can draw. The
// boundaries are where a narrower integer overflows or an encoding grows.
func origins() []origin {
	const ms31, ms32 = millisecond << 31, millisecond << 32
	return []origin{
		{"uptime", []int64{microsecond << 31, microsecond << 32, second << 16, day, ms31, ms31, ms32, ms32, 1 << 53, year, second << 31}, 10 * second},
		// The clock of each Raft group starts from the wall clock.
		{"wall_clock", []int64{day, ms31, ms32, 815 * ms31, 408 * ms32, second << 31, second << 32, 1 << 61, 1 << 62}, 30 * second},
		{"offset", []int64{1 << 14, 1 << 16, 1 << 24, 1 << 31, 1 << 32, 1 << 32, 1 << 40, 1 << 43}, 400},
		{"index", []int64{1 << 14, 1 << 16, 1 << 31, 1 << 32, 1 << 32, 1 << 48}, 600},
		{"term", []int64{1 << 7, 1 << 8, 1 << 16, 1 << 31, 1 << 32}, 6},
		{"file", []int64{1 << 7, 1 << 8, 1 << 16, 1e6, 1 << 24, 1 << 31, 1 << 32}, 8},
		{"partition_id", []int64{1 << 7, 1 << 8, 1 << 16, 1 << 20, 1 << 31}, 3},
		{"channel_id", []int64{1 << 7, 1 << 8, 1 << 16, 1 << 31}, 4},
		{"ticks", []int64{1 << 15, 1 << 16, 1 << 31, 1 << 32}, 400},
		{"token", []int64{1 << 16, 1 << 31, 1 << 32}, 400},
	}
}

// level1Partitions is the number of partition IDs that feature level 1 has.
const level1Partitions = 1 << 20

// ThresholdNames returns the keys that Simulation.Thresholds may have.
func ThresholdNames() []string { return settingNames(allThresholds()) }

// OriginNames returns the keys that Simulation.Origins may have.
func OriginNames() []string { return settingNames(originRanges()) }

func originRanges() (list []setting) {
	for _, o := range origins() {
		list = append(list, setting{o.name, 1, slices.Max(o.boundaries)})
	}
	return list
}

func settingNames(list []setting) (names []string) {
	for _, s := range list {
		names = append(names, s.name)
	}
	return names
}

// simulationFeatures lists the features that fill Plan.Simulation. They leave the faults and
// the workload alone, so they do not count towards few.features.
func simulationFeatures() []feature {
	list := []feature{
		{name: "tiny-thresholds", stream: "tiny-thresholds", about: "The broker's internal block sizes, batch sizes, windows and quotas are tiny, so that a short run crosses them.", apply: drawThresholds(thresholds())},
		{name: "tiny-capacities", stream: "tiny-capacities", about: "The broker's capacities for dead letters, idempotency keys, relayed consumers, backups and inspection are tiny, and it shares even small messages between connections.", apply: drawThresholds(capacities())},
		{name: "old-cluster", stream: "old-cluster", about: "Clocks, offsets, Raft indexes and terms, IDs and file numbers start just below a boundary such as 2^32, as in a cluster that has run for years.", apply: drawOrigins},
		{name: "limits", stream: "limits", about: "After the workload, a client sends requests exactly at each documented limit, which must succeed, and just beyond it, which must be refused.", apply: func(_ *random.Stream, p *Plan) {
			p.Simulation.Limits = true
		}},
		{name: "long-waits", stream: "long-waits", about: "After the workload, hours to years of idle time are skipped, with restarts in between. Long delays, message timeouts and heartbeats must end on time.", apply: func(r *random.Stream, p *Plan) {
			p.Simulation.LongWaits = pick(r, []int64{hour, hour, day, 30 * day, year, maxLongWaits})
		}},
		{name: "wrong-starts", stream: "wrong-starts", about: "After the workload, a broker is started with contradicting flags, or with another node's or an empty data directory. It must stay out of the cluster, and work again when it is started correctly.", apply: func(_ *random.Stream, p *Plan) {
			p.Simulation.WrongStarts = true
		}},
		{name: "one-broker", stream: "one-broker", about: "Each consumer subscribes at one broker, usually a follower, and moves to the next only when that connection fails.", apply: func(_ *random.Stream, p *Plan) {
			p.Simulation.OneBroker = true
		}},
		{name: "aimed-requests", stream: "aimed-requests", about: "The clients of drawn topics answer, change settings and repeat publishes when a broker passes a named point, and follow up its rare states.", apply: func(_ *random.Stream, p *Plan) {
			p.Simulation.AimedRequests = true
		}},
		{name: "slow-reads", stream: "slow-reads", about: "Each read from a broker's disk takes 1 to 8 ms, so settings and consumers change while messages are being read.", apply: func(r *random.Stream, p *Plan) {
			p.Simulation.ReadTime = r.Between(minReadTime/millisecond, maxReadTime/millisecond) * millisecond
		}},
		{name: "peer-streams", stream: "peer-streams", about: "Brokers send each other frames as real ones do, in ordered streams that queue, stall, break and reconnect. Otherwise they exchange datagrams.", apply: func(_ *random.Stream, p *Plan) {
			p.Simulation.PeerStreams = true
		}},
		{name: "disk-throughput", stream: "disk-throughput", about: "A broker's disk stores 8 to 512 MiB a second, so a large sync takes longer than a small one.", apply: func(r *random.Stream, p *Plan) {
			p.Simulation.DiskThroughput = minDiskThroughput << r.Between(0, 6)
		}},
	}
	for i := range list {
		list[i].about += " It applies only in simulation, and does not count towards few.features."
		list[i].uncounted = true
	}
	return list
}

// drawThresholds returns a feature that makes most of the listed thresholds tiny. The others keep
// their defaults, because a tiny threshold can keep a run from reaching another one.
func drawThresholds(list []setting) func(*random.Stream, *Plan) {
	return func(r *random.Stream, p *Plan) {
		seed := r.Uint64()
		if p.Simulation.Thresholds == nil {
			p.Simulation.Thresholds = map[string]int64{}
		}
		for _, s := range list {
			if r := random.New(seed, s.name); r.Permille(700) {
				// Each power of two is about equally likely.
				limit := s.least << r.Between(1, int64(bits.Len64(uint64(s.most/s.least))))
				p.Simulation.Thresholds[s.name] = r.Between(s.least, min(limit, s.most))
			}
		}
	}
}

// drawOrigins starts most clocks and counters just below one of their boundaries.
func drawOrigins(r *random.Stream, p *Plan) {
	seed := r.Uint64()
	p.Simulation.Origins = map[string]int64{}
	for _, o := range origins() {
		r := random.New(seed, o.name)
		boundary := pick(r, o.boundaries)
		if o.name == "partition_id" && p.Target.Level == 1 {
			boundary = min(boundary, level1Partitions/2)
		}
		if r.Permille(800) {
			p.Simulation.Origins[o.name] = boundary - r.Between(1, o.within)
		}
	}
}

// HasEpilogue reports whether any check of the epilogue is selected.
func (s Simulation) HasEpilogue() bool {
	return s.Limits || s.LongWaits > 0 || s.WrongStarts || s.Overload != nil || s.FullDisks != nil
}

func (s Simulation) isSet() bool {
	return len(s.Thresholds)+len(s.Origins) > 0 || s.OneBroker || s.AimedRequests || s.ReadTime != 0 || s.PeerStreams || s.DiskThroughput != 0 || s.HasEpilogue()
}

// validate returns an error for the first setting that is unknown or out of range.
func (s Simulation) validate() error {
	if s.LongWaits != 0 {
		if err := inRange("long_waits", s.LongWaits, hour, maxLongWaits); err != nil {
			return err
		}
	}
	if s.ReadTime != 0 {
		if err := inRange("read_time", s.ReadTime, minReadTime, maxReadTime); err != nil {
			return err
		}
	}
	if s.DiskThroughput != 0 {
		if err := inRange("disk_throughput", s.DiskThroughput, minDiskThroughput, maxDiskThroughput); err != nil {
			return err
		}
	}
	return firstError(validSettings("thresholds", s.Thresholds, allThresholds()), validSettings("origins", s.Origins, originRanges()))
}

func validSettings(what string, values map[string]int64, known []setting) error {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		i := slices.IndexFunc(known, func(s setting) bool { return s.name == name })
		if i < 0 {
			return fmt.Errorf("%s has the unknown key %q; the keys are %s", what, name, strings.Join(settingNames(known), ", "))
		}
		if err := inRange(what+"."+name, values[name], known[i].least, known[i].most); err != nil {
			return err
		}
	}
	return nil
}

// describe writes the settings as lines of a timetable.
func (s Simulation) describe(b *strings.Builder) {
	writeSettings(b, "tiny", s.Thresholds)
	writeSettings(b, "origins", s.Origins)
	if s.OneBroker {
		b.WriteString("consumers subscribe at one broker at a time\n")
	}
	if s.AimedRequests {
		b.WriteString("requests are aimed at the brokers' points\n")
	}
	if s.ReadTime != 0 {
		fmt.Fprintf(b, "a read from a disk takes %s\n", form.FormatDuration(s.ReadTime))
	}
	if s.PeerStreams {
		b.WriteString("brokers are connected by streams\n")
	}
	if s.DiskThroughput != 0 {
		fmt.Fprintf(b, "a disk stores %d MiB/s\n", s.DiskThroughput>>20)
	}
	var checks []string
	if s.WrongStarts {
		checks = append(checks, "wrong starts")
	}
	if s.Limits {
		checks = append(checks, "limits")
	}
	if s.LongWaits > 0 {
		checks = append(checks, "waits of up to "+form.FormatDuration(s.LongWaits))
	}
	if len(checks) > 0 {
		fmt.Fprintf(b, "epilogue  %s\n", strings.Join(checks, ", "))
	}
	if s.Overload != nil {
		fmt.Fprintf(b, "overload  %s\n", s.Overload)
	}
	if s.FullDisks != nil {
		fmt.Fprintf(b, "fill      %s\n", s.FullDisks)
	}
}

func writeSettings(b *strings.Builder, label string, values map[string]int64) {
	const perLine = 4
	for names := range slices.Chunk(slices.Sorted(maps.Keys(values)), perLine) {
		fmt.Fprintf(b, "%-9s", label)
		for _, name := range names {
			fmt.Fprintf(b, " %s=%d", name, values[name])
		}
		b.WriteByte('\n')
		label = ""
	}
}
