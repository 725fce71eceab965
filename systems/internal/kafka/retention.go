package kafka

import (
	"math"
	"strconv"
	"strings"
	"time"

	"pestle/checker"
)

// override returns the value that target.flags gives a broker property, in either of the
// forms "--override=KEY=VALUE" and "--override", "KEY=VALUE". The last one counts.
func (s *System) override(key string) (value string, given bool) {
	for i, flag := range s.Flags {
		property, joined := strings.CutPrefix(flag, "--override=")
		if !joined && (i == 0 || s.Flags[i-1] != "--override") {
			continue
		}
		if v, ok := strings.CutPrefix(property, key+"="); ok {
			value, given = strings.TrimSpace(v), true
		}
	}
	return value, given
}

// retention returns the limits that target.flags sets for every topic. Kafka's default of
// seven days is left out, because no run lasts that long.
func (s *System) retention() (limits checker.Retention) {
	if policy, given := s.override("log.cleanup.policy"); given && !strings.Contains(policy, "delete") {
		return limits
	}
	// The first of these properties that is set counts. A negative value means no limit.
	for _, property := range []struct {
		key  string
		unit time.Duration
	}{{"log.retention.ms", time.Millisecond}, {"log.retention.minutes", time.Minute}, {"log.retention.hours", time.Hour}} {
		if value, given := s.override(property.key); given {
			limits.Age = limit(value, int64(property.unit))
			break
		}
	}
	if value, given := s.override("log.retention.bytes"); given {
		limits.Bytes = limit(value, 1)
	}
	return limits
}

// limit converts the value of a retention property to a limit of checker.Retention, in
// which 0 means none. Kafka's 0, which keeps nothing, becomes the smallest limit.
func limit(value string, unit int64) int64 {
	n, err := strconv.ParseInt(value, 10, 64)
	if err != nil || n < 0 || n > math.MaxInt64/unit {
		return 0
	}
	return max(1, n*unit)
}
