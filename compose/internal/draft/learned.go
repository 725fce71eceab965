package draft

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"pestle/history"
	"pestle/services"
	"pestle/services/learn"
	"pestle/systems/catalog"
	"pestle/systems/target"
)

// This file writes the scenario that tests the path of an example.

// Learned is the path that an example was seen to take.
type Learned struct {
	Handlers []LearnedHandler `json:"handlers"`
	Effect   string           `json:"effect"`
	Further  []string         `json:"further_effects,omitempty"` // the effects that are checked beside it
	Returns  string           `json:"returns,omitempty"`         // the field of the answer whose id the effect has
	Others   []string         `json:"other_effects,omitempty"`
}

// LearnedHandler is a service that does a part of the work.
type LearnedHandler struct {
	Service string   `json:"service"`
	Queue   string   `json:"queue,omitempty"` // the service from which it gets the work
	Peers   []string `json:"peers,omitempty"`
	Steps   []string `json:"steps,omitempty"`
}

// Draft returns the scenario for the path that the example has taken.
func (l *Lesson) Draft(path learn.Path) (*Draft, error) {
	d := l.draft
	l.chooseTarget(path)
	d.Learned = &Learned{Effect: path.Effect.What, Returns: path.Effect.Returns, Others: path.Others}
	for _, e := range path.Further {
		d.Learned.Further = append(d.Learned.Further, e.What)
	}
	for _, h := range path.Handlers {
		d.Learned.Handlers = append(d.Learned.Handlers, LearnedHandler{Service: h.Service, Queue: h.Queue, Peers: h.Peers, Steps: h.Steps})
		d.Application = h.Service
	}
	if idle := slices.DeleteFunc(slices.Clone(l.Task.Services), func(s string) bool { return slices.Contains(handlersOf(path), s) }); len(idle) > 0 {
		d.Notes = append(d.Notes, "The example did not reach "+strings.Join(idle, ", ")+", which will run without faults.")
	}
	if len(path.Idle) > 0 {
		d.Warnings = append(d.Warnings, "No worker has read the example, so the effect is only what the service that answers has stored. If "+
			strings.Join(path.Idle, " or ")+" should work on it, correct the example or the project, and run init again.")
	}
	if path.Effect.Early {
		d.Warnings = append(d.Warnings, "No effect was seen to come after the answer. If your service works on after it answers, this test may miss a loss; then make application.effects list the result of that work.")
	}
	d.Warnings = append(d.Warnings, d.project.UnsetNotes()...)
	d.Text = []byte(l.scenario(path))
	return d, d.check()
}

func handlersOf(path learn.Path) (services []string) {
	for _, h := range path.Handlers {
		services = append(services, h.Service)
	}
	return services
}

// listersOf returns the service in which each effect is listed, or "" for one that needs none.
func listersOf(path learn.Path) (services []string) {
	for _, e := range path.Effects() {
		services = append(services, e.Service)
	}
	return services
}

// chooseTarget makes the queue the target if Pestle has an adapter for it. Otherwise there is no target.
func (l *Lesson) chooseTarget(path learn.Path) {
	d := l.draft
	needsLogin := slices.ContainsFunc(listersOf(path), d.chosen.Has) && d.Auth.PasswordEnv != ""
	if l.Task.Example.Topic != "" || path.Effect.Topic.Topic != "" || needsLogin {
		return
	}
	for _, h := range path.Handlers {
		if l.isBroker(h.Queue) && l.useBroker(h.Queue) == nil {
			return
		}
	}
	d.chosen = catalog.Cluster{}
	d.adoptChosen()
}

