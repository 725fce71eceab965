package services

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"pestle/faults"
	"pestle/internal/form"
)

// This file handles the key application.processes.

// Service is one program of an application, of which several instances may run.
type Service struct {
	Name       string            `json:"name"` // "" stands for the application's own command.
	Command    []string          `json:"command"`
	Compose    string            `json:"compose,omitempty"` // The Compose service that runs in place of Command, or "".
	Env        map[string]string `json:"env,omitempty"`     // Variables in addition to those of the application.
	Instances  int               `json:"instances"`
	Prepare    []string          `json:"prepare,omitempty"` // Command that runs before the first start of each instance.
	Ready      *Readiness        `json:"ready,omitempty"`   // nil if an instance is ready once it is started.
	Store      bool              `json:"store,omitempty"`
	InMemory   bool              `json:"in_memory,omitempty"`   // Whether the store keeps nothing on disk, so that the standard faults never end it.
	User       string            `json:"user,omitempty"`        // The user that runs it if Pestle is root.
	StopSignal string            `json:"stop_signal,omitempty"` // "" means SIGTERM.
}

// Readiness is the check that an instance has started. Exactly one of its first four fields is
// set. They can have placeholders.
type Readiness struct {
	Port    string   `json:"port,omitempty"` // A host:port that accepts connections.
	HTTP    string   `json:"http,omitempty"` // URL that answers with a status below 400.
	Command []string `json:"command,omitempty"`
	Log     string   `json:"log,omitempty"`
	Within  int64    `json:"within"` // Time limit of the first start, in ns.
}

const (
	servicesKey = "application.processes"
	inMemoryKey = "application.in_memory"
	anyInstance = string(faults.Application) // as a fault's target, any instance that is no store
	maxServices = 12
	maxReady    = 110 * second // below the time that a run allows any process for its start
)

func serviceKeys() []form.Key {
	const at = servicesKey + "[]."
	return slices.Concat(readinessKeys("application.ready", "application.command"), []form.Key{
		form.WordsKey(inMemoryKey, "stores", "The stores that keep nothing on disk, such as an emulator or a cache, by the name of their process or Compose service. The standard faults never end them. Their outages only cut the instances' connections."),
		{Path: servicesKey, Shape: form.List, Lo: 1, Hi: maxServices, About: "Named programs, such as an API, a worker and a database, beside or in place of application.command. The stores start first, then application.prepare runs, and then the others start, with application.command last. Each waits until the one before it is ready."},
		{Path: at + "name", Shape: form.Slug, About: "The name, such as db. It is required unless service is set. As a fault's target, db is a random instance and db-2 is the second, whose log is application-db-2.log. Every command can use {db.listen}, {db.host}, {db.port} and {db.dir}, or {db-2.port} and so on for a particular instance."},
		{Path: at + "command", Shape: form.Command, Lo: 1, Hi: form.MaxCommandWords, About: "The command that runs one instance in the foreground. It is required unless service is set. It has the placeholders of application.command, and {dir}, a directory of the instance's own that starts empty."},
		{Path: at + "env", Shape: form.Any, Form: "a mapping of names to single values", About: "Variables for this process's commands, in addition to application.env."},
		{Path: at + "instances", Shape: form.Number, Lo: 1, Hi: maxInstances, Default: "1", About: "The number of instances. An instance that exits is restarted."},
		{Path: at + "prepare", Shape: form.Command, Lo: 1, Hi: form.MaxCommandWords, About: "A command that runs once for each instance, before its first start, such as initdb. It must succeed within two minutes."},
		{Path: at + "store", Shape: form.Any, Form: "true or false", Default: "false", About: "Whether the process keeps data and handles no inputs itself. A store needs the key ready. It starts first and stops last, and the fault target application leaves it out."},
		{Path: at + "user", Shape: form.Any, Form: "a user name, or UID:GID", About: "The user that runs this process's commands and owns {dir}, if Pestle runs as root. The last such user that runs no store also owns {data}. Otherwise they run as you. If the user cannot reach the run's directory, {dir} is a temporary directory until the run ends. If the user cannot enter the scenario's directory, the commands run in {dir}."},
		{Path: at + "stop_signal", Shape: form.Choice, Choices: form.StopSignals(), Default: "SIGTERM", About: "The signal that stops an instance gracefully. PostgreSQL needs SIGINT, or it waits for its clients."},
	}, readinessKeys(at+"ready", "this process"))
}

