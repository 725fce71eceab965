package trials

// badInputTrials returns the trials that send a malformed input.
func (r *Runner) badInputTrials() []*trial { return nil }
