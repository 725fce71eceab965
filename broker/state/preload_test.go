package state

import (
	"bytes"
	"strconv"
	"testing"
)

func TestPreloadReadsKeysAsTheyArrive(t *testing.T) {
	const keys, recordBytes = 500, 40
	g := &Group{Level: Level4, Partitions: []*Partition{{ID: 1, Topic: "a"}, {ID: 2, Topic: "b"}}}
	for i := range keys {
		g.admit(g.Partitions[i%2], Run{Count: 1, Sequence: KeySequence(strconv.Itoa(i))}, int64(i))
	}
	checkpoint := g.Checkpoint()
	for _, piece := range []int{1, 7, 1000} {
		var x Preload
		for end := piece; end < len(checkpoint); end += piece {
			x.Read(checkpoint[:end], nil)
			if unread := min(end, x.end) - x.at; end > recordBytes && (x.end == 0 || unread > recordBytes) {
				t.Fatalf("pieces of %d bytes: %d of the first %d bytes wait for the last step", piece, unread, end)
			}
		}
		loaded, err := x.LoadGroup(checkpoint, nil)
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(loaded.Checkpoint(), checkpoint) {
			t.Errorf("pieces of %d bytes: the loaded state differs", piece)
		}
		if !loaded.Partitions[1].Remembers(KeySequence("499"), keys) {
			t.Errorf("pieces of %d bytes: the last key is not found", piece)
		}
	}
}
