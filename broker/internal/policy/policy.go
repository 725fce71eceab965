// Package policy defines a channel's policy: how often and when a failed message is retried,
// and where it goes afterwards. Users write a policy as JSON, and the replicated state holds
// it in a compact binary form.
//
//det:ring0
package policy

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"strings"

	"pestle/broker/codec"
	"pestle/broker/internal/setting"
	"pestle/broker/nsq"
)

// Name is the name of the channel setting that holds the policy.
const Name = "policy"

// Policy is the policy of one channel. The zero value stands for no policy. Durations are in
// nanoseconds.
type Policy struct {
	MaxAttempts         int64               // number of failures that make a message a dead letter; 0 for no limit
	Backoff             int64               // delay after the first failure
	Multiplier          setting.Thousandths // factor by which each further failure lengthens the delay
	MaxBackoff          int64               // longest delay, including jitter
	Jitter              setting.Thousandths // largest fraction of a delay that is added to it
	DeadLetterTopic     string              // empty if MaxAttempts is 0
	HonorRequeueDelay   bool                // the delay of a REQ applies if it is longer than the backoff
	MaxReportedAttempts int64               // highest attempt count that consumers see; 0 for no limit
	MaxRetrying         int64               // number of failed, unfinished messages at which no new ones are delivered
	PauseAfterDead      int64               // number of dead letters within PauseWindow that pause the channel; 0 for never
	PauseWindow         int64
	Ordered             bool // each partition delivers to one consumer, and a failed message holds up the later ones
}

// Limits of a policy's values.
const (
	maxAttempts   = 1<<16 - 1
	maxDelay      = 365 * setting.Day
	maxRetrying   = 1_000_000
	maxPauseAfter = 100_000
)

// goNSQMaxAttempts is the default of go-nsq's Config.MaxAttempts. That client finishes a
// message with a higher attempt count without calling its handler.
const goNSQMaxAttempts = 5

const ephemeralSuffix = "#ephemeral"

func defaults() Policy {
	return Policy{
		MaxAttempts: 5, Backoff: setting.Second, Multiplier: 2000, MaxBackoff: 30 * setting.Second, Jitter: 200,
		MaxReportedAttempts: goNSQMaxAttempts, MaxRetrying: 100_000, PauseWindow: setting.Minute,
	}
}

// IsSet reports whether the channel has a policy.
func (p *Policy) IsSet() bool { return p.MaxRetrying != 0 }

