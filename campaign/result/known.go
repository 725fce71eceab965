package result

import "pestle/systems/known"

// Known returns the known bug that the finding matches, or nil.
func (f Finding) Known() *known.Bug {
	if f.Bug == "" {
		return nil
	}
	return new(known.Describe(f.Bug))
}

// Remark says in parentheses whether another violation in the finding's runs is known. It
// returns "" if that is the same as for the finding.
func (f Finding) Remark(s Symptom) string {
	switch s.Bug {
	case f.Bug:
		return ""
	case "":
		return " (matches no known bug)"
	}
	return " (known bug " + known.Describe(s.Bug).String() + ")"
}
