package services

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"pestle/internal/form"
	"pestle/workload"
)

// This file handles the form of an application's inputs, and the key application.send.

// Send says how inputs reach an application without Pestle's own client. Exactly one of Command
// and HTTP is set.
type Send struct {
	Command      []string  `json:"command,omitempty"`       // Long-running program that reads one input on each line.
	AnswerWithin int64     `json:"answer_within,omitempty"` // Time in ns after which a silent Command is given up.
	Service      string    `json:"service,omitempty"`       // The Compose service whose image has Command, or "".
	HTTP         *SendHTTP `json:"http,omitempty"`
}

// SendHTTP is the request that carries an input. The URL and the headers have placeholders.
type SendHTTP struct {
	URL     string            `json:"url"`
	Method  string            `json:"method"`
	Headers map[string]string `json:"headers,omitempty"`
	Before  []string          `json:"before,omitempty"`  // The curl commands of the requests that prepare the inputs.
	Returns string            `json:"returns,omitempty"` // The field of the answer with the id that the effects have, or "".

	// These statuses have the named outcome in place of their usual one.
	Accepted []int `json:"accepted,omitempty"` // Statuses that mean accepted.
	Refused  []int `json:"refused,omitempty"`  // Statuses that mean refused.
	Unknown  []int `json:"unknown,omitempty"`  // Statuses that mean unknown.
}

// OwnInputs reports whether the inputs go through the user's command or HTTP. a may be nil.
func (a *Application) OwnInputs() bool { return a != nil && a.Send != nil }

// ReturnsID reports whether the effects have an id from the service's answer, in place of the input's.
func (a *Application) ReturnsID() bool {
	return a.OwnInputs() && a.Send.HTTP != nil && a.Send.HTTP.Returns != ""
}

const (
	sendKey = "application.send"
	httpKey = sendKey + ".http"

	bodilessMethod = "GET"
	mostBefore     = 8
)

func sendKeys() []form.Key {
	statuses := func(name, about string) form.Key {
		return form.Key{Path: httpKey + "." + name, Shape: form.Any, Form: "a list of HTTP statuses", About: about}
	}
	return []form.Key{
		{Path: "application.id", Shape: form.Choice, Choices: []string{"text", workload.IDUUID, workload.IDInteger}, Default: "text", About: "The form of {id}. Input 57 of producer 1 is producer-1-57, 70657374-6c65-4001-a000-000000000057 or 1210000576. An integer fits 32 bits and ends with a check digit, and the default input has it without quotes. Histories always use the text form."},
		{Path: sendKey, Shape: form.Map, About: "How inputs reach the service, in place of Pestle's own producer. Set exactly one of command and http. Pestle then declares only application.effects.topic, starts no consumers, and does not check the broker's messages. An input that is not accepted is sent again with the same id, at least twice a second. The defaults of workload.send become 100 tries and a timeout of 5s."},
		{Path: sendKey + ".command", Shape: form.Command, Lo: 1, Hi: form.MaxCommandWords, About: "A long-running program that reads one input on each line, by default only its id. It answers each with a line that starts with accepted, refused (surely without an effect) or unknown, optionally followed by a reason, and flushes its output. It gets the next input only after that answer. Other output goes to the producer's log. If it exits, the outcome is unknown and it is restarted. It has the application's placeholders and variables."},
		{Path: sendKey + ".answer_within", Shape: form.Duration, Lo: second, Hi: 10 * minute, Default: "30s", About: "How long the command may take for one answer, including its own start. After that it is restarted or, if it has never answered, the run ends with an error."},
		{Path: httpKey, Shape: form.Map, About: "An HTTP request for each input, with application.input as its body. A 2xx status means accepted. So does 409, if another try of the same input may have arrived. Any other 4xx status and a failure to connect mean refused. Other statuses, timeouts and broken connections mean unknown. Redirects are not followed."},
		{Path: httpKey + ".url", Shape: form.Text, Hi: form.MaxWord, Required: true, About: "The URL, such as http://{listen}/orders for application.command, or http://{api.listen}/orders/{id} for the process api. Requests go to the instances in turn, and skip one that refuses the connection. It can have the placeholders of the application and of its input."},
		{Path: httpKey + ".method", Shape: form.Choice, Choices: []string{"POST", "PUT", "PATCH", "DELETE", bodilessMethod}, Default: "POST", About: "The method. A GET request has no body."},
		{Path: httpKey + ".headers", Shape: form.Any, Form: "a mapping of names to single values", About: "The headers, whose values can have the same placeholders as the URL. If the body is JSON, the default Content-Type is application/json. ${NAME} is a variable that comes from your environment or from the Compose project."},
		{Path: httpKey + ".before", Shape: form.Command, Lo: 1, Hi: mostBefore, About: "The curl commands that prepare the inputs, such as a login. They are made once, and again after a 401. The first one that has {id}, and those after it, are made for each input. Later requests and the input get their cookies, and {answer.FIELD} is a field of their JSON answers. Outside single quotes, $NAME is a variable. --location follows redirects on the same server. --insecure also applies to later requests and inputs to that host."},
		{Path: httpKey + ".returns", Shape: form.Text, Hi: form.MaxWord, About: "The field of the JSON answer, such as data.id, with an id that the service gives to the input. The effects are then found by that id, and the request needs no {id}. An id of fewer than 8 characters must be a whole record. A record without a returned id is ignored."},
		statuses("accepted", "Further statuses that mean that the service has taken on the input, such as [303]."),
		statuses("refused", "Further statuses that mean that the request surely has no effect, such as [503]."),
		statuses("unknown", "Further statuses that promise nothing. List 409 if it means that an earlier try is still in progress."),
	}
}

