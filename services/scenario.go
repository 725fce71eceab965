package services

import (
	"cmp"
	"slices"

	"pestle/internal/form"
)

// This file reads and checks a service's part of a scenario.

// Key is the scenario key that describes a service.
const Key = applicationKey

// FaultsWord is the value of the key faults that selects the standard faults.
const FaultsWord = standardKey

// Keys returns the scenario keys of a service.
func Keys() []form.Key { return append(applicationKeys(), standardKeys()...) }

// DefaultFaults returns the YAML of the faults of a scenario that has a service and lists none. It returns ""
// for a scenario without a service.
func DefaultFaults(root *form.Node, hasBrokers bool) string {
	switch {
	case root.At(applicationKey) == nil:
		return ""
	case hasBrokers:
		return defaultApplicationFaults + defaultBrokerOutages
	}
	return defaultApplicationFaults
}

// DefaultPace returns the YAML of the defaults that the standard faults replace, or "" if a scenario has
// other faults.
func DefaultPace(root *form.Node) string {
	if root.At("faults").Says(standardKey) {
		return standardDefaults
	}
	return ""
}

// Declarations returns the literal names of a scenario's topics, and reports whether its service creates them.
func Declarations(v form.Values) (names []Names, byService bool) {
	a := Read(v)
	return literalNames(v, a), a != nil && v.Text(declaredByKey) == declaredByService
}

// File is a scenario file whose keys are each valid on their own.
type File struct {
	form.Values

	Reject        func(path, format string, args ...any) error // returns an error about a key, with its position
	IsDefault     func(path string) bool                       // reports whether the user has not written a value
	AsksForFaults bool                                         // the scenario selects the standard faults
	OneChannel    string                                       // says with which setting a topic has only one channel, and why; or ""
}

// scenario is a plan together with the file that it comes from.
type scenario struct {
	Plan
	File
}

// reader reads the free-form keys of a service.
type reader struct{ form.FreeReader }

func (s scenario) hasKey(path string) bool {
	_, given := s.Where[path]
	return given
}

// Complete returns the plan with the free-form keys of its application, whose commands run in dir.
func (p Plan) Complete(v form.Values, root *form.Node, dir string) (completed Plan, err error) {
	if a := p.Application; a != nil && a.Builtin == "" {
		p.Application, err = a.complete(v, root, dir, p.Target.Services)
	}
	return p, err
}

// Check returns an error for the first key of the service that contradicts another one of the file.
func (p Plan) Check(f File) error {
	s := scenario{p, f}
	if err := s.checkAbsentTarget(); err != nil {
		return err
	}
	if key, why := p.composeContradiction(); key != "" {
		return s.Reject(key, "%s", why)
	}
	return cmp.Or(s.checkApplication(), s.checkStandard())
}

// Expand returns the plan with the file's standard faults, if it has them, and with its omissions.
func (p Plan) Expand(f File) Plan {
	scenario{p, f}.addStandard(&p)
	p.Omissions = append(slices.Clip(p.Omissions), p.Application.relaxedPromises()...)
	return p
}
