package journal

import "testing"

func TestRangeSums(t *testing.T) {
	data := make([]byte, 300)
	for i := range data {
		data[i] = byte(i * i)
	}
	sums := NewRangeSums(data)
	for to := range len(data) + 1 {
		for from := range to + 1 {
			if got, want := sums.Of(from, to), Sum(data[from:to]); got != want {
				t.Fatalf("the sum of [%d, %d) is %x, want %x", from, to, got, want)
			}
		}
	}
}