// scenario returns the text of the scenario for a path.
func (l *Lesson) scenario(path learn.Path) string {
	d := l.draft
	var b strings.Builder
	fmt.Fprintf(&b, "# Tests your code in a private copy of the Compose project: pestle run %s\n# docs/guides/application.md explains the test, and docs/reference/scenario-keys.md every key.\n", d.File)
	for _, warning := range d.Warnings {
		b.WriteString("# Warning: " + warning + "\n")
	}
	fmt.Fprintf(&b, "name: %s\n\n%s\ncompose:\n%s", d.slug("work"), d.targetKeys(), d.composeKeys(l.started))
	b.WriteString(l.prepareKey())
	switch e := l.Task.Example; {
	case e.Topic != "":
		fmt.Fprintf(&b, "\nworkload: {topic: %s}\n", scalar(cmp.Or(path.Topic, l.topic())))
	case e.Command != nil:
		b.WriteString("\nworkload: {send: {timeout: 30s}}   # the command starts once for each input\n")
	}
	b.WriteString("\napplication:\n")
	for _, line := range slices.Concat(l.serviceKeys(path), l.declarationKeys(path), l.inputKeys(path), effectKeys(path)) {
		b.WriteString("  " + line + "\n")
	}
	return b.String() + l.phaseKeys() + "\nfaults: standard\n"
}

// prepareKey returns the key prepare of compose, or "" if no command precedes the example.
func (l *Lesson) prepareKey() (key string) {
	for _, c := range l.Task.Example.Prepare {
		key += fmt.Sprintf("    - {service: %s, command: %s}\n", scalar(c.Service), list(c.Command))
	}
	if key == "" {
		return ""
	}
	return "  prepare:\n" + key
}

// phaseKeys returns the key phases, or "" if the defaults suit.
func (l *Lesson) phaseKeys() (keys string) {
	if l.draft.Kind != "" {
		keys += fmt.Sprintf("  recovery: %s   # the time that the broker may take to restart\n", l.draft.chosen.Recovery)
	}
	if l.Task.Example.Command != nil {
		keys += "  warm_up: {acks: 2}\n"
	}
	if keys == "" {
		return ""
	}
	return "\nphases:\n" + keys
}

// serviceKeys returns the lines that name the handlers and the stores that they use.
func (l *Lesson) serviceKeys(path learn.Path) (lines []string) {
	d := l.draft
	lines = []string{"service: " + list(handlersOf(path))}
	if slices.ContainsFunc(handlersOf(path), func(s string) bool { return d.project.Services[s].Replicas() > 1 }) {
		lines = []string{"processes:"}
		for _, service := range handlersOf(path) {
			lines = append(lines, fmt.Sprintf("  - {service: %s, instances: %d}", scalar(service), d.project.Services[service].Replicas()))
		}
	}
	var stores []string
	for _, service := range l.started {
		isCalled := slices.ContainsFunc(path.Handlers, func(h learn.Handler) bool { return slices.Contains(h.Peers, service) })
		keepsData := d.isStore(service) || l.isBroker(service) // any other peer is only cut off, because it may keep nothing on disk
		if (isCalled || slices.Contains(listersOf(path), service)) && keepsData && !slices.Contains(d.needed(), service) {
			stores = append(stores, service)
		}
	}
	if stores != nil {
		lines = append(lines, "stores: "+list(stores))
	}
	return lines
}

// declarationKeys returns the line that lets the services create their topics first, for a system that
// refuses a second declaration with other settings.
func (l *Lesson) declarationKeys(path learn.Path) []string {
	kind, _ := target.Find(l.draft.Kind) // without a broker, it has no names
	hasSettings := slices.Contains(kind.Names, "subject") || slices.Contains(kind.Names, "queue")
	mayUseTopic := l.Task.Example.Topic != "" || path.Effect.Topic.Topic != "" || path.Effect.What == ""
	if !hasSettings || !mayUseTopic {
		return nil
	}
	return []string{"declared_by: service"}
}

