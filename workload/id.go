package workload

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"
)

const producerPrefix = "producer-"

// ID identifies a message by its producer's number and a per-producer counter, both
// starting at 1. Its text form is "producer-<n>-<counter>".
type ID struct {
	Producer int
	Counter  uint64
}

// String returns the id as "producer-<n>-<counter>".
func (id ID) String() string {
	return string(id.appendTo(make([]byte, 0, usualIDSize)))
}

// usualIDSize is a buffer size, in bytes, that nearly all ids fit in.
const usualIDSize = 32

func (id ID) appendTo(dst []byte) []byte {
	dst = strconv.AppendInt(append(dst, producerPrefix...), int64(id.Producer), 10)
	return strconv.AppendUint(append(dst, '-'), id.Counter, 10)
}

// Compare orders ids by producer and then by counter. It returns -1, 0 or 1.
func (id ID) Compare(o ID) int {
	return cmp.Or(cmp.Compare(id.Producer, o.Producer), cmp.Compare(id.Counter, o.Counter))
}

// ParseID parses the text form of an ID. It accepts only the exact format that String
// returns.
func ParseID(s string) (ID, error) {
	rest, ours := strings.CutPrefix(s, producerPrefix)
	producer, counter, _ := strings.Cut(rest, "-")
	n, err := strconv.ParseUint(producer, 10, 31)
	c, err2 := strconv.ParseUint(counter, 10, 64)
	if !ours || err != nil || err2 != nil || producer[0] == '0' || counter[0] == '0' {
		return ID{}, fmt.Errorf("%.80q is not a message id; it must be producer-<n>-<counter>", s)
	}
	return ID{Producer: int(n), Counter: c}, nil
}

// ProducerNumber returns the number n in the producer name "producer-<n>".
func ProducerNumber(name string) (int, error) {
	digits, ok := strings.CutPrefix(name, producerPrefix)
	n, err := strconv.Atoi(digits)
	if !ok || err != nil || n < 1 || n > math.MaxInt32 || strconv.Itoa(n) != digits {
		return 0, fmt.Errorf("%.80q is not a producer name; it must be producer-<n>, with n from 1", name)
	}
	return n, nil
}
