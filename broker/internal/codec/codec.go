// Package codec encodes and decodes the primitive fields of log entries, peer frames and
// journal records: uvarints, fixed-width numbers and length-prefixed bytes. It knows
// nothing about those formats, and checks every length against the remaining input.
//
//	dst := codec.AppendWord(codec.AppendUint(nil, 7), "orders")
//
//	d := codec.Decoder{In: dst}
//	partition, topic := d.Uint32(), d.Word()
//	err := d.End() // the first error, if any
//
//det:ring0
package codec

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
)

// maxWord is the maximum length of a topic or channel name in an entry, in bytes.
const maxWord = 64

// ErrShort is the error for input that ends within a field.
var ErrShort = errors.New("unexpected end of data")

// Decoder reads fields from In, the remaining input. After the first error, every read
// returns a zero value and Err keeps that error.
type Decoder struct {
	In  []byte
	Err error
}

// Fail records err unless an error is already recorded, and discards the remaining input.
func (d *Decoder) Fail(err error) {
	if d.Err == nil {
		d.Err = err
	}
	d.In = nil
}

// End returns the first decoding error. Unread input also counts as an error.
func (d *Decoder) End() error {
	if d.Err == nil && len(d.In) > 0 {
		d.Fail(fmt.Errorf("unexpected data after the last field (length %d)", len(d.In)))
	}
	return d.Err
}

// Byte reads one byte.
func (d *Decoder) Byte() byte {
	if len(d.In) == 0 {
		d.Fail(ErrShort)
		return 0
	}
	b := d.In[0]
	d.In = d.In[1:]
	return b
}

// Uint reads a uvarint.
func (d *Decoder) Uint() uint64 {
	if in := d.In; len(in) > 0 && in[0] < 0x80 { // most numbers have one byte
		d.In = in[1:]
		return uint64(in[0])
	}
	x, n := binary.Uvarint(d.In)
	if n <= 0 {
		d.Fail(ErrShort)
		return 0
	}
	d.In = d.In[n:]
	return x
}

// Int reads a uvarint that must fit in an int64.
func (d *Decoder) Int() int64 {
	x := d.Uint()
	if x > math.MaxInt64 {
		d.Fail(fmt.Errorf("number %d exceeds the maximum of %d", x, int64(math.MaxInt64)))
		return 0
	}
	return int64(x)
}

// Uint32 reads a uvarint of at most 32 bits.
func (d *Decoder) Uint32() uint32 {
	x := d.Uint()
	if x > math.MaxUint32 {
		d.Fail(fmt.Errorf("number %d exceeds the maximum of %d", x, uint32(math.MaxUint32)))
		return 0
	}
	return uint32(x)
}

// Bool reads a uvarint that must be 0 or 1.
func (d *Decoder) Bool() bool {
	x := d.Uint()
	if x > 1 {
		d.Fail(fmt.Errorf("number %d is neither 0 nor 1", x))
	}
	return x == 1
}

// Fixed32 reads 4 bytes, little-endian.
func (d *Decoder) Fixed32() uint32 {
	if len(d.In) < 4 {
		d.Fail(ErrShort)
		return 0
	}
	x := binary.LittleEndian.Uint32(d.In)
	d.In = d.In[4:]
	return x
}

// Fixed64 reads 8 bytes, little-endian.
func (d *Decoder) Fixed64() uint64 {
	if len(d.In) < 8 {
		d.Fail(ErrShort)
		return 0
	}
	x := binary.LittleEndian.Uint64(d.In)
	d.In = d.In[8:]
	return x
}

// Bytes reads a length-prefixed byte slice. The result aliases the input.
func (d *Decoder) Bytes() []byte { return d.Take(d.Uint()) }

// Take reads n bytes. The result aliases the input.
func (d *Decoder) Take(n uint64) []byte {
	if n > uint64(len(d.In)) {
		d.Fail(ErrShort)
		return nil
	}
	b := d.In[:n:n]
	d.In = d.In[n:]
	return b
}

// Word reads the name of a topic or channel.
func (d *Decoder) Word() string { return d.Text(maxWord) }

// Text reads a length-prefixed string. It fails if the length exceeds the given limit.
func (d *Decoder) Text(most int) string {
	b := d.Bytes()
	if len(b) > most {
		d.Fail(fmt.Errorf("string of %d bytes exceeds the maximum of %d", len(b), most))
		return ""
	}
	return string(b)
}

// Count reads an element count, where each element takes at least size bytes. It fails if
// the remaining input is too short, so that a corrupt count cannot cause a huge allocation.
func (d *Decoder) Count(size int) int {
	n := d.Uint()
	if n > uint64(len(d.In)/size) {
		d.Fail(ErrShort)
		return 0
	}
	return int(n)
}

// AppendUint appends a uvarint.
func AppendUint(dst []byte, x uint64) []byte { return binary.AppendUvarint(dst, x) }

// AppendInt appends x as a uvarint. It panics if x is negative.
func AppendInt(dst []byte, x int64) []byte {
	if x < 0 {
		panic(fmt.Sprintf("codec: cannot encode the negative number %d", x))
	}
	return binary.AppendUvarint(dst, uint64(x))
}

// AppendWord appends a length-prefixed string.
func AppendWord(dst []byte, s string) []byte {
	return append(AppendUint(dst, uint64(len(s))), s...)
}

// AppendBytes appends a length-prefixed byte slice.
func AppendBytes(dst, b []byte) []byte { return append(AppendUint(dst, uint64(len(b))), b...) }

// Bit returns 1 for true and 0 for false.
func Bit(is bool) uint64 {
	if is {
		return 1
	}
	return 0
}
