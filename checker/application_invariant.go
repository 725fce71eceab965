package checker

import "pestle/services/check"

// ApplicationInvariant is the name (slug) of the property application-invariant.
const ApplicationInvariant = check.ApplicationInvariant

func declareApplicationInvariant() declaration {
	return declaration{
		Entry: Entry{
			Slug: ApplicationInvariant, Class: Safety,
			Statement:  "the command application.invariant prints nothing once the application has had its time",
			Needs:      "a run of the command that prints nothing after each standard fault, and at the end",
			Exemptions: "output that ends within the wait for a missing effect; application.promises can let a class of faults break the invariant; while it is broken, no further fault is blamed",
			Headline:   "The application's invariant is broken",
		},
		causes: []Cause{
			{ApplicationInvariant, check.CauseInvariantBroken, "6a47cda3", nil, "invariant broken"},
			{ApplicationInvariant, check.CauseInvariantNeverHeld, "04f9ca8e", nil, "invariant broken before any fault"},
		},
		counters: []Counter{
			{ApplicationInvariant, "invariant-checks", "checks of the invariant", "check of the invariant"},
		},
	}
}
