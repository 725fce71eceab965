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
	size := payloadSize(s, int64(minSize), int64(maxSize))
	const perDraw, cube = 9, printable * printable * printable // 95^9 < 2^64, so one random number yields nine characters
	payload := make([]byte, size+perDraw-1)
	for rest := payload; len(rest) >= perDraw; rest = rest[perDraw:] {
		draw := s.Uint64() // split first, so that the divisions do not wait for each other
		rest[0], rest[1], rest[2] = characters(uint32(draw % cube))
		rest[3], rest[4], rest[5] = characters(uint32(draw / cube % cube))
		rest[6], rest[7], rest[8] = characters(uint32(draw / (cube * cube) % cube))
	}
	return payload[:size:size]
}

// printable is the number of printable ASCII characters.
const printable = '~' - ' ' + 1

// characters returns the three digits of n in base 95, lowest first, as printable characters.
func characters(n uint32) (a, b, c byte) {
	middle, high := n/printable, n/(printable*printable)
	return ' ' + byte(n-middle*printable), ' ' + byte(middle-high*printable), ' ' + byte(high)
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