// inputKeys returns the lines that say how an input is sent.
func (l *Lesson) inputKeys(path learn.Path) []string {
	e := l.Task.Example
	lines := pairs("id", path.IDForm)
	switch {
	case e.Topic != "":
		return slices.Concat(lines, l.topicNames(), pairs("input", oneLine(e.Body)))
	case e.Command != nil:
		loop := "while read -r id; do if " + e.Script() + " </dev/null >&2; then echo accepted; else echo unknown; fi; done"
		return append(lines, "send:", "  service: "+scalar(e.Service), "  command: "+list([]string{"sh", "-c", loop}))
	}
	r := e.Request
	if r.Method != http.MethodGet {
		lines = append(lines, "input: "+scalar(cmp.Or(oneLine(r.Body), "{}")))
	}
	lines = append(lines, "send:", "  http:")
	if len(e.Before) > 0 {
		lines = append(lines, "    before:")
	}
	for _, earlier := range e.Before {
		lines = append(lines, "      - "+scalar(earlier.String()))
	}
	lines = append(lines, "    method: "+scalar(r.Method), "    url: "+scalar(r.URL))
	if len(r.Headers) > 0 {
		lines = append(lines, "    headers:")
	}
	for _, name := range slices.Sorted(maps.Keys(r.Headers)) {
		lines = append(lines, "      "+scalar(name)+": "+scalar(r.Headers[name]))
	}
	if path.Effect.Returns != "" || path.Effect.What == "" { // no effect is known while the example is being followed
		lines = append(lines, "    returns: "+scalar(cmp.Or(path.Effect.Returns, "id"))+"   # the effect has the id from this field of the answer")
	}
	return lines
}

func oneLine(text string) string { return strings.NewReplacer("\r", "", "\n", " ").Replace(text) }

// effectKeys returns the lines that say where the effects are, and how often an input may have one.
func effectKeys(path learn.Path) []string {
	if len(path.Further) == 0 {
		e := path.Effect
		return slices.Concat([]string{"effects:   # " + oneLine(e.What)}, placeKeys(e, "  "), []string{guaranteeKey(e)})
	}
	const indent = "    "
	lines := []string{"effects:   # each input must have all of them"}
	for _, e := range path.Effects() {
		lines = append(lines, "  - name: "+scalar(e.Name)+"   # "+oneLine(e.What))
		lines = append(lines, placeKeys(e, indent)...)
		lines = append(lines, indent+guaranteeKey(e))
	}
	return lines
}

// placeKeys returns the indented lines that say where an effect is.
func placeKeys(e learn.Effect, indent string) (lines []string) {
	for _, pair := range pairs("service", e.Service, "calls", e.Calls, "topic", e.Topic.Topic, "subject", e.Topic.Subject, "queue", e.Topic.Queue) {
		lines = append(lines, indent+pair)
	}
	if e.Command != nil {
		last := scalar(e.Command[len(e.Command)-1]) + "]"
		lines = append(lines, indent+"command: "+strings.Replace(list(e.Command), ", "+last, ",\n    "+indent+last, 1))
	}
	return lines
}

// guaranteeKey returns the line that says how often an input may have an effect.
func guaranteeKey(e learn.Effect) string {
	switch {
	case e.Once:
		return "guarantee: " + history.EffectsOncePerCopy + "   # with " + history.EffectsAtLeastOnce + ", the call may be repeated"
	case services.CallPattern(e.Calls).IsMail():
		return "guarantee: " + history.EffectsAtLeastOnce + "   # any sender repeats a mail after a lost reply"
	case e.Single:
		return "guarantee: " + history.EffectsAtLeastOnce + "   # this listing cannot show a repeat, so a stricter guarantee would test nothing"
	}
	return "guarantee: " + history.EffectsAtLeastOnce + "   # with " + history.EffectsExactlyOnce + ", a repeated effect fails too"
}

// describe writes the path with a function that prints labelled lines. l may be nil.
func (l *Learned) describe(row func(label string, lines ...string)) {
	if l == nil {
		return
	}
	for _, h := range l.Handlers {
		if h.Queue != "" {
			row("queue", h.Queue)
		}
		row("service", h.Service)
		for _, step := range h.Steps {
			row("", "  "+step)
		}
	}
	effect := l.Effect
	if l.Returns != "" {
		effect += ", with the id from the answer's field " + l.Returns
	}
	row("effect", effect)
	for _, further := range l.Further {
		row("effect", further)
	}
	if len(l.Others) > 0 {
		row("not checked", l.Others...)
	}
}