// Parse reads the JSON form of a policy for a channel of the given topic, and fills in the
// defaults.
func Parse(topic string, body []byte) (Policy, error) {
	p := defaults()
	keys, err := setting.Read(body,
		setting.Int("max_attempts", &p.MaxAttempts, 0, maxAttempts),
		setting.Duration("backoff", &p.Backoff, 0, maxDelay),
		setting.Decimal("backoff_multiplier", &p.Multiplier, 1000, 100_000),
		setting.Duration("max_backoff", &p.MaxBackoff, 0, maxDelay),
		setting.Decimal("jitter", &p.Jitter, 0, 1000),
		setting.String("dead_letter_topic", &p.DeadLetterTopic, "a topic name (1 to 64 letters, digits, dots, hyphens or underscores)",
			func(name string) bool { return name == "" || nsq.ValidName(name) }),
		setting.Bool("honor_requeue_delay", &p.HonorRequeueDelay),
		setting.Int("max_reported_attempts", &p.MaxReportedAttempts, 0, maxAttempts),
		setting.Int("max_retrying", &p.MaxRetrying, 1, maxRetrying),
		setting.Int("pause_after_dead", &p.PauseAfterDead, 0, maxPauseAfter),
		setting.Duration("pause_window", &p.PauseWindow, setting.Millisecond, maxDelay),
		setting.Bool("ordered", &p.Ordered),
	)
	if err != nil {
		return Policy{}, err
	}
	if slices.Equal(keys, []string{"ordered"}) { // asking for order alone must not make the channel give up on messages
		p.MaxAttempts, p.Backoff, p.HonorRequeueDelay, p.MaxReportedAttempts = 0, 0, true, 0
	}
	if !slices.Contains(keys, "max_backoff") {
		p.MaxBackoff = max(p.MaxBackoff, p.Backoff)
	} else if !slices.Contains(keys, "backoff") {
		p.Backoff = min(p.Backoff, p.MaxBackoff)
	}
	if p.MaxAttempts > 0 && !slices.Contains(keys, "dead_letter_topic") {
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
		return fmt.Errorf("max_backoff (%s) must not be shorter than backoff (%s)", setting.FormatDuration(p.MaxBackoff), setting.FormatDuration(p.Backoff))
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
	return json.Marshal(struct {
		MaxAttempts         int64               `json:"max_attempts"`
		Backoff             string              `json:"backoff"`
		Multiplier          setting.Thousandths `json:"backoff_multiplier"`
		MaxBackoff          string              `json:"max_backoff"`
		Jitter              setting.Thousandths `json:"jitter"`
		DeadLetterTopic     string              `json:"dead_letter_topic"`
		HonorRequeueDelay   bool                `json:"honor_requeue_delay"`
		MaxReportedAttempts int64               `json:"max_reported_attempts"`
		MaxRetrying         int64               `json:"max_retrying"`
		PauseAfterDead      int64               `json:"pause_after_dead"`
		PauseWindow         string              `json:"pause_window"`
		Ordered             bool                `json:"ordered"`
	}{
		p.MaxAttempts, setting.FormatDuration(p.Backoff), p.Multiplier, setting.FormatDuration(p.MaxBackoff), p.Jitter, p.DeadLetterTopic,
		p.HonorRequeueDelay, p.MaxReportedAttempts, p.MaxRetrying, p.PauseAfterDead, setting.FormatDuration(p.PauseWindow), p.Ordered,
	})
}

// The flags of the binary form.
const (
	flagHonorRequeueDelay = 1 << iota
	flagOrdered
)

// Encode returns the binary form of the policy.
func (p *Policy) Encode() []byte {
	dst := codec.AppendUint(nil, codec.Bit(p.HonorRequeueDelay)*flagHonorRequeueDelay|codec.Bit(p.Ordered)*flagOrdered)
	for _, n := range [...]int64{p.MaxAttempts, p.Backoff, int64(p.Multiplier), p.MaxBackoff, int64(p.Jitter), p.MaxReportedAttempts, p.MaxRetrying, p.PauseAfterDead, p.PauseWindow} {
		dst = codec.AppendInt(dst, n)
	}
	return codec.AppendWord(dst, p.DeadLetterTopic)
}

// Decode reads the output of Encode. It returns the zero Policy for anything else, including
// an empty value.
func Decode(value []byte) Policy {
	if len(value) == 0 {
		return Policy{}
	}
	d := codec.Decoder{In: value}
	flags := d.Uint()
	p := Policy{
		HonorRequeueDelay: flags&flagHonorRequeueDelay != 0, Ordered: flags&flagOrdered != 0,
		MaxAttempts: d.Int(), Backoff: d.Int(), Multiplier: setting.Thousandths(d.Int()), MaxBackoff: d.Int(), Jitter: setting.Thousandths(d.Int()),
		MaxReportedAttempts: d.Int(), MaxRetrying: d.Int(), PauseAfterDead: d.Int(), PauseWindow: d.Int(), DeadLetterTopic: d.Word(),
	}
	inRange := p.IsSet() && p.MaxBackoff <= maxDelay && p.Multiplier >= 1000 && p.Multiplier <= 100_000 && p.Jitter <= 1000 && p.PauseAfterDead <= maxPauseAfter
	if d.End() != nil || !inRange || p.check() != nil || p.DeadLetterTopic != "" && !nsq.ValidName(p.DeadLetterTopic) {
		return Policy{}
	}
	return p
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
func times(delay int64, factor setting.Thousandths) int64 {
	return delay/1000*int64(factor) + delay%1000*int64(factor)/1000
}
