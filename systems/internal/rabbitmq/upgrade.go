package rabbitmq

import "pestle/systems"

var _ systems.UpgradeLimiter = (*System)(nil)

// CanUpgrade implements systems.UpgradeLimiter. An upgrade may not skip a release series,
// except between 3.13 and 4.2.
func (*System) CanUpgrade(from, to string) bool {
	// The first series that each series cannot reach in one step.
	for _, series := range []struct{ before, limit string }{
		{"3.8", "3.8"}, {"3.9", "3.10"}, {"3.10", "3.11"}, {"3.11", "3.12"}, {"3.12", "3.13"}, {"3.13", "4.0"}, {"4.2", "4.3"}, {"4.3", "4.4"},
	} {
		if systems.Before(from, series.before) {
			return systems.Before(to, series.limit)
		}
	}
	return true
}