func inputOf(v form.Values) workload.Input {
	in := workload.Input{Template: v.Text("application.input"), Keys: int(v.Number("application.keys"))}
	if id := v.Text("application.id"); id != "text" {
		in.IDForm = id
	}
	switch {
	case v.Has("application.input"):
	case v.Has(sendKey + ".command"):
		in.Template = "{id}"
	case in.IDForm == workload.IDInteger:
		in.Template = strings.Replace(in.Template, `"{id}"`, "{id}", 1)
	}
	return in
}

// sendOf returns the scenario's way of sending, or nil. reader.request completes it.
func sendOf(v form.Values) *Send {
	if v.Where[sendKey] == "" {
		return nil
	}
	s := &Send{Command: v.List(sendKey+".command", nil), Service: v.Text(sendKey + ".service")}
	if s.Command != nil || v.Has(sendKey+".answer_within") {
		s.AnswerWithin = v.Number(sendKey + ".answer_within")
	}
	if v.Has(httpKey + ".url") {
		s.HTTP = &SendHTTP{URL: v.Text(httpKey + ".url"), Method: v.Text(httpKey + ".method")}
		s.HTTP.Before = v.List(httpKey+".before", nil)
		s.HTTP.Returns = v.Text(httpKey + ".returns")
	}
	return s
}

// request reads the headers and the statuses of application.send.http.
func (r *reader) request(h *SendHTTP, n *form.Node) {
	statuses := func(name string) (list []int) {
		path := httpKey + "." + name
		items, isList := n.At(name).Items()
		if !isList && n.At(name) != nil {
			items = []*form.Node{n.At(name)}
		}
		for _, item := range items {
			status, _ := strconv.Atoi(r.Single(path, item))
			if status < 200 || status > 599 {
				r.Fail(path, "must be a list of statuses from 200 to 599, such as [409]")
			}
			list = append(list, status)
		}
		return list
	}
	h.Headers = r.Mapping(httpKey+".headers", n.At("headers"))
	h.Accepted, h.Refused, h.Unknown = statuses("accepted"), statuses("refused"), statuses("unknown")
}

// texts returns the parts of the request that can have placeholders.
func (h *SendHTTP) texts() []string { return append(slices.Sorted(maps.Values(h.Headers)), h.URL) }

// HeaderVariables lists the variables that the headers of the inputs name. a may be nil.
func (a *Application) HeaderVariables() (names []string) {
	if !a.OwnInputs() || a.Send.HTTP == nil {
		return nil
	}
	for _, value := range append(slices.Sorted(maps.Values(a.Send.HTTP.Headers)), a.Send.HTTP.Before...) {
		for _, part := range strings.Split(value, "${")[1:] {
			if name, _, closed := strings.Cut(part, "}"); closed {
				names = append(names, name)
			}
		}
	}
	return names
}

