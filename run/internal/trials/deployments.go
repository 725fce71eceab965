package trials

// deploymentTrials returns the trials that replace or add an instance.
func (r *Runner) deploymentTrials() []*trial { return nil }