func readinessKeys(at, of string) []form.Key {
	return []form.Key{
		{Path: at, Shape: form.Map, About: "The check that an instance of " + of + " is ready, after each start. Set exactly one of port, http, command and log, which can have placeholders. Without a check, an instance is ready at once."},
		{Path: at + ".port", Shape: form.Any, Form: "true, a port or host:port", About: "A port that accepts connections. With true, it is the instance's own address, {listen}."},
		{Path: at + ".http", Shape: form.Text, Hi: form.MaxWord, About: "A URL, or a path at {listen} such as /health, that answers a GET request with a status below 400."},
		{Path: at + ".command", Shape: form.Command, Lo: 1, Hi: form.MaxCommandWords, About: "A command that succeeds, such as pg_isready."},
		{Path: at + ".log", Shape: form.Text, Hi: form.MaxWord, About: "Text that the instance has written to its standard output or standard error since its start."},
		{Path: at + ".within", Shape: form.Duration, Lo: second, Hi: maxReady, Default: "30s", About: "How long the first start may take. After that, or if the instance exits first, the run ends with an error that quotes its log."},
	}
}

// services reads application.processes.
func (r *reader) services(list *form.Node) (all []Service) {
	items, _ := list.Items()
	for i, n := range items {
		at := servicesKey + "." + strconv.Itoa(i) + "."
		s := Service{
			Name: r.Text(at + "name"), Command: r.List(at+"command", nil), Env: r.Mapping(at+"env", n.At("env")),
			Instances: int(r.Number(at + "instances")), Prepare: r.List(at+"prepare", nil), Ready: r.readiness(at+"ready", n.At("ready")),
			Store: r.Flag(at+"store", n.At("store")), StopSignal: r.Text(at + "stop_signal"),
		}
		if s.Compose = r.Text(at + "service"); s.Compose != "" {
			if s.Name = cmp.Or(s.Name, processName(s.Compose)); n.At("stop_signal") == nil {
				s.StopSignal = ""
			}
		} else if s.Name == "" || s.Command == nil {
			r.Fail(strings.TrimSuffix(at, "."), "needs the keys name and command")
		}
		if user := n.At("user"); user != nil {
			s.User = r.Single(at+"user", user)
		}
		all = append(all, s)
	}
	return all
}

// markInMemory reads application.in_memory.
func (r *reader) markInMemory(a *Application, list *form.Node) {
	for _, name := range r.Names(inMemoryKey, list) {
		i := slices.IndexFunc(a.Processes, func(s Service) bool { return s.Store && (s.Name == name || s.Compose == name) })
		if i < 0 {
			r.Fail(inMemoryKey, "has %.64q, which is no store; name a process with store: true, or a service of application.stores", name)
			continue
		}
		a.Processes[i].InMemory = true
	}
}

// readiness reads a check, and expands its short forms. It returns nil if there is none.
func (r *reader) readiness(at string, n *form.Node) *Readiness {
	if n == nil {
		return nil
	}
	c := &Readiness{HTTP: r.Text(at + ".http"), Command: r.List(at+".command", nil), Log: r.Text(at + ".log"), Within: r.Number(at + ".within")}
	if strings.HasPrefix(c.HTTP, "/") {
		c.HTTP = "http://{listen}" + c.HTTP
	}
	if n.At("port") == nil {
		return c
	}
	switch c.Port = r.Single(at+".port", n.At("port")); {
	case strings.EqualFold(c.Port, "true"):
		c.Port = "{listen}"
	case strings.Contains(c.Port, ":") || strings.HasSuffix(c.Port, "listen}"):
	case strings.HasSuffix(c.Port, ".port}") || form.ValidAddress("localhost:"+c.Port):
		c.Port = "{listen.host}:" + c.Port
	default:
		r.Fail(at+".port", "is %.64q; write true for the instance's own address, a port, or host:port", c.Port)
	}
	return c
}

// Services lists the application's programs in the order in which they start: the stores, the
// other named processes, and Command or Builtin. a may be nil.
func (a *Application) Services() (list []Service) {
	if a == nil {
		return nil
	}
	for _, stores := range []bool{true, false} {
		for _, s := range a.Processes {
			if s.Store == stores {
				list = append(list, s)
			}
		}
	}
	if len(a.Command) > 0 || a.Builtin != "" {
		list = append(list, Service{Command: a.Command, Instances: a.Instances, Ready: a.Ready})
	}
	return list
}

