package report

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/services"
	"pestle/workload"
)

// This file collects from the history what was tested of an application.

// Application says what a run tested of the user's application.
type Application struct {
	Standard  bool       `json:"standard"`           // the run had standard faults; otherwise it has no steps and no trials
	Untraced  string     `json:"untraced,omitempty"` // why some instance could not be traced
	Steps     []Step     `json:"steps"`
	Trials    []Trial    `json:"trials"`
	Instances []Instance `json:"instances"`
	Clock     *Clock     `json:"clock,omitempty"` // nil unless the plan skips idle time

	Effects []string `json:"effects,omitempty"` // names of the effects that each input must have, if application.effects is a list

	OverBudget int `json:"over_budget,omitempty"` // number of standard faults that standard.budget has left to other seeds

	FailingInputs []FailingInput `json:"failing_inputs,omitempty"` // the inputs that kept failing, with what became of them

	input         workload.Input
	programs      []string                     // names of the processes that are no stores
	waits         map[appnote.Wait]waitLengths // of the drain and the recovery; nil without standard faults
	listsPending  bool                         // the scenario has application.pending
	mayLackBroker bool                         // nothing in the scenario uses the broker that the run starts
	hasOverdue    bool                         // some input has had its full wait in vain
	senderHung    bool
	caveats       []string // sentences about what differed from production, such as outside calls without an answer
	begun         []string // the distinct names with which trials began
	hangs         []int    // the indexes of the trials in which only TCP would have ended a silence, and late
	tcpLimit      int64    // the longest time for which the application would have left it to TCP to end a silence
	silence       int      // the index of that trial
	left          int      // the number of standard faults that were still expected at the end of the history
	learned       bool     // the run got as far as looking for steps
}

// waitLengths has the length of a wait in ns, and that of its extension if time is skipped.
type waitLengths struct{ usual, long int64 }

// Step is one write that the application makes for an input.
type Step struct {
	Number     int    `json:"number"`                // from 1
	Process    string `json:"process,omitempty"`     // name in application.processes
	Name       string `json:"name"`                  // description of the write
	Sample     string `json:"sample,omitempty"`      // excerpt of the data
	ByPosition bool   `json:"by_position,omitempty"` // the data is hidden, so only its destination and order identify the step

	answers bool // it is the response to the caller
}

// Trial is one of the standard faults.
type Trial struct {
	Name       string `json:"name"`            // the fault's name, as in a violation's trial and the scenario key standard.only
	What       string `json:"what"`            // description of the fault
	Class      string `json:"class,omitempty"` // its class of faults
	Step       int    `json:"step,omitempty"`  // number of the step that it was aimed at
	Input      string `json:"input,omitempty"` // the input that it met, if that is known
	TookEffect bool   `json:"took_effect"`
	Unfinished bool   `json:"unfinished,omitempty"` // whether the run ended before the fault's inputs and the recovery had been checked

	Delay          int64  `json:"delay,omitempty"`           // the longest time in ns for which an input waited for its effect after the fault's end
	DelayedInput   string `json:"delayed_input,omitempty"`   // that input
	DelayUncertain bool   `json:"delay_uncertain,omitempty"` // whether the delay may have been over a tenth longer

	foundAfter int64 // the time from the send of that input until its effect was found
}

// Instance is one process of the application, or the one that sends its inputs.
type Instance struct {
	Name      string   `json:"name"`
	Log       []string `json:"log,omitempty"`       // its last lines when it had stopped working, or else at the end
	Unchecked bool     `json:"unchecked,omitempty"` // it does not work alone, so its recovery was not checked
}

// Tally builds an Application from a history. All its methods accept nil, which stands for a run without a service of the user's.
type Tally struct {
	Application
	service   map[string]string   // the program of each instance that is no store
	handlers  map[string][]string // by input, the last instance of each program that handled it
	effects   map[string][]int64  // times of the effects by instance; "" has all of them
	delays    delays
	attempts  attemptLog
	following int  // the trials that were expected after the latest one
	closes    bool // each trial ends with a note
}

// NewTally returns an empty Tally, or nil.
func NewTally(plan services.Plan) *Tally {
	a := plan.Application
	if a == nil || a.Builtin != "" {
		return nil
	}
	t := &Tally{service: map[string]string{}, handlers: map[string][]string{}, effects: map[string][]int64{}}
	t.Application = Application{
		Standard: plan.Standard != nil, input: a.Input,
		Steps: []Step{}, Trials: []Trial{}, Instances: []Instance{},
	}
	for _, e := range a.Effects {
		t.Effects = append(t.Effects, e.Name)
	}
	t.mayLackBroker = plan.Target.IsPestles && a.OwnInputs() && plan.OutputTopic() == ""
	t.listsPending = len(a.Pending) > 0
	if s := plan.Standard; s != nil {
		t.waits = map[appnote.Wait]waitLengths{
			appnote.DrainWait:    {plan.Phases.DrainWithin, s.Long.Drain},
			appnote.RecoveryWait: {plan.RecoverWithin(), s.Long.Recovery},
		}
	}
	t.delays.effects = t.Effects
	t.delays.pending = map[string]*pendingInput{}
	if plan.SkipsTime() {
		t.Clock = &Clock{}
	}
	for _, p := range plan.Instances() {
		if !p.Store {
			t.service[p.Name] = p.Service
			if !slices.Contains(t.programs, p.Service) {
				t.programs = append(t.programs, p.Service)
			}
		}
	}
	return t
}

