package reports

import "pestle/checker"

// describeObligations returns the verbose summary's line about a property's obligations and
// bounds, or "" if there is none.
func describeObligations(p checker.Property) string {
	switch {
	case p.Obligations == nil:
		return ""
	case len(p.Bounds) > 0:
		return p.Obligations.String() + "; bounds: " + p.Bounds.String()
	}
	return p.Obligations.String()
}

// usedExcuses returns the causes that excused an obligation or extended a deadline of any
// property.
func usedExcuses(properties []checker.Property) (list []checker.Excuse) {
	for _, x := range checker.Excuses() {
		for _, p := range properties {
			if o := p.Obligations; o != nil && o.Excused[x.Code]+o.Extended[x.Code] > 0 {
				list = append(list, x)
				break
			}
		}
	}
	return list
}
