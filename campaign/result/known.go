package result

import "pestle/systems/known"

// Known returns the known bug that the finding matches, or nil.
func (f Finding) Known() *known.Bug {
	if f.Bug == "" {
		return nil
	}
	return new(known.Describe(f.Bug))
}
