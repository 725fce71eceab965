package consensus

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"
)

// appendOf returns an append whose entries have the given sizes. Each entry has a term of its own.
func appendOf(sizes ...int) *pb.Message {
	m := &pb.Message{
		Type: pb.MsgApp.Enum(), From: new(uint64(1)), To: new(uint64(2)), Term: new(uint64(50)),
		Index: new(uint64(100)), LogTerm: new(uint64(10)), Commit: new(uint64(102)),
	}
	for i, size := range sizes {
		m.Entries = append(m.Entries, &pb.Entry{Index: new(uint64(101 + i)), Term: new(uint64(11 + i)), Data: make([]byte, size)})
	}
	return m
}

func TestCutAppendsContinueEachOther(t *testing.T) {
	const limit = 10_000
	header := func(m *pb.Message) [5]uint64 {
		return [...]uint64{uint64(m.GetType()), m.GetFrom(), m.GetTo(), m.GetTerm(), m.GetCommit()}
	}
	for _, x := range []struct {
		name          string
		sizes, counts []int
	}{
		{"no entries", nil, []int{0}},
		{"entries that fit", []int{4000, 4000}, []int{2}},
		{"entries that do not fit", []int{4000, 4000, 4000, 4000, 4000}, []int{2, 2, 1}},
		{"entries above the limit", []int{3 * limit, 10, 3 * limit}, []int{1, 1, 1}},
	} {
		t.Run(x.name, func(t *testing.T) {
			m := appendOf(x.sizes...)
			want, wantHeader := slices.Clone(m.GetEntries()), header(m)
			previous := [2]uint64{m.GetIndex(), m.GetLogTerm()}
			var entries []*pb.Entry
			var counts []int
			for m != nil {
				n, size := leadingEntries(m, limit)
				rest := cutAppend(m, n)
				if got := [2]uint64{m.GetIndex(), m.GetLogTerm()}; got != previous {
					t.Errorf("part %d follows the index and term %v, want %v", len(counts), got, previous)
				}
				if header(m) != wantHeader {
					t.Errorf("part %d has the header %v, want %v", len(counts), header(m), wantHeader)
				}
				if encoded := len(new(Replica).encodeRaft(nil, m, 0)); encoded > size {
					t.Errorf("part %d has %d bytes, but counts as %d", len(counts), encoded, size)
				}
				for _, e := range m.GetEntries() {
					previous = [2]uint64{e.GetIndex(), e.GetTerm()}
					entries = append(entries, e)
				}
				counts = append(counts, len(m.GetEntries()))
				m = rest
			}
			if !slices.Equal(counts, x.counts) {
				t.Errorf("the parts have %v entries, want %v", counts, x.counts)
			}
			if !slices.Equal(entries, want) {
				t.Error("the parts do not hold the append's entries in order")
			}
		})
	}
}

// An append is written as FOLLOWER:INDEX+ENTRIES.
func TestOnlyTheLastOfOverlappingAppendsIsSent(t *testing.T) {
	for given, want := range map[string]string{
		"2:10+5 2:15+5":                      "2:10+5 2:15+5",
		"2:10+5 3:10+5":                      "2:10+5 3:10+5",
		"2:10+5 2:10+5":                      "2:10+5",
		"2:10+5 2:10+0":                      "2:10+5 2:10+0",
		"2:10+9 2:11+8 2:12+7 2:14+5":        "2:14+5",
		"2:10+5 2:15+5 3:15+5 2:12+5 2:17+3": "3:15+5 2:12+5 2:17+3",
	} {
		var messages []*pb.Message
		for text := range strings.FieldsSeq(given) {
			var to, index, n uint64
			if _, err := fmt.Sscanf(text, "%d:%d+%d", &to, &index, &n); err != nil {
				t.Fatal(err)
			}
			messages = append(messages, &pb.Message{To: &to, Index: &index, Entries: make([]*pb.Entry, n)})
		}
		var got []string
		for _, m := range withoutOverlaps(messages) {
			got = append(got, fmt.Sprintf("%d:%d+%d", m.GetTo(), m.GetIndex(), len(m.GetEntries())))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("of %s, %s are sent; want %s", given, got, want)
		}
	}
}
