package workload

import (
	"strconv"

	"pestle/history/random"
)

// One payload in edgeSizeOneIn gets a boundary size, such as a power of two, that tends to
// expose bugs. The other sizes are uniformly distributed.
const edgeSizeOneIn = 8

// Payload returns the payload of message id: minSize to maxSize printable ASCII characters.
// The result depends only on the arguments.
func Payload(seed uint64, id ID, minSize, maxSize int) []byte {
	s := random.New(seed, "payload", strconv.Itoa(id.Producer), strconv.FormatUint(id.Counter, 10))
	payload := make([]byte, payloadSize(s, int64(minSize), int64(maxSize)))
	const first, count = ' ', '~' - ' ' + 1
	var draw uint64
	for i := range payload {
		if i%9 == 0 { // 95^9 < 2^64, so one random number yields nine characters
			draw = s.Uint64()
		}
		payload[i] = first + byte(draw%count)
		draw /= count
	}
	return payload
}

// payloadSize picks a random size from lo to hi. It sometimes picks a boundary size: an end
// of the range or a power of two, or a size next to one of those.
func payloadSize(s *random.Stream, lo, hi int64) int64 {
	if s.Below(edgeSizeOneIn) != 0 {
		return s.Between(lo, hi)
	}
	menu := []int64{lo, lo, hi, hi}
	for _, size := range [...]int64{lo + 1, hi - 1} {
		if lo <= size && size <= hi {
			menu = append(menu, size)
		}
	}
	for power := int64(2); power-1 <= hi; power *= 2 {
		for size := power - 1; size <= power+1; size++ {
			if lo <= size && size <= hi {
				menu = append(menu, size)
			}
		}
	}
	return menu[s.Below(int64(len(menu)))]
}
