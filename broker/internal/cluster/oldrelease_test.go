package cluster

import (
	"encoding/binary"
	"hash/crc32"
	"strings"
	"testing"

	"pestle/broker/step"
)

// frameOfRelease returns a Welcome from the sender with the given version, and without the given flags.
func frameOfRelease(version, without byte) []byte {
	f := Frame{Cluster: 7, From: senderID, Instance: senderID, To: receiverID, Known: receiverID, Address: "a:1", Levels: Levels{Supported: 4}}
	const levelBytes, sumBytes = 1, 4
	data := f.Append(nil)
	data = data[:len(data)-sumBytes]
	data[1] = version
	data[len(data)-levelBytes-1] &^= without
	data = append(data, Welcome, 0)
	return binary.LittleEndian.AppendUint32(data, crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)))
}

func TestFramesOfOlderReleasesAreRefused(t *testing.T) {
	for name, test := range map[string]struct {
		frame    []byte
		accepted bool
	}{
		"0.9.0 at level 1": {frameOfRelease(3, 0), false},
		"0.10.0":           {frameOfRelease(4, 0), true},
		"0.8.0":            {frameOfRelease(4, sinceRelease090), false},
		"0.2.0":            {frameOfRelease(3, sinceRelease090), false},
		"0.1.0":            {frameOfRelease(1, sinceRelease090), false},
	} {
		end := newLinkEnd(receiverID, 200)
		var fx step.Effects
		for range 3 {
			if from, _ := end.Receive(test.frame, &fx); (from == senderID) != test.accepted {
				t.Errorf("%s: the frame counts as coming from node %d", name, from)
			}
		}
		reportedOnce := len(fx.List) == 1 && strings.Contains(fx.List[0].Line(), "older than 0.10.0")
		if reportedOnce == test.accepted {
			t.Errorf("%s: the node logs %+v", name, fx.List)
		}
	}
}
