package server

import (
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"pestle/broker/internal/keyvalue"
	"pestle/broker/step"
)

// deferral sets the delay of a publish from one of the query parameters "defer", "delay" and
// "deliver_at". Only the first, which is NSQ's, is limited by --max-req-timeout.
func (s *httpAPI) deferral(values url.Values, req *step.Request) error {
	given := 0
	for _, parameter := range []string{"defer", "delay", "deliver_at"} {
		if values.Has(parameter) {
			given++
		}
	}
	var ns int64
	var valid bool
	switch {
	case given == 0:
		return nil
	case given > 1:
		return &httpError{http.StatusBadRequest, "INVALID_DEFER", "give only one of defer, delay and deliver_at"}
	case values.Has("defer"):
		var err error
		if req.DeferMS, err = strconv.ParseInt(values.Get("defer"), 10, 64); err != nil || req.DeferMS < 0 || req.DeferMS > s.limits.MaxDeferMS {
			return refuse(http.StatusBadRequest, "INVALID_DEFER")
		}
		return nil
	case values.Has("delay"):
		ns, valid = keyvalue.ParseDuration(values.Get("delay"))
	default:
		ns, valid = parseTime(values.Get("deliver_at"))
		ns = max(0, ns-s.cfg.Clock.Now().Wall)
	}
	if !valid || ns > step.MaxDuration {
		return &httpError{http.StatusBadRequest, "INVALID_DEFER", fmt.Sprintf(
			"delay must be a duration such as 90s or 30d, and deliver_at a time such as 2026-01-31T09:00:00Z; the longest delay is %d days", step.MaxDuration/keyvalue.Day)}
	}
	req.DeferMS, req.LongDelay = ceilMS(ns), true
	return nil
}
