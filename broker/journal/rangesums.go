package journal

import "hash/crc32"

// RangeSums computes the CRC-32C of any range of a byte slice in constant time. A search
// for checksummed data at every offset is then linear in the number of bytes.
type RangeSums struct {
	prefix []uint32 // prefix[n] is the CRC of the first n bytes
	power  []uint32 // power[n] is x to the power of 8n, modulo the CRC's polynomial
}

// NewRangeSums returns the RangeSums of data. It takes 8 bytes of memory for each byte.
func NewRangeSums(data []byte) *RangeSums {
	table := castagnoli()
	s := &RangeSums{make([]uint32, len(data)+1), make([]uint32, len(data)+1)}
	s.power[0] = 1 << 31 // the bits of a CRC are in reverse order
	for i, b := range data {
		register := ^s.prefix[i]
		s.prefix[i+1] = ^(table[byte(register)^b] ^ register>>8)
		s.power[i+1] = table[byte(s.power[i])] ^ s.power[i]>>8
	}
	return s
}

// Of returns the CRC-32C of the bytes in [from, to).
func (s *RangeSums) Of(from, to int) uint32 {
	// The CRC of a concatenation is the CRC of its second part, XOR that of its first part
	// shifted by the length of the second. Solve for the second part.
	sum, term := s.prefix[to], s.prefix[from]
	for factor := s.power[to-from]; factor != 0; factor <<= 1 {
		sum ^= term & -(factor >> 31)
		term = term>>1 ^ crc32.Castagnoli&-(term&1)
	}
	return sum
}
