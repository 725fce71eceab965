package trials

// callTrials returns the trials that make a call fail.
func (r *Runner) callTrials() []*trial { return nil }
