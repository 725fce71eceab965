package appnote

// MostAttempts is the number of attempts at one input after which no more are counted.
const MostAttempts = 1000

// Attempts holds the times of the attempts at one input, in order.
type Attempts []int64

// LongestPause returns the longest time between two consecutive attempts, or 0.
func (a Attempts) LongestPause() (longest int64) {
	for i := 1; i < len(a); i++ {
		longest = max(longest, a[i]-a[i-1])
	}
	return longest
}

// GoOn reports whether the input was still coming back at the end of a watch of the given length. The last
// attempt must lie in its second half, and a pause of twice the longest one counts as the end.
func (a Attempts) GoOn(end, length int64) bool {
	if len(a) >= MostAttempts {
		return true
	}
	if len(a) < 2 {
		return false
	}
	since := end - a[len(a)-1]
	return 2*since < length && since <= 2*a.LongestPause()
}

// BackOff reports whether the last pause was longer by half than each earlier one, of which there are several.
func (a Attempts) BackOff() bool {
	const fewest = 4
	last := len(a) - 1
	return len(a) >= fewest && 2*(a[last]-a[last-1]) > 3*a[:last].LongestPause()
}
