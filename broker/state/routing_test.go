package state

import "testing"

// The expected values are those of Kafka's own test of its Java client's hash.
func TestKeysAreHashedAsInKafka(t *testing.T) {
	for key, want := range map[string]int32{
		"21": -973932308, "foobar": -790332482, "a-little-bit-long-string": -985981536, "abc": 479470107,
		"a-little-bit-longer-string": -1486304829, "lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8": -58897971,
	} {
		if got := int32(murmur2([]byte(key))); got != want {
			t.Errorf("murmur2(%q) = %d, want %d", key, got, want)
		}
		topic := &Topic{Others: make([]Placement, 6)}
		if got := topic.Route([]byte(key)); got != int(want&0x7fffffff)%7 {
			t.Errorf("key %q goes to partition %d of 7", key, got)
		}
	}
}
