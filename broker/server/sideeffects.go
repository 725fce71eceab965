package server

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"pestle/broker/internal/policy"
	"pestle/broker/internal/retention"
	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/internal/brokerapi"
	"pestle/internal/format"
)

// A request replaces a whole setting, so a key that it leaves out can change what happens to
// messages. This file reports such side effects.

// changeSetting performs a request for a setting, and adds its side effects to the response.
func (s *httpAPI) changeSetting(ctx context.Context, req step.Request) (any, error) {
	var before brokerapi.Retention
	if req.Setting == state.RetentionSetting && req.Kind != step.ReqGet {
		before = s.readRetention(ctx, req.Topic)
	}
	reply, err := s.ask(ctx, req)
	if err != nil {
		return nil, err
	}
	var after brokerapi.Retention
	if limitsIn(before.Limits) == (state.Retention{}) || json.Unmarshal(reply.Value, &after) != nil {
		return warned{json.RawMessage(reply.Value), policyWarnings(req)}, nil
	}
	after.Discarded = discardedBy(before, after.Limits)
	return warned{after, append(retentionWarnings(req, before.Limits, after.Discarded), policyWarnings(req)...)}, nil
}

// noteSideEffects sets the number of messages that each change of /topic/apply discards, and
// returns the warnings about all of them.
func (s *httpAPI) noteSideEffects(ctx context.Context, changes []change) (warnings []string) {
	for i := range changes {
		x := &changes[i]
		if x.request.Setting == state.RetentionSetting && x.Old != nil {
			x.Discarded = discardedBy(s.readRetention(ctx, x.Topic), x.New)
			warnings = append(warnings, retentionWarnings(x.request, x.Old, x.Discarded)...)
		}
		warnings = append(warnings, policyWarnings(x.request)...)
	}
	if more := len(warnings) - maxWarnings; more > 0 {
		warnings = append(warnings[:maxWarnings], fmt.Sprintf("%d more warnings are left out", more))
	}
	return warnings
}

// maxWarnings keeps the header of a response within what proxies accept.
const maxWarnings = 10

// readRetention returns a topic's limits and what they retain. It is zero if they cannot be read,
// in which case the change fails too.
func (s *httpAPI) readRetention(ctx context.Context, topic string) (shown brokerapi.Retention) {
	if reply, err := s.ask(ctx, step.Request{Kind: step.ReqGet, Topic: topic, Setting: state.RetentionSetting}); err == nil {
		_ = json.Unmarshal(reply.Value, &shown) // the core has encoded it
	}
	return shown
}

// limitsIn decodes limits as the broker shows them. It returns zero if there are none.
func limitsIn(shown json.RawMessage) state.Retention {
	limits, _ := retention.Parse(shown) // it fails only for absent limits
	return limits
}

// discardedBy returns the number of retained messages that are lost because new limits retain none.
func discardedBy(before brokerapi.Retention, limits json.RawMessage) int64 {
	if limitsIn(limits).Retains() {
		return 0
	}
	return before.Retained
}

// retentionWarnings names the former limits that a request leaves out, and the messages that it
// discards.
func retentionWarnings(req step.Request, former json.RawMessage, discarded int64) (warnings []string) {
	var removed []string
	before, given := keysIn(former), keysIn(req.Value)
	for _, key := range []string{"max_age", "max_bytes", "ttl", "max_length"} {
		if req.Kind == step.ReqSet && before[key] != nil && given[key] == nil {
			removed = append(removed, key)
		}
	}
	if len(removed) > 0 {
		warnings = append(warnings, fmt.Sprintf("the request replaces all limits of topic %s, so it removes %s", req.Topic, strings.Join(removed, ", ")))
	}
	if discarded > 0 {
		warnings = append(warnings, fmt.Sprintf("without max_age or max_bytes, topic %s discards %s for replay", req.Topic, format.Counted(discarded, "message")+" that it retained"))
	}
	return warnings
}

// policyWarnings warns if a request makes an ordered channel give up on messages without saying
// so. Only a policy with no other key than "ordered" retries without a limit by default.
func policyWarnings(req step.Request) []string {
	if req.Kind != step.ReqSet || req.Setting != policy.Name {
		return nil
	}
	p, err := policy.Parse(req.Topic, req.Value)
	given := keysIn(req.Value)
	if err != nil || !p.Ordered || p.MaxAttempts == 0 || given["max_attempts"] != nil || given["dead_letter_topic"] != nil {
		return nil
	}
	return []string{fmt.Sprintf("the ordered channel %s/%s moves a message to %s after %d failures and continues with the next; to retry without a limit, set max_attempts to 0",
		req.Topic, req.Channel, p.DeadLetterTopic, p.MaxAttempts)}
}

// keysIn returns the values of a JSON object by key, or nil if the text is no such object.
func keysIn(object []byte) (values map[string]any) {
	_ = json.Unmarshal(object, &values) // an absent setting has no keys
	return values
}