// Service returns the program that Process.Service names, or the zero value.
func (a *Application) Service(name string) Service {
	for _, s := range a.Services() {
		if s.Name == name {
			return s
		}
	}
	return Service{}
}

// Instance returns the service's instance n, counting from 1.
func (s Service) Instance(n int) faults.Process {
	name := strings.TrimSuffix(anyInstance+"-"+s.Name, "-") + "-" + strconv.Itoa(n)
	return faults.Process{Name: name, Role: faults.Application, Number: n, Service: s.Name, Store: s.Store}
}

// cast lists the application's processes in the order in which they start. a may be nil.
func (a *Application) cast() (list []faults.Process) {
	for _, s := range a.Services() {
		for n := 1; n <= s.Instances; n++ {
			list = append(list, s.Instance(n))
		}
	}
	return list
}

// Instances lists the application's processes in the order in which they start, with the spares last.
func (p Plan) Instances() []faults.Process {
	return append(p.Application.cast(), p.spareInstances()...)
}

// Cast lists all processes of the run, with the application's last.
func (p Plan) Cast() []faults.Process { return slices.Concat(p.Others, p.Instances()) }

// Targets lists the processes that a fault's target such as application, db or db-2 stands for.
func (p Plan) Targets(word string) (names []string) {
	for _, in := range p.Application.cast() {
		if word == anyInstance && !in.Store || in.Service != "" && (word == in.Service || anyInstance+"-"+word == in.Name) {
			names = append(names, in.Name)
		}
	}
	return names
}

// targetWords lists the fault targets that stand for several instances.
func (a *Application) targetWords() []string {
	words := []string{anyInstance}
	for _, s := range a.Processes {
		words = append(words, s.Name)
	}
	return words
}

// servicesContradiction returns the first invalid key of the application's programs, and why.
func (a *Application) servicesContradiction() (key, why string) {
	if !slices.ContainsFunc(a.Services(), func(s Service) bool { return !s.Store }) {
		return "command", "is missing; set it, or list a process that is not a store in application.processes"
	}
	for i, s := range a.Processes {
		key, why := s.contradiction()
		if slices.ContainsFunc(a.Processes[:i], func(o Service) bool { return o.Name == s.Name }) {
			key, why = "name", "is "+s.Name+", which is the name of an earlier process"
		}
		if key != "" {
			return "processes." + strconv.Itoa(i) + "." + key, why
		}
	}
	if a.Builtin != "" {
		return "", ""
	}
	last := a.Services()[len(a.Services())-1] // Command, if there is one
	if last.Compose != "" {
		return "", ""
	}
	if key, why := form.ProgramContradiction(last.Command, a.Env); key != "" {
		return key, why
	}
	return a.Ready.contradiction()
}

func (s Service) contradiction() (key, why string) {
	role, hasRole := faults.RoleOf(s.Name + "-1")
	_, numbered := form.ParseInt(s.Name[strings.LastIndexByte(s.Name, '-')+1:])
	// As a fault's target, such a name then means the process and not Pestle's clients.
	hidesClients := s.Name == string(faults.Consumer) || s.Name == string(faults.Producer)
	switch {
	case !form.ValidSlug(s.Name) || numbered || strings.HasSuffix(s.Name, "-"):
		return "name", fmt.Sprintf("is %.64q; it must be a name from a-z, 0-9 and - that does not end like an instance's, in - or -NUMBER", s.Name)
	case hasRole && role != faults.Service && !hidesClients || slices.Contains(ReservedNames(), s.Name):
		return "name", "is " + s.Name + ", which already has a meaning as a fault's target or a placeholder; choose another, such as my-" + s.Name
	case s.Instances < 1 || s.Instances > maxInstances:
		return "instances", fmt.Sprintf("must be in 1..%d", maxInstances)
	case s.StopSignal != "" && !slices.Contains(form.StopSignals(), s.StopSignal):
		return "stop_signal", "must be one of " + strings.Join(form.StopSignals(), ", ")
	case s.Store && s.Ready == nil && s.Compose == "":
		return "ready", "is missing; the other processes wait for a store, so add a check such as ready: {port: true}"
	}
	if key, why := s.Ready.contradiction(); key != "" || s.Compose != "" {
		return key, why
	}
	return form.ProgramContradiction(s.Command, s.Env)
}

