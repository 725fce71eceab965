package sim

import (
	"slices"

	"pestle/broker/step"
	"pestle/scenarios"
	"pestle/sim/invariant"
)

// tuning holds the thresholds and origins that a plan sets.
type tuning struct {
	thresholds step.Thresholds
	origins    step.Origins
	guards     *step.GuardCounts // of all brokers together
	uptime     int64             // reading of a broker's monotonic clock at each start, in ns
	wall       int64             // wall-clock time at the start of the run, in ns since the Unix epoch
}

func tuningOf(s scenarios.Simulation) tuning {
	t := func(name string) int { return int(s.Thresholds[name]) }
	o := func(name string) uint64 { return uint64(s.Origins[name]) }
	wall := s.Origins["wall_clock"]
	if wall == 0 {
		wall = epoch
	}
	return tuning{
		thresholds: step.Thresholds{
			BlockSpans: t("block_spans"), BlockValues: t("block_values"), BlockSegments: t("block_segments"),
			MinSegment: t("min_segment"), MaxSegment: t("max_segment"), HotChunks: t("hot_chunks"), MaxEnded: t("max_ended"),
			StepBudget: t("step_budget"), MinBatch: t("min_batch"), LedgerMaxChanges: t("ledger_max_changes"),
			OutputWindow: t("output_window"), MaxUnread: t("max_unread"),
			MaxGathered: t("max_gathered"), ResendBytes: t("resend_bytes"), AppendBytes: t("append_bytes"),
			MaxInflight: t("max_inflight"), MaxUnanswered: t("max_unanswered"), FrameBytes: t("frame_bytes"),
			MaxUncommitted: t("max_uncommitted"), CatchUpBytes: t("catch_up_bytes"), RetainedItemBytes: t("retained_item_bytes"),
			PieceBytes: t("piece_bytes"), PieceMessages: t("piece_messages"), BurstBytes: t("burst_bytes"),
			MaxRound: t("max_round"), MoveMost: t("move_most"), MoveBytes: t("move_bytes"), ReadGap: t("read_gap"),
			MaxMoves: t("max_moves"), FirstAsked: t("first_asked"),
			MaxOldestReads: t("max_oldest_reads"), WakeBatch: t("wake_batch"), MaxRemembered: t("max_remembered"),
			PiecePartitions: t("piece_partitions"), MaxCopyMessages: t("max_copy_messages"), MaxCopyBytes: t("max_copy_bytes"),
			MaxPeekBytes: t("max_peek_bytes"), MaxReadBytes: t("max_read_bytes"), ManyTopics: t("many_topics"),
			SharedBytes: t("shared_bytes"), MaxProducers: t("max_producers"),
		},
		origins: step.Origins{
			Offset: o("offset"), Index: o("index"), Term: o("term"), File: o("file"),
			Partition: uint32(o("partition_id")), Channel: uint32(o("channel_id")), Ticks: o("ticks"), Token: o("token"),
		},
		uptime: s.Origins["uptime"], wall: wall, guards: new(step.GuardCounts),
	}
}

// guardCounts returns how often each guard has decided something, even if it never has. It omits the
// thresholds that the plan has not lowered.
func (w *world) guardCounts() (list []Count) {
	w.tuning.guards.Each(func(name string, isThreshold bool, times int64) {
		if !isThreshold || w.plan.Simulation.Thresholds[name] != 0 {
			list = append(list, Count{name, times})
		}
	})
	return list
}

// restartClock sets the broker's monotonic clock to its origin.
func (b *broker) restartClock(now int64) {
	b.clock.Restart(now)
	b.clock.Skip(now, b.tuning.uptime)
	b.clock.Jump(now, -b.tuning.uptime)
}

// checkReportedStatistics is checkStatistics for any plan. It counts offsets from their
// origin, and in the epilogue it allows for the highest RDY count.
func (b *broker) checkReportedStatistics(now int64, s *step.Stats) {
	if e := b.epilogue; e != nil {
		if !b.watch.over() {
			b.reportViolation(now, invariant.OfStatistics(s, func(string) int64 { return e.limits.MaxReady }))
		}
		return
	}
	if origin := int64(b.tuning.origins.Offset); origin != 0 {
		relative := *s
		relative.Topics = slices.Clone(s.Topics)
		for i := range relative.Topics {
			if t := &relative.Topics[i]; len(t.Channels) == 0 {
				t.MessageCount %= origin // each partition has added the origin
			}
		}
		s = &relative
	}
	b.checkStatistics(now, s)
}
