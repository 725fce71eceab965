//det:ring0

package scenarios

import (
	"cmp"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/internal/form"
	"pestle/services"
	"pestle/systems/target"
)

// This file is the boundary between a plan and the test of a service.

type (
	// Application is the service under test, as a plan stores it.
	Application = services.Application

	// Standard holds the options of "faults: standard", as a plan stores them.
	Standard = services.Standard
)

// service is all that a scenario or a plan asks of the test of a service. A run without one has the same answers
// as a service that demands nothing.
type service interface {
	Complete(v form.Values, root *form.Node, dir string) (services.Plan, error)
	Check(services.File) error
	Expand(services.File) services.Plan
	Validate() error
	RunsIn(world string) error
	Demands() services.Demands
	Instances() []Process
	Targets(word string) []string
	Timetable() services.Timetable
	WithoutDir() services.Plan
}

// callerTimeout is the default of workload.send.timeout if the inputs bypass the brokers.
const callerTimeout = 5 * second

// Service returns what the test of a service may know of the plan. It is for Pestle's own packages.
func (p Plan) Service() services.Plan {
	w, phases := p.Workload, p.Phases
	s := services.Plan{
		Application: w.Application, Standard: p.Standard,
		Seed: p.Seed, Target: services.Target{Absent: p.Target.Absent()}, HasTimetable: len(p.Faults)+len(phases.Quiet) > 0,
		Workload: services.Workload{
			Topic: w.Topic, RunSuffix: strings.TrimPrefix(w.Topic, p.withoutRunSuffix().Workload.Topic),
			Producers: w.Producers, Consumers: w.Consumers, Tries: w.Tries, Timeout: w.Timeout, MsgTimeout: w.MsgTimeout,
			Idempotent: w.Idempotent, ConsumeAfterChaos: w.ConsumeAfterChaos, HasClientProgram: w.Client == target.ByCommand,
		},
		Phases: services.Phases{
			WarmUpAcks: phases.WarmUpAcks, WarmUpWithin: phases.WarmUpWithin, Chaos: phases.Chaos, Recovery: phases.Recovery, DrainWithin: phases.DrainWithin,
		},
	}
	if p.Compose != nil {
		s.Compose = &services.Project{ReachesNetwork: p.Compose.Allows(AllowNetwork), AllowsPowerLoss: p.Compose.Allows(AllowPowerLoss)}
	}
	if w.Application != nil { // these take time, which the many runs without a service need not spend
		s.Target, s.Others = brokersFor(p.Target), p.harnessCast()
	}
	return s
}

// WithService returns the plan after a change to what Service has returned. It is for Pestle's own packages.
func (p Plan) WithService(s services.Plan) Plan {
	p.Workload.Application, p.Standard = s.Application, s.Standard
	for _, o := range s.Omissions {
		p.Omissions = append(slices.Clip(p.Omissions), Omission{Name: o.Name, Reason: o.Reason, Switch: o.Switch})
	}
	return p
}

// Demands returns what the test of a service asks of the rest of the run. It is for Pestle's own packages.
func (p Plan) Demands() services.Demands { return p.service().Demands() }

func (p Plan) service() service { return p.Service() }

// demands is Plan.Demands, for the questions that depend on nothing but the workload.
func (w Workload) demands() services.Demands { return Plan{Workload: w}.Demands() }

// widest returns the parts of the scenario's plans that no seed changes, with every range at its maximum.
func (s Scenario) widest() Plan {
	return Plan{Target: s.Target, Compose: s.compose, Workload: s.most, Phases: s.phases}
}

func (s Scenario) service() service { return s.widest().service() }

// serviceFile returns the scenario's file, for the keys of a service.
func (s Scenario) serviceFile() services.File {
	return services.File{Values: s.file, Reject: s.contradiction, IsDefault: s.isDefault, AsksForFaults: s.isStandard()}
}

// withServiceFiles completes the scenario's service, whose commands run in dir.
func (s Scenario) withServiceFiles(dir string, root *form.Node) (Scenario, error) {
	completed, err := s.service().Complete(s.file, root, dir)
	if err != nil {
		return s, err
	}
	s.most = s.widest().WithService(completed).Workload
	if demands := completed.Demands(); demands.IsUsers {
		s.properties = distinct(slices.Concat(s.properties, demands.Properties))
	}
	return s, nil
}

// bindDeclarations tells the target under which names a service reaches its topics, and who creates them.
func (s *Scenario) bindDeclarations() {
	names, byService := services.Declarations(s.file)
	for _, n := range names {
		s.Target.Names = append(s.Target.Names, target.Names(n))
	}
	s.Target.Adopted = byService
	s.Target.Undeclared = s.most.demands().OwnInputs
}

// checkService rejects the keys of a service that contradict others.
func (s Scenario) checkService() error {
	file := s.serviceFile()
	for _, t := range s.variants() {
		if r, one := t.OneChannel(); one {
			file.OneChannel = cmp.Or(file.OneChannel, r.With+": "+r.Why)
		}
	}
	return s.service().Check(file)
}

// addService gives a plan the scenario's service. If that chooses the faults, it also sets the pace.
func (s Scenario) addService(p *Plan) {
	p.Workload.Application = s.most.Application
	*p = p.WithService(p.service().Expand(s.serviceFile()))
	if !p.Demands().ChoosesFaults {
		return
	}
	p.Phases.Quiet = nil
	for i := range p.Workload.Producers {
		p.Workload.Producers[i].OnRequest = true
	}
}

// brokersFor describes a target to the test of a service.
func brokersFor(t Target) services.Target {
	kind, _ := t.Describe() // an unknown kind is reported with the target's own keys
	brokers := services.Target{
		Kind: kind.Name, Title: titleOf(kind), URLPrefix: kind.URLPrefix, HasCopier: kind.Copier, NameKeys: kind.Names,
		Absent: t.Absent(), IsPestles: kind.Own && len(t.Running) == 0, Existing: t.Existing(), InProject: t.InProject(),
		Adopted: t.Adopted,
	}
	for _, n := range t.Names {
		brokers.Names = append(brokers.Names, services.Names(n))
	}
	for i, n := range t.Running {
		brokers.Services = append(brokers.Services, n.Service)
		for _, outage := range []faults.Kind{faults.Kill, faults.Stop, faults.Pause} {
			if len(missingCommands(t, i+1, outage)) > 0 {
				brokers.LacksCommands = append(brokers.LacksCommands, outage)
			}
		}
	}
	return brokers
}

// titleOf returns the name of a system as its description spells it, or else "the broker".
func titleOf(kind target.Kind) string {
	for _, word := range strings.Fields(kind.About) {
		word = strings.Trim(word, ",:")
		if strings.EqualFold(word, kind.Name) && !kind.Own {
			return word
		}
	}
	return "the broker"
}

func (s Scenario) isStandard() bool { return s.mode == standardFaults }