// contradiction returns the first invalid key, and why. c may be nil.
func (c *Readiness) contradiction() (key, why string) {
	switch {
	case c == nil:
	case len(slices.DeleteFunc(c.texts(), func(text string) bool { return text == "" })) != 1:
		return "ready", "must have exactly one of the keys port, http, command and log"
	case c.HTTP != "" && !strings.HasPrefix(c.HTTP, "http://") && !strings.HasPrefix(c.HTTP, "https://"):
		return "ready.http", fmt.Sprintf("is %.100q; it must start with /, http:// or https://", c.HTTP)
	case c.Within < second || c.Within > maxReady:
		return "ready.within", "must be from 1s to " + form.FormatDuration(maxReady)
	}
	return "", ""
}

// texts returns one text for each kind of check. c may be nil.
func (c *Readiness) texts() []string {
	if c == nil {
		return nil
	}
	return []string{c.Port, c.HTTP, strings.Join(c.Command, " "), c.Log}
}

// checkServices rejects the keys that belong to a missing application.command, and placeholders
// that seem to mean a process but have no value.
func (s scenario) checkServices() error {
	a := s.Application
	if len(a.Processes) == 0 && !a.OwnInputs() {
		return nil
	}
	for _, path := range []string{"application.instances", "application.ready"} {
		if len(a.Command) == 0 && s.hasKey(path) && !s.hasKey("application.service") {
			return s.Reject(path, "belongs to application.command; move it into an entry of application.processes")
		}
	}
	for _, use := range a.placeholderUses() {
		if why := a.unknownPlaceholder(strings.Join(use.texts, " "), use.listens); why != "" {
			return s.Reject(use.path, "%s", why)
		}
	}
	return nil
}

// placeholderUse is a key whose texts can have placeholders.
type placeholderUse struct {
	path    string
	listens bool // the texts can have {listen}
	texts   []string
}

func (a *Application) placeholderUses() []placeholderUse {
	hasCommand := len(a.Command) > 0
	list := []placeholderUse{
		{"application.command", true, a.Command},
		{"application.ready", true, a.Ready.texts()},
		{"application.env", true, slices.Sorted(maps.Values(a.Env))},
		{"application.prepare", hasCommand, a.Prepare},
		{invariantKey, hasCommand, a.Invariant},
		{pendingKey, hasCommand, a.Pending},
		{deadLettersKey + ".command", hasCommand, a.DeadLetterCommand()},
	}
	for i, e := range a.effects() {
		list = append(list, placeholderUse{applicationKey + "." + a.effectKey(i) + ".command", hasCommand, e.List})
	}
	for i, p := range a.Processes {
		texts := slices.Concat(p.Command, p.Prepare, p.Ready.texts(), slices.Sorted(maps.Values(p.Env)))
		list = append(list, placeholderUse{servicesKey + "." + strconv.Itoa(i), true, texts})
	}
	switch {
	case !a.OwnInputs():
	case a.Send.HTTP != nil:
		list = append(list, placeholderUse{sendKey, hasCommand, a.Send.HTTP.texts()})
	default:
		list = append(list, placeholderUse{sendKey, hasCommand, a.Send.Command})
	}
	return list
}

// unknownPlaceholder returns a clause about a placeholder such as {db.prot}, or "". listens says
// whether the text has {listen}. Other words in braces may belong to the program.
func (a *Application) unknownPlaceholder(text string, listens bool) string {
	parts := []string{"listen", "host", "port", "dir"}
	owners := []string{"listen"}
	for _, p := range a.cast() {
		name := cmp.Or(p.Service, anyInstance)
		owners = append(owners, name, name+"-"+strconv.Itoa(p.Number))
	}
	for _, rest := range strings.Split(strings.ReplaceAll(text, "${", ""), "{")[1:] {
		word, _, _ := strings.Cut(rest, "}")
		owner, part, _ := strings.Cut(word, ".")
		if owner == "listen" && !listens || form.ValidSlug(owner) && form.ValidSlug(part) && slices.Contains(owners, owner) != slices.Contains(parts, part) {
			return fmt.Sprintf("has {%s}, which has no value; write {NAME.listen}, {NAME.host}, {NAME.port} or {NAME.dir}, where NAME is one of %s", word, strings.Join(distinct(owners[1:]), ", "))
		}
	}
	return ""
}

// DescribeTarget returns a noun phrase for the word with which a fault aims at any instance, or "" for another word.
func DescribeTarget(word string) string {
	if word == anyInstance {
		return "an instance of the application"
	}
	return ""
}
