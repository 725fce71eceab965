package index

import "pestle/broker/journal"

// EnvelopeMagic is the first byte of a stored message that has more than a body, such as a
// key or headers; see state.Content. No UTF-8 text contains this byte.
const EnvelopeMagic = 0xF5

// EnvelopeSum returns the checksum of an envelope: the bitwise complement of its CRC-32C. A
// plain body may start with EnvelopeMagic too, but it never has this checksum. The checksum
// goes wherever the message goes, so no index slot or record needs a flag for envelopes.
func EnvelopeSum(stored []byte) uint32 { return ^journal.Sum(stored) }

// IsEnvelope reports whether stored is an intact envelope with the checksum sum.
func IsEnvelope(stored []byte, sum uint32) bool {
	return len(stored) > 0 && stored[0] == EnvelopeMagic && EnvelopeSum(stored) == sum
}

// Intact reports whether stored is an intact body or envelope with the checksum sum.
func Intact(stored []byte, sum uint32) bool {
	return journal.Sum(stored) == sum || IsEnvelope(stored, sum)
}
