package step

// Allowance spreads a job over steps, by limiting the work that it does at one instant. The zero value is unused.
type Allowance struct {
	at   int64 // Monotonic time of the work that is counted.
	used int
	wake Deadline
}

// Take counts some units of work. If the limit was reached before, it reports false and asks for another step.
func (a *Allowance) Take(loop *Loop, units, limit int) bool {
	if a.at != loop.Now.Mono {
		a.at = loop.Now.Mono
		a.used = 0
	}
	if a.used >= limit {
		loop.Deadlines.Set(&a.wake, loop.Now.Mono+1, Wake{})
		return false
	}
	a.used += units
	return true
}
