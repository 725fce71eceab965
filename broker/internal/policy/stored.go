package policy

import (
	"fmt"

	"pestle/broker/internal/codec"
	"pestle/broker/internal/keyvalue"
)

// taggedLevel is the feature level from which a policy is stored in the tagged form of package
// setting.
const taggedLevel = 3

// Level returns the lowest feature level that can store the policy. Above level 2, it also
// returns a key that needs that level.
func (p *Policy) Level() (level uint8, key string) {
	level = taggedLevel - 1
	for i, f := range p.tagged() {
		if k := keys[i]; k.level > level && !f.IsZero() {
			level, key = k.level, k.Name
		}
	}
	return level, key
}

// EncodeAt returns the stored form of the policy in a cluster of the given feature level,
// which must be at least p.Level().
func (p *Policy) EncodeAt(level uint8) []byte {
	if level < taggedLevel {
		return p.Encode()
	}
	return keyvalue.EncodeTagged(p.tagged())
}

// tagged returns the fields of p, in the order of keys.
func (p *Policy) tagged() []keyvalue.Tagged {
	fields := make([]keyvalue.Tagged, len(keys))
	for i := range keys {
		fields[i] = keyvalue.Tagged{Tag: keys[i].tag, Value: keys[i].field(p)}
	}
	return fields
}

// Decode reads a stored policy of any feature level. An empty value is the zero Policy. Any
// other value that is not the output of EncodeAt for a valid policy is an error.
func Decode(value []byte) (p Policy, err error) {
	switch {
	case len(value) == 0:
		return p, nil
	case keyvalue.IsTagged(value):
		err = keyvalue.DecodeTagged(value, p.tagged())
	default:
		p, err = decodeLevel2(value)
	}
	for i := 0; i < len(keys) && err == nil; i++ {
		if !keys[i].inRange(&p) {
			err = fmt.Errorf("%s is not %s", keys[i].Name, keys[i].reader(&p).Want)
		}
	}
	if err == nil {
		err = p.check()
	}
	if err != nil {
		return Policy{}, err
	}
	return p, nil
}

// MustDecode is like Decode for a value from the replicated state, which holds no unreadable
// ones.
func MustDecode(value []byte) Policy { return keyvalue.Must(Decode(value)) }

// The flags of the positional form.
const (
	flagHonorRequeueDelay = 1 << iota
	flagOrdered
	level2Flags = 1<<iota - 1
)

// Encode returns the positional form of feature level 2. Release 0.3.0 reads it, so it never
// changes, and it lacks the keys of later levels.
func (p *Policy) Encode() []byte {
	dst := codec.AppendUint(nil, codec.Bit(p.HonorRequeueDelay)*flagHonorRequeueDelay|codec.Bit(p.Ordered)*flagOrdered)
	for _, n := range [...]int64{p.MaxAttempts, p.Backoff, int64(p.Multiplier), p.MaxBackoff, int64(p.Jitter), p.MaxReportedAttempts, p.MaxRetrying, p.PauseAfterDead, p.PauseWindow} {
		dst = codec.AppendInt(dst, n)
	}
	return codec.AppendWord(dst, p.DeadLetterTopic)
}

func decodeLevel2(value []byte) (Policy, error) {
	d := codec.Decoder{In: value}
	flags := d.Uint()
	if flags&^level2Flags != 0 {
		d.Fail(fmt.Errorf("unknown flags %#x", flags))
	}
	p := Policy{
		HonorRequeueDelay: flags&flagHonorRequeueDelay != 0, Ordered: flags&flagOrdered != 0,
		MaxAttempts: d.Int(), Backoff: d.Int(), Multiplier: keyvalue.Thousandths(d.Int()), MaxBackoff: d.Int(), Jitter: keyvalue.Thousandths(d.Int()),
		MaxReportedAttempts: d.Int(), MaxRetrying: d.Int(), PauseAfterDead: d.Int(), PauseWindow: d.Int(), DeadLetterTopic: d.Word(),
	}
	return p, d.End()
}