// inputContradiction returns the first invalid key that describes the inputs, and why.
func (a *Application) inputContradiction(topic string) (key, why string) {
	in := a.Input
	if !slices.Contains([]string{workload.IDText, workload.IDUUID, workload.IDInteger}, in.IDForm) {
		return "id", "must be text, uuid or integer"
	}
	if key, why := a.Send.contradiction(); key != "" {
		return key, why
	}
	if a.OwnInputs() && a.Send.HTTP != nil {
		if a.Send.HTTP.Method == bodilessMethod {
			in.Template = ""
		}
		if a.ReturnsID() {
			return a.returnsContradiction()
		}
		in.Template += " " + strings.Join(append(a.Send.HTTP.texts(), a.Send.HTTP.Before...), " ")
		if !strings.Contains(in.Template, "{id}") {
			return "send.http", "must have {id} in its URL, a header or its body, or else the key returns"
		}
	} else if a.OwnInputs() && strings.ContainsAny(in.Template, "\r\n") {
		return "input", "must be one line, because application.send.command reads one input on each line"
	}
	for _, id := range []workload.ID{{Producer: 1, Counter: 1}, {Producer: 2, Counter: 2}} {
		if m, _, err := workload.Decode(topic, "", in.Body(id)); err != nil || m.ID != id || a.Input.Template == "" || len(a.Input.Template) > maxInput {
			return "input", "must be text that contains {id}, with no digit next to it and no other message id"
		}
	}
	return "", ""
}

func (a *Application) returnsContradiction() (key, why string) {
	if topics := a.topicKeys(); len(topics) > 0 { // a message may arrive before the answer, and is read only once
		return "send.http.returns", "cannot be used with " + topics[0] + "; put {id} into the request"
	}
	return "", ""
}

// contradiction returns the first invalid key, and why. s may be nil.
func (s *Send) contradiction() (key, why string) {
	switch {
	case s == nil:
		return "", ""
	case (len(s.Command) == 0) == (s.HTTP == nil):
		return "send", "must have exactly one of the keys command and http"
	case (s.AnswerWithin > 0) != (s.HTTP == nil):
		return "send.answer_within", "belongs to application.send.command; a request has the limit workload.send.timeout"
	case s.HTTP == nil:
		return "", ""
	case !strings.HasPrefix(s.HTTP.URL, "http://") && !strings.HasPrefix(s.HTTP.URL, "https://"):
		return "send.http.url", fmt.Sprintf("is %.100q; it must start with http:// or https://", s.HTTP.URL)
	}
	for _, name := range slices.Sorted(maps.Keys(s.HTTP.Headers)) {
		if strings.ContainsAny(name, " :") || strings.ContainsFunc(s.HTTP.Headers[name], form.IsControl) {
			return "send.http.headers", fmt.Sprintf("has the header %.64q; a name cannot have a space or a colon, and a value must be one line", name)
		}
	}
	listed := slices.Concat(s.HTTP.Accepted, s.HTTP.Refused, s.HTTP.Unknown)
	for i, status := range listed {
		if slices.Contains(listed[:i], status) {
			return "send.http", fmt.Sprintf("lists the status %d twice; give it one outcome", status)
		}
	}
	return "", ""
}

// checkInputs rejects the keys that do not suit the application's ids or its way of sending.
func (s scenario) checkInputs() error {
	a := s.Application
	each := s.File.Span("workload.producers.rate").Hi * ((s.Phases.WarmUpWithin + s.Phases.Chaos) / second)
	if a.Input.IDForm == workload.IDInteger && (len(s.Workload.Producers) > workload.MaxIntegerProducer || each > workload.MaxIntegerCounter/2) { // a run may outlast its plan
		return s.Reject("application.id", "is integer, which allows %d producers with %d planned inputs each; send fewer, or use uuid", workload.MaxIntegerProducer, workload.MaxIntegerCounter/2)
	}
	if !a.OwnInputs() {
		return nil
	}
	for _, path := range []string{"workload.channels", "workload.client", "workload.discovery"} {
		if s.hasKey(path) && !s.IsDefault(path) {
			return s.Reject(path, "cannot be used with application.send, because Pestle then has no clients of the broker; remove it")
		}
	}
	if s.Workload.Idempotent {
		return s.Reject("workload.delivery", "is idempotent, which describes Pestle's own producer; remove it, or application.send")
	}
	return nil
}

// destination says where the producers send, for a timetable.
func (p Plan) destination() string {
	if !p.Application.OwnInputs() {
		return p.Workload.Topic
	}
	if h := p.Application.Send.HTTP; h != nil {
		return h.Method + " " + h.URL
	}
	return strconv.Quote(strings.Join(p.Application.Send.Command, " "))
}
