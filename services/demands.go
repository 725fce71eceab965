package services

import (
	"slices"

	"pestle/faults"
	"pestle/workload"
)

// Demands is what the test of a service asks of the rest of a run. The zero value asks nothing.
type Demands struct {
	HasService    bool // the run has a service, which may be a built-in one
	IsUsers       bool // that service is the user's, so the run judges it and not the brokers
	ChoosesFaults bool // the test picks its faults as it goes, so the plan lists none and has no length
	SkipsTime     bool // the run needs a clock that skips idle time

	OwnInputs      bool           // the inputs bypass the brokers, so Pestle has no clients of them
	SendsMalformed bool           // some inputs have no id
	Input          workload.Input // the form of the inputs; the zero value for the workload's usual messages
	Variables      []string       // the environment variables in the headers of the inputs
	Requests       []string       // the curl commands that come before the inputs

	Channel string      // the channel on which the service reads the workload's topic
	Topics  []string    // the topics that the harness reads on OutputChannel: those of the effects, then that of the dead letters
	Names   [][2]string // the names that the brokers must accept, each after its scenario key

	Properties []string  // the properties that follow from the service's promises
	Targets    []string  // the words with which a fault can aim at the service
	Programs   []Service // the programs that the host must start, in order
	Dir        string    // their working directory
}

// Demands returns what the plan's service asks of the rest of the run.
func (p Plan) Demands() Demands {
	a := p.Application
	if a == nil {
		return Demands{}
	}
	d := Demands{
		HasService: true, IsUsers: a.Builtin == "", ChoosesFaults: p.Standard != nil, SkipsTime: p.SkipsTime(),
		OwnInputs: a.OwnInputs(), SendsMalformed: p.Standard != nil && p.Standard.Has(StandardInputs), Input: a.Input,
		Channel: a.Channel, Names: p.brokerNames(),
		Properties: a.properties(), Targets: a.targetWords(), Programs: a.Services(), Dir: a.Dir,
	}
	if a.OwnInputs() && a.Send.HTTP != nil {
		d.Variables = a.HeaderVariables()
		d.Requests = a.Send.HTTP.Before
	}
	for _, e := range p.Effects() {
		d.Topics = append(d.Topics, e.Output)
	}
	d.Topics = slices.DeleteFunc(append(d.Topics, a.DeadLetterTopic()), func(topic string) bool { return topic == "" })
	return d
}

// ProgramOf returns the program of one of the service's processes, or the zero value.
func (d Demands) ProgramOf(p faults.Process) Service {
	i := slices.IndexFunc(d.Programs, func(s Service) bool { return s.Name == p.Service })
	if i < 0 || p.Role != faults.Application {
		return Service{}
	}
	return d.Programs[i]
}
