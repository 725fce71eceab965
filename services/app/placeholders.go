package app

import (
	"cmp"
	"maps"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"pestle/faults"
	"pestle/internal/processgroup"
	"pestle/internal/rundir"
	"pestle/services"
)

// This file puts a run's addresses and paths into the commands of an application.

// Placer is a host that can run an application.
type Placer interface {
	// Place describes an instance. It is known after Prepare, and stays the same across restarts.
	// It must be safe for concurrent use.
	Place(process string) Place
}

// Place says where and as whom an instance of an application runs.
type Place struct {
	Address string // host:port on which the instance may listen
	Dir     string // the instance's own directory

	User    *syscall.Credential // nil is the harness's user
	Env     []string            // variables that describe User
	WorkDir string              // replaces the application's directory, unless it is ""
}

// SharedData is the name of the directory that {data} stands for, among the run's data directories.
const SharedData = string(faults.Application)

// unbuffered makes Python write each line at once, where Pestle waits for one.
const unbuffered = "PYTHONUNBUFFERED=1"

// scope holds the values of the placeholders, as one instance sees them. The commands that belong
// to no instance see them as the instances of application.command do.
type scope struct {
	plan    services.Plan
	site    Site
	placer  Placer // nil before the run has a host
	service services.Service
	number  int  // of the instance, from 1
	spare   bool // the instance is one more than its service has
}

// scopeOf returns the scope of an instance or, for the zero Process, of the other commands.
func scopeOf(plan services.Plan, site Site, placer Placer, p faults.Process) scope {
	return scope{plan, site, placer, plan.Application.Service(p.Service), max(p.Number, 1), p.Spare}
}

func (a *App) scope(p faults.Process) scope {
	placer, _ := a.Host.(Placer)
	return scopeOf(a.Plan, a.Site, placer, p)
}

// InstanceCommand returns the command that starts an instance, under a tracer if it needs one.
func InstanceCommand(plan services.Plan, site Site, placer Placer, p faults.Process) processgroup.Invocation {
	s := scopeOf(plan, site, placer, p)
	return underTracer(plan, site, p, s.command(s.service.Command))
}

// FaultScope returns what a command fault knows of the service: the instance that is its target, or
// the zero Process, that instance's place, and the placeholders that name a process, such as
// {db.port}. Any goroutine may call it.
func (a *App) FaultScope(target string) (p faults.Process, at Place, values [][2]string) {
	p = a.instance(target)
	s := a.scope(p)
	values = slices.DeleteFunc(s.values(), func(v [2]string) bool { return !strings.Contains(v[0], ".") })
	return p, s.place(s.service, s.number), values
}

// place describes instance n of a service. The numbers wrap around.
func (s scope) place(of services.Service, n int) Place {
	if s.placer == nil || of.Instances == 0 {
		return Place{}
	}
	if s.spare && of.Name == s.service.Name && n == s.number {
		return s.placer.Place(of.Instance(n).Name)
	}
	return s.placer.Place(of.Instance((n-1)%of.Instances + 1).Name)
}

// brokerValues lists the placeholders that describe the brokers, if the run has any.
func (s scope) brokerValues() [][2]string {
	if s.plan.Target.Absent {
		return nil
	}
	nodes := slices.DeleteFunc(slices.Clone(s.site.Nodes), func(n Node) bool { return n.Spare })
	first := (s.number - 1) % len(nodes) // so that the instances do not all start with one broker
	var addresses []string
	for _, n := range slices.Concat(nodes[first:], nodes[:first]) {
		addresses = append(addresses, n.TCP)
	}
	return append(addressValues("address", "", addresses[0]), [][2]string{
		{"addresses", strings.Join(addresses, ",")}, {"http", nodes[first].HTTP}, {"url", cmp.Or(s.plan.Target.URLPrefix, "tcp://") + addresses[0]},
		{"topic", s.plan.Workload.Topic}, {"channel", s.plan.Application.Channel}, {"output", s.plan.OutputTopic()}, {"release", s.site.Release},
	}...)
}

func addressValues(name, prefix, address string) [][2]string {
	host, port, _ := net.SplitHostPort(address) // an address is valid or empty
	return [][2]string{{name, address}, {prefix + "host", host}, {prefix + "port", port}}
}

// values lists the placeholders by name.
func (s scope) values() [][2]string {
	a := s.plan.Application
	list := append(s.brokerValues(), [][2]string{
		{"instance", strconv.Itoa(s.number)}, {"data", filepath.Clean(rundir.Data(s.site.Dir, SharedData))}, {"here", a.Dir},
	}...)
	addPlace := func(name string, at Place) {
		list = append(list, addressValues(name+".listen", name+".", at.Address)...)
		list = append(list, [2]string{name + ".dir", at.Dir})
	}
	own := s.place(s.service, s.number)
	list = append(list, addressValues("listen", "listen.", own.Address)...)
	if s.service.Name != "" {
		list = append(list, [2]string{"dir", own.Dir})
	}
	for _, other := range a.Services() {
		name := cmp.Or(other.Name, string(faults.Application))
		addPlace(name, s.place(other, s.number))
		for n := 1; n <= other.Instances; n++ {
			addPlace(name+"-"+strconv.Itoa(n), s.place(other, n))
		}
	}
	return list
}

// Replacer replaces each {name} with its value, given as pairs of a name and a value.
func Replacer(values [][2]string) *strings.Replacer {
	var pairs []string
	for _, v := range values {
		variable := "${" + v[0] + "}" // belongs to a shell script
		pairs = append(pairs, variable, variable, "{"+v[0]+"}", v[1])
	}
	return strings.NewReplacer(pairs...)
}

func (s scope) expand(text string) string { return Replacer(s.values()).Replace(text) }

// command replaces the placeholders in a command. The values are also in its environment:
// {db.port} is PESTLE_APP_DB_PORT.
func (s scope) command(words []string) processgroup.Invocation {
	a, own, values := s.plan.Application, s.place(s.service, s.number), s.values()
	c := processgroup.Invocation{Dir: cmp.Or(own.WorkDir, a.Dir), User: own.User, Env: slices.Clone(own.Env), StopSignal: unix.SignalNum(s.service.StopSignal)}
	if s.plan.Compose != nil { // the image has its own
		c.Dir = ""
	}
	if ready := s.service.Ready; ready != nil && ready.Log != "" {
		c.Env = append(c.Env, unbuffered)
	}
	replacer, underscores := Replacer(values), strings.NewReplacer(".", "_", "-", "_")
	for _, v := range values {
		c.Env = append(c.Env, "PESTLE_APP_"+strings.ToUpper(underscores.Replace(v[0]))+"="+v[1])
	}
	for _, word := range words {
		c.Args = append(c.Args, replacer.Replace(word))
	}
	for _, env := range []map[string]string{a.Env, s.service.Env} {
		for _, name := range slices.Sorted(maps.Keys(env)) {
			c.Env = append(c.Env, name+"="+replacer.Replace(env[name]))
		}
	}
	return c
}
