package check

// The names (slugs) of the properties of a service.
const (
	NoLostEffects        = "no-lost-effects"
	NoRepeatedEffects    = "no-repeated-effects"
	NoPhantomEffects     = "no-phantom-effects"
	EffectOrder          = "effect-order"
	ApplicationProgress  = "application-progress"
	ApplicationInvariant = "application-invariant"
)
