package policy

import (
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"strings"

	"pestle/broker/internal/keyvalue"
	"pestle/broker/nsq"
)

// Name is the name of the channel setting that holds the policy.
const Name = "policy"

// Policy is the policy of one channel. The zero value stands for no policy. Durations are in
// nanoseconds.
type Policy struct {
	MaxAttempts         int64                // number of failures that make a message a dead letter; 0 for no limit
	Backoff             int64                // delay after the first failure
	Multiplier          keyvalue.Thousandths // factor by which each further failure lengthens the delay
	MaxBackoff          int64                // longest delay, including jitter
	Jitter              keyvalue.Thousandths // largest fraction of a delay that is added to it
	DeadLetterTopic     string               // empty if MaxAttempts is 0
	HonorRequeueDelay   bool                 // the delay of a REQ applies if it is longer than the backoff
	MaxReportedAttempts int64                // highest attempt count that consumers see; 0 for no limit
	MaxRetrying         int64                // number of failed, unfinished messages at which no new ones are delivered
	PauseAfterDead      int64                // number of dead letters within PauseWindow that pause the channel; 0 for never
	PauseWindow         int64
	Ordered             bool // each partition delivers to one consumer, and a failed message holds up the later ones
}

const ephemeralSuffix = "#ephemeral"

// IsSet reports whether the channel has a policy.
func (p *Policy) IsSet() bool { return p.MaxRetrying != 0 }

// Parse reads the JSON form of a policy for a channel of the given topic, and fills in the
// defaults.
func Parse(topic string, body []byte) (Policy, error) {
	var p Policy
	fields := make([]keyvalue.Field, len(keys))
	for i := range keys {
		if fields[i] = keys[i].reader(&p); keys[i].Default != "" {
			fields[i].Set([]byte(keys[i].Default))
		}
	}
	given, err := keyvalue.Read(body, fields...)
	if err != nil {
		return Policy{}, err
	}
	if slices.Equal(given, []string{"ordered"}) { // asking for order alone must not make the channel give up on messages
		for i := range keys {
			if keys[i].OrderOnly != "" {
				fields[i].Set([]byte(keys[i].OrderOnly))
			}
		}
	}
	if !slices.Contains(given, "max_backoff") {
		p.MaxBackoff = max(p.MaxBackoff, p.Backoff)
	} else if !slices.Contains(given, "backoff") {
		p.Backoff = min(p.Backoff, p.MaxBackoff)
	}
	if p.MaxAttempts > 0 && !slices.Contains(given, "dead_letter_topic") {
		if p.DeadLetterTopic = strings.TrimSuffix(topic, ephemeralSuffix) + ".dead"; !nsq.ValidName(p.DeadLetterTopic) {
			return Policy{}, fmt.Errorf("the default dead_letter_topic %q is longer than a topic name may be; set dead_letter_topic", p.DeadLetterTopic)
		}
	}
	if err := p.check(); err != nil {
		return Policy{}, err
	}
	return p, nil
}

// check returns an error if the policy's values contradict each other.
func (p *Policy) check() error {
	switch {
	case p.MaxBackoff < p.Backoff:
		return fmt.Errorf("max_backoff (%s) must not be shorter than backoff (%s)", keyvalue.FormatDuration(p.MaxBackoff), keyvalue.FormatDuration(p.Backoff))
	case p.MaxAttempts > 0 && p.DeadLetterTopic == "":
		return errors.New("dead_letter_topic must not be empty; to retry without a limit instead, set max_attempts to 0")
	case p.MaxAttempts == 0 && p.DeadLetterTopic != "":
		return errors.New("dead_letter_topic has no effect, because max_attempts 0 retries without a limit; remove one of the two")
	case p.MaxAttempts == 0 && p.PauseAfterDead > 0:
		return errors.New("pause_after_dead has no effect, because max_attempts 0 produces no dead letters; remove one of the two")
	case strings.HasSuffix(p.DeadLetterTopic, ephemeralSuffix):
		return errors.New("dead_letter_topic must not be ephemeral, because its messages would be deleted when its last consumer leaves")
	}
	return nil
}

// MarshalJSON returns the policy with all of its keys, in a form that Parse accepts.
func (p Policy) MarshalJSON() ([]byte, error) {
	dst := []byte{'{'}
	for i := range keys {
		value, err := keys[i].show(&p)
		if err != nil {
			return nil, err
		}
		dst = fmt.Appendf(dst, "%q:%s,", keys[i].Name, value)
	}
	dst[len(dst)-1] = '}'
	return dst, nil
}

// Exhausted reports whether a message with the given number of failures is a dead letter.
func (p *Policy) Exhausted(failures uint32) bool {
	return p.MaxAttempts > 0 && int64(failures) >= p.MaxAttempts
}

// Delay returns how long a message waits after the given number of failures. The jitter is
// derived from hash, which should be uniformly distributed.
func (p *Policy) Delay(failures uint32, hash uint64) int64 {
	delay := p.Backoff
	for n := uint32(1); n < failures && delay < p.MaxBackoff; n++ {
		longer := times(delay, p.Multiplier)
		if longer == delay {
			break
		}
		delay = longer
	}
	delay = min(delay, p.MaxBackoff)
	jitter, _ := bits.Mul64(uint64(times(delay, p.Jitter)), hash)
	return min(delay+int64(jitter), p.MaxBackoff)
}

// times multiplies a delay of at most maxDelay by a factor of at most 100, without overflow.
func times(delay int64, factor keyvalue.Thousandths) int64 {
	return delay/1000*int64(factor) + delay%1000*int64(factor)/1000
}

// LoopText explains that dead letters would pass through the given topics and return to the
// first.
func LoopText(topics []string) string {
	return "dead letters would go round in a loop (" + strings.Join(topics, " to ") + "); choose another dead_letter_topic"
}
