package step

import "pestle/broker/internal/policy"

// The requests for a replicated setting of Topic, or of Channel if it is set. Request.Setting
// names the setting. Each responds with the setting as JSON in Reply.Value.
const (
	// ReqGet reads the setting.
	ReqGet RequestKind = iota + 96
	// ReqSet replaces the setting with the JSON in Request.Value. It succeeds once every
	// partition of the topic has the new value.
	ReqSet
	// ReqUnset removes the setting.
	ReqUnset
)

// IsSetting reports whether the request reads or changes a setting.
func (k RequestKind) IsSetting() bool { return k >= ReqGet && k <= ReqUnset }

// PolicyStats holds a channel's policy and the counters that belong to it.
type PolicyStats struct {
	Policy      *policy.Policy // nil if the channel has none.
	DeadLetters int64          // Messages that became dead letters since the channel was created.
	Redriven    int64          // Dead letters that have returned to the channel.
	Retrying    int64          // Unfinished messages that have failed at least once.
}

// Add adds the counters of another partition.
func (s *PolicyStats) Add(other PolicyStats) {
	s.DeadLetters, s.Redriven, s.Retrying = s.DeadLetters+other.DeadLetters, s.Redriven+other.Redriven, s.Retrying+other.Retrying
}
