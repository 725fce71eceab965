package faults

import (
	"fmt"
	"slices"
	"strings"
)

// Role is the function of a process in a run: broker, producer, consumer or application.
type Role string

// The roles. A process is named after its role: broker-1, producer-2,
// consumer-<channel>-1.
const (
	Broker   Role = "broker"
	Producer Role = "producer"
	Consumer Role = "consumer"

	Application Role = "application" // an instance of an application under test
	Service     Role = "service"     // any other service of a Compose project
)

// RoleOf returns the role that a process name starts with. It returns false if the string
// is not a process name, as for a bare role such as "broker".
func RoleOf(process string) (Role, bool) {
	for _, r := range everyRole() {
		if rest, ok := strings.CutPrefix(process, string(r)+"-"); ok && rest != "" {
			return r, true
		}
	}
	return "", false
}

// roleOf is like RoleOf, but returns "" for an invalid process name.
func roleOf(process string) Role {
	role, _ := RoleOf(process)
	return role
}

// Class groups fault kinds by the component that they break.
type Class string

// The classes of faults.
const (
	OfProcess Class = "process"
	OfDisk    Class = "disk"  // disk failures that a single-disk machine must survive
	OfMedia   Class = "media" // corruption or loss of stored data; only replicated data survives
	OfNetwork Class = "network"
	OfClock   Class = "clock"

	OfOperation Class = "operation" // an operator's procedure of several steps; see IsOperation
)

// kinds is the fault catalog. To add a kind, write its Spec in a new file and list it here.
//
//det:table never written
var kinds = []Spec{
	kill(), stop(), pause(), powerLoss(), outOfMemory(), cpuSlow(), wipe(), replace(), redeploy(),
	diskFull(), diskSlow(), diskStuck(), diskReadError(), diskWriteShort(), fsyncError(), fileError(),
	bitRot(), misdirectedWrite(), lostWrite(), fileDamage(),
	partition(), cut(), clog(), jam(), latency(), loss(), reorder(), duplicate(), corrupt(),
	refuse(), reset(), halfOpen(), silence(), cutConnection(),
	clockJump(), clockDrift(), clockFreeze(),
	upgrade(), rollingRestart(), add(), remove(),
	topics(), reassign(), setReplicas(), admin(), command(),
}

// Kinds returns the catalog.
func Kinds() []Spec { return slices.Clone(kinds) }

// Find returns the description of a kind.
func Find(k Kind) (Spec, bool) {
	for i := range kinds {
		if kinds[i].Kind == k {
			return kinds[i], true
		}
	}
	return Spec{}, false
}

// Spec returns the description of the kind. An unknown kind has no trait.
func (k Kind) Spec() Spec {
	spec, _ := Find(k)
	return spec
}

// check returns an error if f is not a valid fault of this kind.
func (s Spec) check(f Fault) error {
	if f.For < s.MinFor || f.For > s.MaxFor {
		return fmt.Errorf("the duration (key \"for\") is %d ns; a %s fault allows %d..%d ns", f.For, s.Kind, s.MinFor, s.MaxFor)
	}
	if f.Aim < 0 || f.Aim > MaxAim {
		return fmt.Errorf("aim is %d ns; it must be in 0..%d ns", f.Aim, MaxAim)
	}
	if key, why := f.FilePointProblem(); key != "" {
		return fmt.Errorf("%s %s", key, why)
	}
	if err := s.checkParams(f); err != nil {
		return err
	}
	if param, why := s.OptionProblem(f); param != "" {
		return fmt.Errorf("%s %s", param, why)
	}
	role, ok := TargetRole(f.Target)
	switch {
	case !ok:
		return fmt.Errorf("target %q is not a process name such as broker-<n>, producer-<n> or consumer-<channel>-<n>", f.Target)
	case !slices.Contains(s.Roles, role):
		return fmt.Errorf("a %s fault does not apply to a %s", s.Kind, role)
	case f.Away < 0 || f.Away > 0 && !(s.TakesAway && role == Broker):
		return fmt.Errorf("the limit on unavailable brokers (key \"away\") is %d; it must not be negative, and applies only to faults that take a broker down", f.Away)
	}
	return nil
}

const (
	microsecond = int64(1_000)
	millisecond = 1000 * microsecond
	second      = 1000 * millisecond
	minute      = 60 * second
)

func everyRole() []Role   { return []Role{Broker, Producer, Consumer, Application, Service} }
func servers() []Role     { return []Role{Broker, Application, Service} }
func brokersOnly() []Role { return []Role{Broker} }
