package policy

import (
	"bytes"
	"errors"
	"fmt"

	"pestle/broker/internal/codec"
	"pestle/broker/internal/keyvalue"
	"pestle/broker/nsq"
)

// The names of the channel settings that describe a redrive. Users set the first. The second
// exists only in data groups, and is written by their leaders.
const (
	RedriveName  = "redrive"
	ProgressName = "redrive.progress"
)

// Redrive is a request to return a channel's dead letters to it. The zero value stands for
// none.
type Redrive struct {
	From string // the topic that holds the dead letters
	Rate int64  // messages per second, over all partitions
	IDs  Chosen
}

// The default and the highest rate of a redrive, in messages per second.
const (
	defaultRate = 100
	maxRate     = 1_000_000
)

// ParseRedrive reads the JSON form of a redrive, which may be empty. The first argument is
// the dead-letter topic of the channel's policy, if it has one.
func ParseRedrive(deadLetterTopic string, body []byte) (Redrive, error) {
	r := Redrive{From: deadLetterTopic, Rate: defaultRate}
	if len(bytes.TrimSpace(body)) > 0 {
		_, err := keyvalue.Read(body, keyvalue.Int("rate", &r.Rate, 1, maxRate), keyvalue.String("from", &r.From, "a topic name", nsq.ValidName), r.IDs.field())
		if err == nil && r.IDs == "" && namesIDs(body) {
			err = errors.New("ids must not be null; leave it out to redrive all dead letters")
		}
		if err != nil {
			return Redrive{}, err
		}
	}
	if r.From == "" {
		return Redrive{}, errors.New(`the channel has no dead-letter topic; name the topic that holds its dead letters with "from"`)
	}
	return r, nil
}

// Encode returns the binary form of the redrive.
func (r Redrive) Encode() []byte {
	dst := codec.AppendWord(codec.AppendInt(nil, r.Rate), r.From)
	if r.IDs != "" {
		dst = codec.AppendWord(dst, string(r.IDs))
	}
	return dst
}

// DecodeRedrive reads the output of Redrive.Encode. An empty value is the zero Redrive.
func DecodeRedrive(value []byte) (Redrive, error) {
	if len(value) == 0 {
		return Redrive{}, nil
	}
	d := codec.Decoder{In: value}
	r := Redrive{Rate: d.Int(), From: d.Word()}
	if r.Rate < 1 || r.Rate > maxRate || !nsq.ValidName(r.From) {
		d.Fail(fmt.Errorf("the rate %d or the topic %q is invalid", r.Rate, r.From))
	}
	if d.Err == nil && len(d.In) > 0 {
		if r.IDs = Chosen(d.Text(maxChosen * idSize)); !r.IDs.isValid() {
			d.Fail(errors.New("the list of chosen dead letters is invalid"))
		}
	}
	return r, d.End()
}

// MustDecodeRedrive is like DecodeRedrive for a value from the replicated state.
func MustDecodeRedrive(value []byte) Redrive { return keyvalue.Must(DecodeRedrive(value)) }

// Progress is the state of a redrive on one partition.
type Progress struct {
	Revision uint64 // revision of the redrive's setting
	// The redrive takes the dead letters below the offset End of the partition Source. Later
	// ones are left alone, because a message that still fails would come back forever.
	Source uint32
	End    uint64
	Base   uint64 // the channel's total of redriven messages at the start
	Done   bool
}

// Encode returns the binary form of the progress.
func (p Progress) Encode() (dst []byte) {
	for _, n := range [...]uint64{p.Revision, uint64(p.Source), p.End, p.Base, codec.Bit(p.Done)} {
		dst = codec.AppendUint(dst, n)
	}
	return dst
}

// DecodeProgress reads the output of Progress.Encode. An empty value is the zero Progress.
func DecodeProgress(value []byte) (Progress, error) {
	if len(value) == 0 {
		return Progress{}, nil
	}
	d := codec.Decoder{In: value}
	p := Progress{d.Uint(), d.Uint32(), d.Uint(), d.Uint(), d.Bool()}
	return p, d.End()
}

// MustDecodeProgress is like DecodeProgress for a value from the replicated state.
func MustDecodeProgress(value []byte) Progress { return keyvalue.Must(DecodeProgress(value)) }
