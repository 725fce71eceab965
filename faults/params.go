package faults

import (
	"fmt"
	"slices"
)

// Unit is the unit of a numeric fault parameter.
type Unit string

// The units of numeric fault parameters.
const (
	InNanoseconds Unit = "ns"
	InPermille    Unit = "permille"
	InPPM         Unit = "ppm"
	InBytes       Unit = "bytes"
	InNumber      Unit = "" // a plain number
	NoNumber      Unit = "-"
)

// Param is one parameter of a kind. Name is its key in plans and scenarios.
type Param struct {
	Name     string
	Unit     Unit // NoNumber for a parameter that is not a number, such as shape
	Is       string
	Min, Max int64 // valid range of a numeric parameter
	Optional bool
}

// Value returns a numeric parameter by its name.
func (f Fault) Value(name string) int64 { return *f.number(name) }

// Set sets a numeric parameter by its name.
func (f *Fault) Set(name string, v int64) { *f.number(name) = v }

func (f *Fault) number(name string) *int64 {
	switch name {
	case "rate":
		return &f.Rate
	case "count":
		return &f.Count
	case "delay":
		return &f.Delay
	case "jitter":
		return &f.Jitter
	case "offset":
		return &f.Offset
	case "drift":
		return &f.Drift
	case "factor":
		return &f.Factor
	case "bytes_per_second":
		return &f.BytesPerSecond
	case "timeout":
		return &f.Timeout
	}
	panic("faults: no numeric parameter is named " + name)
}

// Numbers lists the names of the numeric parameters.
func Numbers() []string {
	return []string{"rate", "count", "delay", "jitter", "offset", "drift", "factor", "bytes_per_second", "timeout"}
}

// Param returns the named parameter and whether this kind accepts it.
func (s Spec) Param(name string) (Param, bool) {
	for _, p := range s.Params {
		if p.Name == name {
			return p, true
		}
	}
	return Param{}, false
}

// checkParams returns an error if a parameter of f is missing, out of range or not accepted
// by this kind.
func (s Spec) checkParams(f Fault) error {
	for _, name := range Numbers() {
		p, takes := s.Param(name)
		v := f.Value(name)
		switch {
		case !takes && v != 0:
			return fmt.Errorf("%s is %d, but a %s fault does not have this parameter", name, v, s.Kind)
		case !takes, v == 0 && (p.Optional || f.FailsCall()):
		case v < p.Min || v > p.Max:
			return fmt.Errorf("%s is %d; a %s fault allows %d..%d", name, v, s.Kind, p.Min, p.Max)
		}
	}
	if err := s.checkPeer(f); err != nil {
		return err
	}
	return s.checkShape(f)
}

func (s Spec) checkPeer(f Fault) error {
	p, takes := s.Param("peer")
	role, isProcess := TargetRole(f.Peer)
	switch {
	case !takes && f.Peer != "":
		return fmt.Errorf("peer is %q, but a %s fault has no peer", f.Peer, s.Kind)
	case !takes, f.Peer == "" && p.Optional:
		return nil
	case !isProcess || !Apart(f.Peer, f.Target):
		return fmt.Errorf("peer %q must name a process other than the target", f.Peer)
	case s.Among != "" && role != s.Among:
		return fmt.Errorf("peer is %q, but a %s fault applies only between %ss", f.Peer, s.Kind, s.Among)
	}
	return nil
}

func (s Spec) checkShape(f Fault) error {
	if s.Kind != Partition {
		if f.Shape != "" || len(f.Side) > 0 || f.Among != "" && !f.MetersRepair() {
			return fmt.Errorf("the keys \"shape\", \"side\" and \"among\" apply only to a %s fault", Partition)
		}
		return nil
	}
	form, ok := FindShape(f.Shape)
	if !ok {
		return fmt.Errorf("unknown shape %q", f.Shape)
	}
	if role, _ := TargetRole(f.Target); f.Among != "" && (f.Among != Broker || role != Broker) || form.Brokers && f.Among != Broker {
		return fmt.Errorf("key \"among\" is %q, which is not valid for the shape %s with the target %s; a partition splits either the brokers or all processes", f.Among, f.Shape, f.Target)
	}
	for i, name := range f.Side {
		role, ok := TargetRole(name)
		switch {
		case !ok || slices.Contains(f.Side[:i], name):
			return fmt.Errorf("the partition's side lists %q, which is not a process name or is listed twice", name)
		case f.Among != "" && role != f.Among:
			return fmt.Errorf("side: %s is not a broker, but this partition splits only brokers", name)
		}
	}
	switch contains := slices.Contains(f.Side, f.Target); {
	case form.SideIs == "" && len(f.Side) > 0:
		return fmt.Errorf("side: the partition shape %s does not take a list of processes", f.Shape)
	case form.SideIs != "" && len(f.Side) == 0:
		return fmt.Errorf("side: shape %s needs %s", f.Shape, form.SideIs)
	case f.Shape == Bridge && contains:
		return fmt.Errorf("side: %s is the bridge between the partition's two halves and must not be on either side", f.Target)
	case f.Shape.splits() && !contains:
		return fmt.Errorf("side: %s, the target, is missing", f.Target)
	case f.Shape == Ring && f.Side[0] != f.Target:
		return fmt.Errorf("side: the ring must begin with %s, the target of the fault", f.Target)
	}
	return nil
}
