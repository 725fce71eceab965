package index

import "pestle/broker/journal"

// EnvelopeMagic is the first byte of a stored message that has more than a body, such as a
// key or headers; see state.Content. No UTF-8 text contains this byte.
const EnvelopeMagic = 0xF5

// EnvelopeSum returns the checksum of an envelope (a message stored with a key or headers):
// the bitwise complement of its CRC-32C. A plain body may start with EnvelopeMagic too, but
// it never has this checksum. The checksum is stored with every copy of a message, so no
// separate flag is needed to recognise envelopes.
func EnvelopeSum(stored []byte) uint32 { return ^journal.Sum(stored) }

// IsEnvelope reports whether the stored bytes are an envelope (a message with a key or
// headers) that matches the given checksum.
func IsEnvelope(stored []byte, sum uint32) bool {
	return len(stored) > 0 && stored[0] == EnvelopeMagic && EnvelopeSum(stored) == sum
}

// Intact reports whether a stored message, with or without a key and headers, matches the
// given checksum.
func Intact(stored []byte, sum uint32) bool {
	return journal.Sum(stored) == sum || IsEnvelope(stored, sum)
}