// Observe takes in the next line of the history.
func (t *Tally) Observe(e *history.Event) {
	if t == nil {
		return
	}
	if t.Clock != nil {
		t.Clock.observe(e)
	}
	t.addDelay(t.delays.observe(e))
	t.observeAttempts(e)
	switch n := e.AppNote().(type) {
	case appnote.Overdue:
		t.hasOverdue = true
	case appnote.Untraced:
		t.Untraced = cmp.Or(t.Untraced, n.Why)
	case appnote.Step:
		t.Steps = append(t.Steps, Step{Number: n.Number, Process: n.Service, Name: n.Name, Sample: n.Sample, ByPosition: n.ByPosition, answers: n.Medium == appnote.Caller})
	case appnote.Unanswered:
		t.caveats = append(t.caveats, n.Why)
	case appnote.Caveat:
		if n.Kind != appnote.RepeatsHidden { // the verdict has that one, where it matters
			t.caveats = append(t.caveats, n.Text)
		}
	case appnote.Closed:
		t.closeTrial()
	case appnote.TrialBegan:
		t.left = n.Following + 1
		t.following = n.Following
		if !slices.Contains(t.begun, n.Name) {
			t.begun = append(t.begun, n.Name)
		}
	case appnote.SenderHung:
		t.senderHung = true
	case appnote.Restored:
		t.addSilence(n.TCPLimit)
	case appnote.Learned:
		t.learned = true
	case appnote.Struck:
		t.addTrial(n.Trial, true)
	case appnote.Missed:
		t.addTrial(n.Trial, false)
	case appnote.OverBudget:
		t.OverBudget += n.Trials
	case appnote.Dependent:
		t.instance(n.Instance).Unchecked = true
	case appnote.LogTail:
		if in := t.instance(n.Process); in.Log == nil && n.Lines != "" {
			in.Log = strings.Split(n.Lines, "\n")
		}
	case appnote.Handled:
		t.addHandler(n.Input, n.Instance)
	case appnote.Logged:
		t.addHandler(n.Input, n.Instance)
	case appnote.Effect:
		for _, name := range append(t.handlers[n.Input], "") {
			t.effects[name] = append(t.effects[name], e.T)
		}
		delete(t.handlers, n.Input)
	}
}

func (t *Tally) addTrial(trial appnote.Trial, tookEffect bool) {
	t.left = t.following
	if last := len(t.Trials) - 1; last >= 0 && t.Trials[last].Name == trial.Name {
		t.Trials[last].Unfinished = t.closes
		t.Trials[last].What = trial.What // the note corrects an earlier one
		return
	}
	t.Trials = append(t.Trials, Trial{Name: trial.Name, What: trial.What, Class: string(trial.Class), Step: trial.Step, Input: trial.Input, TookEffect: tookEffect, Unfinished: t.closes})
}

// closeTrial records that the latest trial, or else the warm-up, is over.
func (t *Tally) closeTrial() {
	t.closes = true
	t.left = t.following
	for i := range t.Trials {
		t.Trials[i].Unfinished = false
	}
}

// addSilence records how long TCP would have taken to end the silence of the latest trial.
func (t *Tally) addSilence(tcpLimit int64) {
	last := len(t.Trials) - 1
	if last < 0 || tcpLimit <= mentionedTCPLimit {
		return
	}
	if !slices.Contains(t.hangs, last) {
		t.hangs = append(t.hangs, last)
	}
	if tcpLimit > t.tcpLimit {
		t.tcpLimit = tcpLimit
		t.silence = last
	}
}

// addDelay keeps a delay if it is the longest of its trial.
func (t *Tally) addDelay(found Trial) {
	for i := range t.Trials {
		if trial := &t.Trials[i]; trial.Name == found.Name && found.Delay > trial.Delay {
			trial.Delay = found.Delay
			trial.DelayedInput = found.DelayedInput
			trial.DelayUncertain = found.DelayUncertain
			trial.foundAfter = found.foundAfter
		}
	}
}

// addHandler records that an instance is the latest of its program to have handled an input.
func (t *Tally) addHandler(input, instance string) {
	if service, works := t.service[instance]; works {
		others := slices.DeleteFunc(t.handlers[input], func(name string) bool { return t.service[name] == service })
		t.handlers[input] = append(others, instance)
	}
}

func (a *Application) instance(name string) *Instance {
	i := slices.IndexFunc(a.Instances, func(in Instance) bool { return in.Name == name })
	if i < 0 {
		i, a.Instances = len(a.Instances), append(a.Instances, Instance{Name: name})
	}
	return &a.Instances[i]
}

// Result returns what was tested, or nil.
func (t *Tally) Result() *Application {
	if t == nil {
		return nil
	}
	return &t.Application
}

// Series has the times of the effects of one instance, or those of all if Instance is "".
type Series struct {
	Instance string
	Times    []int64
}

// Series returns all effects and, where tracing or logs show who handled the inputs, those of each instance.
func (t *Tally) Series() []Series {
	if t == nil {
		return nil
	}
	list := []Series{{"", t.effects[""]}}
	if len(t.service) > 1 && len(t.effects) > 1 {
		for _, name := range slices.Sorted(maps.Keys(t.service)) {
			list = append(list, Series{name, t.effects[name]})
		}
	}
	return list
}

// QuietWaits returns the long waits without work of a run that has skipped time.
func (t *Tally) QuietWaits() []Span {
	if t == nil || t.Clock == nil || t.Clock.Skipped == 0 {
		return nil
	}
	return t.Clock.quiet
}
