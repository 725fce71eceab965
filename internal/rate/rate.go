// Package rate estimates a probability from a small sample: k occurrences in n trials, with
// a 95 % Wilson score interval.
//
//	r := rate.Of(3, 20)
//	fmt.Println(r) // 3 of 20, 15.0 % (95 % confidence interval 5.2 % to 36.0 %)
//
// The Wilson interval stays within 0 to 1 and remains accurate for small samples and for
// rates near 0 or 1, which are typical of test runs. Rates are integers in parts per
// million, so that reports are byte-identical on every machine.
package rate

import (
	"fmt"
	"math"
)

// Million is a probability of 1, in parts per million.
const Million = 1_000_000

// z is the normal quantile for a two-sided 95 % confidence interval.
const z = 1.959963984540054

// Rate is an observed proportion with its 95 % confidence interval.
type Rate struct {
	K    int64 `json:"k"`    // number of occurrences
	N    int64 `json:"n"`    // number of trials
	Low  int64 `json:"low"`  // lower bound of the interval, in parts per million
	High int64 `json:"high"` // upper bound of the interval, in parts per million
}

// Of returns the rate of k occurrences in n trials. If n is 0, the interval is 0 to 100 %.
// Of panics unless 0 ≤ k ≤ n.
func Of(k, n int64) Rate {
	low, high := Wilson(k, n)
	return Rate{K: k, N: n, Low: low, High: high}
}

// Wilson returns the ends of the 95 % Wilson score interval of k in n, in parts
// per million. It panics unless 0 ≤ k ≤ n.
func Wilson(k, n int64) (low, high int64) {
	if k < 0 || k > n {
		panic(fmt.Sprintf("rate: %d occurrences in %d trials: must be between 0 and the number of trials", k, n))
	}
	if n == 0 {
		return 0, Million
	}
	hits, tries := float64(k), float64(n)
	middle := hits + z*z/2
	half := z * math.Sqrt(hits*(tries-hits)/tries+z*z/4)
	low = max(0, int64(math.Round((middle-half)/(tries+z*z)*Million)))
	high = min(Million, int64(math.Round((middle+half)/(tries+z*z)*Million)))
	return low, high
}

// Share returns K/N in parts per million, rounded down, or 0 if N is 0.
func (r Rate) Share() int64 {
	if r.N == 0 {
		return 0
	}
	return int64(float64(r.K) / float64(r.N) * Million)
}

// String formats the rate and its confidence interval as percentages.
func (r Rate) String() string {
	if r.N == 0 {
		return "0 of 0"
	}
	return fmt.Sprintf("%d of %d, %s (95 %% confidence interval %s to %s)", r.K, r.N, percent(r.Share()), percent(r.Low), percent(r.High))
}

// percent formats parts per million as a percentage with one decimal.
func percent(ppm int64) string {
	tenths := (ppm + 500) / 1000
	return fmt.Sprintf("%d.%d %%", tenths/10, tenths%10)
}
