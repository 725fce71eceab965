package rabbitmq

import (
	"pestle/checker"
	"pestle/systems"
)

// ThresholdConfig returns the lines of a node's configuration for the setting "thresholds".
func (s *System) ThresholdConfig() string {
	if !s.LowThresholds() {
		return ""
	}
	return "raft.wal_max_entries = 1024\nraft.segment_max_entries = 256\n"
}

// thresholdArgs returns the thresholds that the configuration file has no key for.
func (s *System) thresholdArgs() string {
	if !s.LowThresholds() {
		return ""
	}
	return " quorum_snapshot_interval 256 msg_store_file_size_limit 262144 queue_index_max_journal_entries 256"
}

// Housekeeping implements systems.Housekeeper.
func (*System) Housekeeping(string) []systems.Housekeeping {
	return []systems.Housekeeping{
		{Claim: checker.ClaimSegmentRolled, Files: "*/quorum/*/*/*.segment", First: "*00000001.segment"},
		{Claim: checker.ClaimSegmentRolled, Files: "*/msg_stores/vhosts/*/msg_store_persistent/*.rdq", First: "0.rdq"},
		{Claim: checker.ClaimSegmentRolled, Files: "*/msg_stores/vhosts/*/msg_store_persistent/*.sqs", First: "0.sqs"}, // from 4.4 on
		{Claim: checker.ClaimSnapshotTaken, Files: "*/quorum/*/*/snapshots/*"},
	}
}
