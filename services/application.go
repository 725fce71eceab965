package services

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pestle/history"
	"pestle/internal/form"
	"pestle/internal/phrase"
	"pestle/internal/worlds"
	"pestle/services/check"
	"pestle/workload"
)

// This file handles the scenario key application.

// Application is a program of the user's that reads the workload's topic on its own channel,
// and leaves an effect for each message. It speaks no protocol of Pestle's.
type Application struct {
	Command   []string          `json:"command"`       // The program and its arguments, with placeholders.
	Dir       string            `json:"dir"`           // Absolute path of the working directory of all its commands. The plan hash ignores it.
	Env       map[string]string `json:"env,omitempty"` // Variables that are added to the environment of all its commands.
	Instances int               `json:"instances"`
	Channel   string            `json:"channel"`
	Input     workload.Input    `json:"input"`
	Prepare   []string          `json:"prepare,omitempty"` // Command that runs once before the run.
	Send      *Send             `json:"send,omitempty"`    // How inputs are sent; nil for Pestle's own client.

	Ready     *Readiness `json:"ready,omitempty"`     // The check for the instances of Command, or nil.
	Processes []Service  `json:"processes,omitempty"` // Named programs. With them, Command may be empty; see Services.

	// Builtin names a program of Pestle's own that runs in place of Command, or is "". It reads
	// the workload's usual messages, so it has no Input.
	Builtin string `json:"builtin,omitempty"`

	// Effects lists the named effects that each input must have, if the scenario has a list. Guarantee is
	// then the strictest of theirs; see Plan.Effects.
	Effects []Effect `json:"effects,omitempty"`

	// Exactly one of Effects, List, Output and Calls is set.
	List   []string `json:"list,omitempty"`    // Command that prints one line for each effect.
	Output string   `json:"output,omitempty"`  // Topic that gets one message for each effect.
	ListIn string   `json:"list_in,omitempty"` // The Compose service in which List and Prepare run, or "".

	Calls   CallPattern       `json:"calls,omitempty"`   // The calls to outside hosts that are the effects, such as "POST api.stripe.com/v1/charges".
	Outside []OutsideResponse `json:"outside,omitempty"` // The responses to calls to outside hosts. The first match applies.

	Guarantee  string `json:"guarantee"`              // What the application promises, such as exactly-once; see history.EffectsExactlyOnce.
	OrderByKey bool   `json:"order_by_key,omitempty"` // Whether inputs with one key have their effects in order.

	// Promises lists, by class of faults, all that the application promises for that class. A class
	// that is missing has its defaults.
	Promises map[string][]string `json:"promises,omitempty"`

	DeadLetters *DeadLetters `json:"dead_letters,omitempty"` // Where the inputs that it gives up are, or nil.

	Invariant []string `json:"invariant,omitempty"` // Command that prints what is wrong in the application's data, or nil.

	Pending []string `json:"pending,omitempty"` // Command that prints the ids of the inputs that still wait in its queue, or nil.
}

const (
	applicationKey = "application"
	builtinCopier  = "copier"
	maxInstances   = 16
	maxInputKeys   = 100_000
	maxInput       = 64 << 10

	// defaultApplicationFaults replaces the default faults in a scenario with an application.
	defaultApplicationFaults = `
faults:
  - {kind: kill, target: application, times: 10, for: 100ms..300ms, aim: 0ms..50ms, chance: 99.9%}
  - {kind: stop, target: application, times: 2, for: 100ms..300ms, aim: 0ms..50ms, chance: 99.9%}
`
	// defaultBrokerOutages are added to those unless the target is absent.
	defaultBrokerOutages = `  - {kind: pause, target: broker, times: 2, for: 1200ms..1500ms, chance: 99.9%}
  - {kind: kill, target: broker, times: 3, for: 200ms..500ms, aim: 0ms..50ms, chance: 99.9%}
`
)

func guarantees() []string {
	return []string{history.EffectsAtLeastOnce, history.EffectsExactlyOnce, history.EffectsOncePerCopy}
}

