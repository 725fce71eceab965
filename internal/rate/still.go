package rate

// Still returns the probability, in parts per million, that a bug is still present. The bug
// appeared in k of n runs, and the given number of clean runs has followed. With no clean
// runs it returns Million.
//
// The bug's failure rate is modelled as Beta(k+1, n-k+1), and the prior probability that it
// was fixed is 50 %.
func Still(k, n, clean int64) int64 {
	if clean <= 0 {
		return Million
	}
	unseen := 1.0 // probability that all clean runs miss the bug if it is present
	for i := range clean {
		unseen *= step(k, n, i)
	}
	return odds(unseen)
}

// Clean returns how many passing runs it takes until a bug seen in k of n runs is at most
// ppm parts per million likely to remain. A ppm below 1 is treated as 1.
func Clean(k, n, ppm int64) int64 {
	unseen := 1.0
	for i := int64(0); ; i++ {
		unseen *= step(k, n, i)
		if odds(unseen) <= max(ppm, 1) {
			return i + 1
		}
	}
}

func step(k, n, i int64) float64 { return float64(n-k+1+i) / float64(n+2+i) }

func odds(unseen float64) int64 { return int64(unseen / (unseen + 1) * Million) }
