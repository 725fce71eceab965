package app

import (
	"pestle/services"
	"pestle/services/internal/outside"
)

// This file gives the host of a Compose project its stand-in for outside hosts.

type (
	// StandIn answers a service's calls to hosts outside its project, and records those that are its effects.
	StandIn = outside.StandIn

	// Surroundings is what a StandIn must know of the project.
	Surroundings = outside.Surroundings
)

// The files in Surroundings.TrustDir from which a service learns to trust the StandIn.
const (
	TrustPEM  = outside.PEMFile
	TrustJava = outside.JavaFile
)

// NewStandIn returns the StandIn of a plan, and reports whether the plan relies on it. If it does not, a
// run can do without one.
func NewStandIn(plan services.Plan, around Surroundings) (standIn *StandIn, isNeeded bool, err error) {
	responses, calls := plan.OutsideCalls()
	standIn, err = outside.New(outside.Options{Responses: responses, Effects: calls, Surroundings: around})
	return standIn, len(responses)+len(calls) > 0, err
}