func applicationKeys() []form.Key {
	command := func(path string, required bool, about string) form.Key {
		return form.Key{Path: path, Shape: form.Command, Lo: 1, Hi: form.MaxCommandWords, Required: required, About: about}
	}
	return withEffectItems(slices.Concat([]form.Key{
		{Path: applicationKey, Shape: form.Map, About: "Your own service, which reads workload.topic with any client library. Pestle starts it, injects faults into it, and checks its effects. It requires real processes."},
		{Path: "application.builtin", Shape: form.Choice, Choices: []string{builtinCopier}, About: "A program of Pestle's own that runs in place of application.command, to test the broker's exactly-once processing. The copier, which exists for Kafka, copies the workload's messages to application.effects.topic in transactions that also commit its offsets. Its default guarantee is once-per-copy."},
		command("application.command", false, "The command that runs one instance in the foreground, in the directory of the scenario file. It is required unless application.service, application.processes or application.builtin is set. No shell reads it. Pestle replaces {addresses}, {address}, {host}, {port}, {url}, {http}, {topic}, {channel}, {output}, {instance}, {data}, {here} and {release}, and also sets them as variables such as PESTLE_APP_ADDRESSES. {url} is the first broker with its scheme and login, such as amqp://guest:guest@HOST:PORT. {listen}, or {listen.host} and {listen.port}, is a free address for the instance, which stays the same after a restart."),
		{Path: "application.env", Shape: form.Any, Form: "a mapping of names to single values", About: "Variables that are added to the environment of the application's commands. The values can have the same placeholders."},
		{Path: "application.instances", Shape: form.Number, Lo: 1, Hi: maxInstances, Default: "1", About: "The number of processes, which are named application-1, application-2 and so on. An instance that exits is restarted."},
		{Path: "application.channel", Shape: form.Name, Default: "app", About: "The channel or consumer group that the instances share. Pestle's own consumers use the channels in workload.channels."},
		{Path: "application.input", Shape: form.Text, Hi: maxInput, Default: `{"id":"{id}","key":"{key}"}`, About: "The body of each message, in place of workload.payload. Pestle replaces {id} with the message's id, {key} with its key, and {number} with its producer's counter. It must contain {id}."},
		{Path: "application.keys", Shape: form.Number, Lo: 1, Hi: maxInputKeys, Default: "8", About: "The number of different keys. With Kafka, the key is also the record's key, and selects the partition."},
		command("application.prepare", false, "A command that runs once before the brokers start, for example to empty the application's store. If application.processes has stores, it runs when they are ready. It must succeed within two minutes."),
		{Path: effectsKey, Shape: form.Map, OrList: true, Lo: 1, Hi: maxEffects, Required: true, About: "Where the application's effects appear. Set exactly one of command, topic and calls. If each input must have several effects, list one such mapping for each, with a name."},
		command("application.effects.command", false, "A command that prints one line for each effect in the store, oldest first. Each line contains the ids of its inputs. The command runs twice a second, and with faults: standard as often as a quarter of the time allows."),
		{Path: "application.effects.topic", Shape: form.Text, Hi: MaxLiteralName, About: "A topic to which the application publishes one message for each input. Each message contains the id of its input. Pestle creates the topic, and reads only committed messages."},
	}, outsideKeys(), nameKeys(), sendKeys(), serviceKeys(), projectApplicationKeys(), []form.Key{
		{Path: "application.guarantee", Shape: form.Choice, Choices: guarantees(), Default: history.EffectsAtLeastOnce, About: "How many effects an input may have. With exactly-once it has one, even if a producer's retry stored it twice. With once-per-copy, such an input may have one effect for each copy, as with Kafka's transactions."},
		{Path: "application.order", Shape: form.Choice, Choices: []string{"none", "by-key"}, Default: "none", About: "With by-key, inputs with the same key must have their first effects in the order in which they were published."},
	}, invariantKeys(), promiseKeys(), pendingKeys()))
}

