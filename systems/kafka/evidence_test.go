package kafka

import (
	"encoding/binary"
	"slices"
	"testing"
)

// digestedBatch returns a record batch with the given offsets and an opaque payload.
func digestedBatch(first, last int64, payload string) []byte {
	batch := append(make([]byte, 61), payload...)
	binary.BigEndian.PutUint64(batch, uint64(first))
	binary.BigEndian.PutUint32(batch[8:], uint32(len(batch)-12))
	binary.BigEndian.PutUint32(batch[23:], uint32(last-first))
	return batch
}

func TestBatchDigest(t *testing.T) {
	digest := func(responses ...[]byte) (d batchDigest) {
		for _, data := range responses {
			d.add(data)
		}
		return d
	}
	a, b := digestedBatch(0, 2, "a"), digestedBatch(3, 3, "bb")
	whole := digest(slices.Concat(a, b))
	if whole.next != 4 || whole.batches != 2 {
		t.Errorf("got %+v", whole)
	}
	if split := digest(slices.Concat(a, b[:len(b)-1]), b); split != whole {
		t.Errorf("a response that ends inside a batch gives %+v, want %+v", split, whole)
	}
	if other := digest(a, digestedBatch(3, 3, "bc")); other.crc == whole.crc {
		t.Error("different content gives the same checksum")
	}
	if gap := digest(a, digestedBatch(5, 5, "bb")); gap.next != 3 {
		t.Errorf("the digest continues after a gap: %+v", gap)
	}
}

func FuzzBatchDigest(f *testing.F) {
	f.Add(slices.Concat(digestedBatch(0, 2, "a"), digestedBatch(3, 3, "b")))
	f.Fuzz(func(t *testing.T, data []byte) {
		var d batchDigest
		if d.add(data); d.bytes > int64(len(data)) || d.next < d.batches {
			t.Errorf("got %+v from %d bytes", d, len(data))
		}
	})
}
