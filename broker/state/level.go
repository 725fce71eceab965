package state

import (
	"errors"
	"fmt"

	"pestle/broker/internal/codec"
)

// Level is a cluster feature level: the set of formats that every member is known to read.
// Code that proposes an entry or sends a frame checks the level. Code that applies an entry
// checks only version bytes: the entry's own, or the highest in the group's log (Group.Level).
// A data group cannot read the level from the
// metadata, and an entry in an older format may be committed long after the level was
// raised.
type Level = uint8

// The feature levels.
const (
	// Level1 is exactly what release 0.2.0 reads and writes.
	Level1 Level = 1
	// Level2 adds the entry and record formats whose first byte is the constant Version2. It is
	// exactly what release 0.3.0 reads and writes.
	Level2 Level = 2
	// Level3 adds policies in the tagged form, whose entries start with Version3, and error
	// codes in the refusals that nodes send each other. It is exactly what release 0.4.0 reads
	// and writes.
	Level3 Level = 3
	// Level4 adds the entries that start with Version4: channels that are created at a position, and
	// seeks and trims that spare delayed messages. A partition keeps its idempotency keys when their
	// limit is divided anew.
	Level4 Level = 4
	// Level5 adds the entries that start with Version5: retries that say when their first attempt was
	// sent, and attempt counts below 2. Idempotency keys last at least MinKeyAge, and a restored
	// group skips offsets.
	Level5 Level = 5
	// MaxLevel is the highest level that this release supports.
	MaxLevel = Level5
)

// The values of the first byte of an entry or journal record. A number is never reused:
// 1 belongs to release 0.1.0, and unreleased builds wrote 2 and 4. The next free one is 9.
const (
	Version  = 3 // a payload that is valid at every feature level
	Version2 = 5 // a payload that needs feature level 2
	Version3 = 6 // a payload that needs feature level 3
	Version4 = 7 // a payload that needs feature level 4
	Version5 = 8 // a payload that needs feature level 5
)

// ErrNewer is wrapped by the error for data that only a newer release can read.
var ErrNewer = errors.New("it was written by a newer release of Pestle")

// LevelOf returns the feature level that is needed to read a payload.
func LevelOf(payload []byte) Level {
	if len(payload) > 0 {
		switch payload[0] {
		case Version2:
			return Level2
		case Version3:
			return Level3
		case Version4:
			return Level4
		case Version5:
			return Level5
		}
	}
	return Level1
}

// NewDecoder checks the version byte of a payload whose format has not changed since
// feature level 1, and returns a decoder for the rest.
func NewDecoder(in []byte) *codec.Decoder { return decoderOf(in, Version) }

// newDecoder2 is like NewDecoder for a kind of payload that was introduced at feature level
// 2.
func newDecoder2(in []byte) *codec.Decoder { return decoderOf(in, Version2) }

// newLaterDecoder is like newDecoder2, but also accepts the versions of later feature levels.
func newLaterDecoder(in []byte) *codec.Decoder {
	return decoderOf(in, entryVersion(max(LevelOf(in), Level2)))
}

// newDecoder4 returns a decoder for a payload that has either the given version or the further
// fields of feature level 4, and reports whether it has those.
func newDecoder4(in []byte, version byte) (d *codec.Decoder, extended bool) {
	if LevelOf(in) == Level4 {
		return decoderOf(in, Version4), true
	}
	return decoderOf(in, version), false
}

// NewLevelDecoder is like NewDecoder for a payload whose format differs between feature
// levels. It also returns the level of the format that it found.
func NewLevelDecoder(in []byte) (*codec.Decoder, Level) {
	level := LevelOf(in)
	return decoderOf(in, VersionOf(level)), level
}

// readEntryLevel consumes the version byte of a payload that starts with entryVersion, and
// returns the level of its format. The caller creates d, so that it need not be on the heap.
func readEntryLevel(d *codec.Decoder) Level {
	level := LevelOf(d.In)
	readVersion(d, entryVersion(level))
	return level
}

// entryVersion returns the version byte of the publishes, ledger entries, seeks and redrives of
// the given feature level. A data group learns the level from them.
func entryVersion(level Level) byte {
	switch {
	case level >= Level5:
		return Version5
	case level == Level4:
		return Version4
	case level == Level3:
		return Version3
	}
	return VersionOf(level)
}

// VersionOf returns the version byte with which a cluster of the given feature level writes
// identities and checkpoints. Later levels did not change their formats.
func VersionOf(level Level) byte {
	if level >= Level2 {
		return Version2
	}
	return Version
}

func decoderOf(in []byte, version byte) *codec.Decoder {
	d := &codec.Decoder{In: in}
	readVersion(d, version)
	return d
}

// readVersion consumes the version byte, and fails d unless it is the expected one.
func readVersion(d *codec.Decoder, version byte) {
	switch v := d.Byte(); {
	case d.Err != nil || v == version:
	case v > max(version, Version2):
		d.Fail(fmt.Errorf("format version %d is not supported: %w", v, ErrNewer))
	default:
		d.Fail(fmt.Errorf("format version %d is not supported; expected version %d", v, version))
	}
}

// DecodeLevel reads a feature level of 2 or more. A level above the given maximum fails
// with ErrNewer.
func DecodeLevel(d *codec.Decoder, highest Level) Level {
	level := d.Byte()
	switch {
	case d.Err != nil:
	case level > highest:
		d.Fail(fmt.Errorf("it needs feature level %d, and this release supports up to level %d: %w", level, highest, ErrNewer))
	case level < Level2:
		d.Fail(fmt.Errorf("feature level %d is invalid here", level))
	}
	return level
}

// LevelRaise is the entry that raises the cluster's feature level. It has no effect if the
// level is already as high.
type LevelRaise struct{ Level Level }

// Encode returns the payload of the entry.
func (e LevelRaise) Encode() []byte { return []byte{Version2, e.Level} }

func decodeLevelRaise(in []byte) (LevelRaise, error) {
	d := newDecoder2(in)
	e := LevelRaise{DecodeLevel(d, MaxLevel)}
	return e, d.End()
}