// Read returns the application of a scenario, or nil. Plan.Complete adds its directory and its free-form keys.
func Read(v form.Values) *Application {
	if v.Has("application.builtin") {
		a := &Application{
			Builtin: v.Text("application.builtin"), Instances: int(v.Number("application.instances")), Channel: v.Text("application.channel"),
			Guarantee: history.EffectsOncePerCopy,
		}
		if v.Has("application.guarantee") {
			a.Guarantee = v.Text("application.guarantee")
		}
		a.readEffects(v)
		return a
	}
	if !v.Has("application.command") && v.Count(servicesKey) == 0 && v.Where["application.service"] == "" {
		return nil
	}
	a := &Application{
		Command: v.List("application.command", nil), Instances: int(v.Number("application.instances")), Channel: cmp.Or(v.Text("application.group"), v.Text("application.channel")),
		Input: inputOf(v), Send: sendOf(v), DeadLetters: deadLettersOf(v),
		Prepare: v.List("application.prepare", nil), Guarantee: v.Text("application.guarantee"), OrderByKey: v.Text("application.order") == "by-key",
		Invariant: v.List(invariantKey, nil), Pending: v.List(pendingKey, nil),
	}
	a.readEffects(v)
	return a
}

// complete returns the application with its free-form keys and the absolute path of its directory.
// brokers lists the Compose services of the brokers.
func (a Application) complete(v form.Values, root *form.Node, dir string, brokers []string) (*Application, error) {
	r := &reader{form.FreeReader{Values: v}}
	a.Effects = slices.Clone(a.Effects)
	n := root.At(applicationKey)
	a.Dir, a.Env = dir, r.Mapping("application.env", n.At("env"))
	a.Ready, a.Processes = r.readiness("application.ready", n.At("ready")), r.services(n.At("processes"))
	if a.OwnInputs() && a.Send.HTTP != nil {
		r.request(a.Send.HTTP, n.At("send").At("http"))
	}
	a.Outside = r.outsideResponses(n.At("outside"))
	a.Promises = r.promises(n.At("promises"))
	r.addProjectServices(&a, n, brokers)
	r.markInMemory(&a, n.At("in_memory"))
	return &a, r.Err
}

// properties lists the properties that follow from the application's promises. a may be nil.
func (a *Application) properties() []string {
	if a == nil {
		return nil
	}
	list := []string{check.NoLostEffects}
	if a.repeatsCount() {
		list = append(list, check.NoRepeatedEffects)
	}
	list = append(list, check.NoPhantomEffects)
	if a.OrderByKey {
		list = append(list, check.EffectOrder)
	}
	if len(a.Invariant) > 0 {
		list = append(list, check.ApplicationInvariant)
	}
	return append(list, check.ApplicationProgress)
}

// applicationContradiction returns the first invalid key of the application, and a
// clause that says why.
func (p Plan) applicationContradiction() (key, why string) {
	a, w := p.Application, p.Workload
	if a == nil {
		return "", ""
	}
	if key, why := a.servicesContradiction(); key != "" {
		return key, why
	}
	if key, why := a.promisesContradiction(w.Topic); key != "" {
		return key, why
	}
	if key, why := a.effectsContradiction(w.Topic); key != "" {
		return key, why
	}
	switch {
	case slices.ContainsFunc(w.Consumers, func(c workload.ConsumerPlan) bool { return c.Channel == a.Channel }):
		return "channel", fmt.Sprintf("is %.64q; it must be a channel that is not in workload.channels, or Pestle's consumers would take the application's messages", a.Channel)
	case a.Instances < 1 || a.Instances > maxInstances:
		return "instances", fmt.Sprintf("must be in 1..%d", maxInstances)
	case !slices.Contains(guarantees(), a.Guarantee):
		return "guarantee", "must be one of " + strings.Join(guarantees(), ", ")
	case a.Builtin == builtinCopier && a.Output != "":
		return "", ""
	case a.Builtin != "":
		return "builtin", "must be " + builtinCopier + ", with its effects in a topic"
	case a.Input.Keys < 1 || a.Input.Keys > maxInputKeys:
		return "keys", fmt.Sprintf("must be in 1..%d", maxInputKeys)
	}
	return a.inputContradiction(w.Topic)
}

// validateApplication checks the application of a plan.
func (p Plan) validateApplication() error {
	if key, why := p.applicationContradiction(); key != "" {
		return fmt.Errorf("workload: application.%s %s", key, why)
	}
	if a := p.Application; a != nil && a.Builtin == "" && !strings.HasPrefix(a.Dir, "/") {
		return fmt.Errorf("workload: application.dir is %.200q; it must be an absolute path", a.Dir)
	}
	return nil
}

