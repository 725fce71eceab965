package keyvalue

import (
	"bytes"
	"errors"
	"fmt"

	"pestle/broker/internal/codec"
)

// The tagged form stores a setting from feature level 3 on, and can gain fields:
//
//	0x80 0x00 · (tag · length · value)…
//
// The first two bytes are a padded uvarint, which no positional form of level 2 starts with.
// Tags ascend, and a field whose value is zero is left out. The zero value of a new field must
// therefore mean the behaviour from before it existed. A number or a bool is a uvarint, and a
// string is its bytes.
//
// A tag is never reused, and a new one needs a new feature level. An unknown tag is an error,
// because a node that skipped it would act differently from the others.
const taggedMark = "\x80\x00"

// ErrUnknownTag is wrapped by the error for a field that only a newer release knows.
var ErrUnknownTag = errors.New("unknown tag")

// Tagged is one field of the tagged form.
type Tagged struct {
	Tag   uint64
	Value any // an *int64 or *Thousandths that is not negative, a *bool or a *string
}

// IsTagged reports whether a stored value is in the tagged form.
func IsTagged(value []byte) bool { return bytes.HasPrefix(value, []byte(taggedMark)) }

// EncodeTagged returns the tagged form of fields, whose tags must ascend.
func EncodeTagged(fields []Tagged) []byte {
	dst := []byte(taggedMark)
	for _, f := range fields {
		if data := f.encode(); len(data) > 0 {
			dst = codec.AppendBytes(codec.AppendUint(dst, f.Tag), data)
		}
	}
	return dst
}

// DecodeTagged reads the output of EncodeTagged into fields, whose values must be zero.
func DecodeTagged(value []byte, fields []Tagged) error {
	if !IsTagged(value) {
		return errors.New("it is not in the tagged form")
	}
	d := codec.Decoder{In: value[len(taggedMark):]}
	for last := uint64(0); len(d.In) > 0; {
		tag, data := d.Uint(), d.Bytes()
		for len(fields) > 0 && fields[0].Tag < tag {
			fields = fields[1:]
		}
		switch {
		case d.Err != nil:
			return d.Err
		case tag <= last:
			return fmt.Errorf("tag %d is out of order", tag)
		case len(fields) == 0 || fields[0].Tag != tag:
			return fmt.Errorf("%w %d", ErrUnknownTag, tag)
		case !fields[0].decode(data):
			return fmt.Errorf("the value of tag %d is malformed", tag)
		}
		last = tag
	}
	return nil
}

// IsZero reports whether the field's value is zero.
func (f Tagged) IsZero() bool { return len(f.encode()) == 0 }

// encode returns the stored form of the field's value, which is empty for zero.
func (f Tagged) encode() []byte {
	var n int64
	switch v := f.Value.(type) {
	case *string:
		return []byte(*v)
	case *bool:
		n = int64(codec.Bit(*v))
	case *Thousandths:
		n = int64(*v)
	case *int64:
		n = *v
	default:
		panic(fmt.Sprintf("setting: tag %d has a value of type %T", f.Tag, v))
	}
	if n == 0 {
		return nil
	}
	return codec.AppendInt(nil, n)
}

// decode sets the field's value, and reports whether data is what encode returns for it.
func (f Tagged) decode(data []byte) bool {
	d := codec.Decoder{In: data}
	switch v := f.Value.(type) {
	case *string:
		*v = string(data)
	case *bool:
		*v = d.Uint() != 0
	case *Thousandths:
		*v = Thousandths(d.Int())
	case *int64:
		*v = d.Int()
	}
	return len(data) > 0 && bytes.Equal(f.encode(), data)
}
