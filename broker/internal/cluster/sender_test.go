package cluster

import "testing"

// The transport authenticates the sender that SenderOf returns, and the core believes the
// one that DecodeFrame returns.
func FuzzSenderOf(f *testing.F) {
	f.Add([]byte{})
	f.Add(Frame{Cluster: 7, From: 3, Instance: 9, To: 1}.Append(nil))
	f.Add(Frame{Cluster: 1 << 63, From: 1 << 40, Instance: 9, To: 1, Address: "b:1"}.Append(nil))
	f.Fuzz(func(t *testing.T, data []byte) {
		sender := SenderOf(data)
		if frame, err := DecodeFrame(data); err == nil && frame.From != sender {
			t.Fatalf("SenderOf returns %d for a frame from node %d", sender, frame.From)
		}
	})
}