// checkApplication rejects the keys that cannot be combined with an application.
func (s scenario) checkApplication() error {
	switch a := s.Application; {
	case a == nil && s.hasKey(applicationKey):
		return s.Reject(applicationKey, "needs the key command, service, processes or builtin")
	case a == nil:
		return nil
	case a.Builtin != "":
		if err := s.checkBuiltin(); err != nil {
			return err
		}
	}
	if key, why := s.applicationContradiction(); key != "" {
		return s.Reject(form.Join(applicationKey, key), "%s", why)
	}
	if s.OneChannel != "" && !s.Application.OwnInputs() {
		return s.Reject(applicationKey, "needs a channel of its own, which is not possible with %s", s.OneChannel)
	}
	for _, path := range []string{"features", "process", "workload.defer"} {
		if s.hasKey(path) && s.Application.Builtin == "" { // a system with a copier neither delays nor removes messages
			return s.Reject(path, "cannot be used with an application, whose inputs must all be due at once and stay in the topic; remove it")
		}
	}
	if s.Workload.ConsumeAfterChaos {
		return s.Reject("workload.consume", "is after-chaos, but an application reads the topic throughout the run; remove it")
	}
	return cmp.Or(s.checkInputs(), s.checkEffectTopics(), s.checkLiteralNames(), s.checkServices(), s.checkDeadLetters())
}

// checkBuiltin rejects a built-in application that the target lacks, and the keys that describe
// a program of the user's.
func (s scenario) checkBuiltin() error {
	if !s.Target.HasCopier {
		return s.Reject("application.builtin", "cannot be used with %s, for which Pestle has no copier; name a program in application.command", s.Target.Kind)
	}
	for _, key := range []string{"command", "env", "input", "keys", "prepare", "order", "effects.command", "id", "send", "ready", "processes", "service", "stores", "in_memory", "effects.service", "promises", "invariant", "dead_letters", "pending", "effects.calls", "outside"} {
		if path := form.Join(applicationKey, key); s.hasKey(path) {
			return s.Reject(path, "cannot be used with application.builtin; remove one of them")
		}
	}
	return nil
}

// RunsIn returns an error if a world cannot run the plan's application.
func (p Plan) RunsIn(world string) error {
	if p.Application == nil || p.Target.InProject {
		return nil
	}
	needs := worlds.UserPrograms
	if p.Application.Builtin != "" { // it is Pestle's own program
		needs = worlds.Processes
	}
	if !worlds.Has(world, needs) {
		return fmt.Errorf("--world %s cannot start your application; use --world process, or test its container with pestle init --compose", world)
	}
	return nil
}

// describe writes the application's lines of a timetable. a may be nil.
func (a *Application) describe(b *strings.Builder) {
	if a == nil {
		return
	}
	for _, s := range a.Services() {
		program := fmt.Sprintf("%q in %q", strings.Join(s.Command, " "), a.Dir)
		if s.Compose != "" {
			program = "the service " + s.Compose
		}
		switch {
		case a.Builtin != "":
			program = "the built-in " + a.Builtin
		case s.InMemory:
			program = "the in-memory store " + s.Name + ": " + program
		case s.Store:
			program = "the store " + s.Name + ": " + program
		case s.Name != "":
			program = s.Name + ": " + program
		}
		fmt.Fprintf(b, "app       %s, %s", program, phrase.Count(s.Instances, "instance", "instances"))
		if s.Name == "" && !a.OwnInputs() {
			b.WriteString(" on channel " + a.Channel)
		}
		b.WriteByte('\n')
	}
	for _, e := range a.effects() {
		b.WriteString("          " + e.describe())
		if a.OrderByKey {
			b.WriteString(", in order by key")
		}
		b.WriteByte('\n')
	}
	if len(a.Invariant) > 0 {
		fmt.Fprintf(b, "          invariant checked by %q\n", strings.Join(a.Invariant, " "))
	}
	if len(a.Pending) > 0 {
		fmt.Fprintf(b, "          pending inputs listed by %q\n", strings.Join(a.Pending, " "))
	}
}
