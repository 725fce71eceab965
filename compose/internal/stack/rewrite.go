package stack

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"pestle/faults"
	"pestle/scenarios"
)

// This file writes the Compose model of a copy.

// Site holds what a run adds to its copy.
type Site struct {
	Name   string // the name of the copy, with which the names of all its objects start
	Labels map[string]string
	Images map[string]Image // by service

	ClientPorts map[string]string // see Copy.ClientPorts
	SharedData  map[string]string // see Copy.SharedData

	OwnImage   string   // the image with Pestle's program
	Agent      []string // the command of a network agent in OwnImage
	Supervisor []string // the command in OwnImage that runs a client beside its agent
	Producer   []string // the command that starts the producer whose name follows it
	Program    Mount    // the volume with Pestle's program, which every service gets
	Run        Mount    // the volume with the run directory, which traced services get
	RunPath    string   // the path of that volume on the engine's machine

	// Trace returns the command with which a container starts under a tracer, or nil. It may be nil.
	Trace func(Tracee) []string
}

// Tracee is the program of a container.
type Tracee struct {
	scenarios.Process
	Command  []string
	Borrowed []string // the capabilities that the container would have only for its tracer
	HasInit  bool     // the engine's init is the container's first process
}

// Unit is one container of a copy. It is named Site.Name-Process.
type Unit struct {
	Process string
	Service string
	Pod     string // the process in whose network namespace it runs, or ""

	Needs     map[string]string // the condition on each service that it waits for
	Awaits    []string          // the services that must be healthy or must have ended before it can start, also through others
	Late      bool              // it handles the inputs, or depends on a service that does
	Job       bool              // another service waits for its end
	SetsUp    bool              // it seems to prepare other services and then end
	Restart   string            // no, on-failure or always
	Health    *HealthCheck      // nil if it has none
	Inherits  bool              // only its image declares its health check
	PostStart []Hook
	Ports     []string
	Serves    string         // the port for its clients if it is a broker, or ""
	Disks     map[string]int // the number of the disk at each path that can lose power
	Storage   Storage        // what a new container would keep; zero unless it is a broker

	SharedData string // see Copy.SharedData
}

// Model is a copy as Compose is to create it.
type Model struct {
	*Copy
	Units    []Unit
	Networks []string // their names on the engine
	Uploads  []Upload
	Prepare  []Preparation
	Disks    []string // the volumes that need a disk, which SetDisk gives them
	Outside  *Outside // nil if no stand-in answers the calls to outside hosts

	site              Site
	services, volumes object
	seeded            map[string]string   // the directory that each volume starts as
	users             map[string][]string // the containers that mount each volume, or a part of it
	keepsAddresses    bool                // the services have their fixed addresses
}

// keptKeys are the keys that a service keeps. They concern only its own container, or Hazards has
// checked them. Any other key is rewritten or dropped, so a key of a later Compose cannot reach
// outside the copy.
var keptKeys = strings.Fields(`cap_add cap_drop cgroup command cpu_count cpu_percent cpu_period cpu_quota cpu_shares cpus cpuset
	device_cgroup_rules devices entrypoint environment gpus group_add init ipc mem_limit mem_reservation mem_swappiness memswap_limit
	oom_score_adj pid pids_limit platform privileged read_only runtime security_opt shm_size stop_grace_period stop_signal
	stdin_open tmpfs tty ulimits use_api_socket user userns_mode uts working_dir`)

// setUpName matches the usual names of services that create topics, tables and the like.
var setUpName = regexp.MustCompile(`(?i)(^|[-_.])(init\w*|set-?up|creat(e|or)|migrat\w+|seed\w*|bootstrap|provision\w*|topics?|flyway|liquibase)($|[-_.])`)

// Rewrite returns the model of the copy for one run.
func (c *Copy) Rewrite(site Site) *Model {
	m := &Model{Copy: c, site: site, services: object{}, volumes: object{}, seeded: map[string]string{}, users: map[string][]string{}}
	m.keepsAddresses = c.NeedsFixedAddresses()
	m.Outside = c.outside(site)
	for _, own := range []Mount{site.Program, site.Run} {
		m.volumes[own.Source] = object{"name": own.Source, "external": true}
	}
	for _, s := range c.Selected {
		for _, p := range c.processes[s.Name] {
			m.addUnit(s, p)
		}
	}
	m.addSenders()
	m.addPreparations()
	m.addClientPods()
	m.addSeed()
	return m
}

// add completes a container's definition, and adds it to the model.
func (m *Model) add(name string, service object) object {
	maps.Copy(service, object{
		"container_name": m.site.Name + "-" + name, "labels": m.site.Labels, "pull_policy": "never",
		"logging": object{"driver": "none"}, // the harness keeps the output, without its secrets
	})
	m.services[name] = service
	return service
}

// addContainer adds a container of a service, with the volumes of one of its processes.
func (m *Model) addContainer(s *Service, name, process string) object {
	service := s.only(keptKeys...)
	service["image"] = m.ImageName(m.site.Name, s)
	service["healthcheck"] = object{"disable": true} // the harness runs it
	if deploy, _ := s.keys["deploy"].(object); deploy["resources"] != nil {
		if resources, _ := deploy["resources"].(object); resources["limits"] != nil {
			service["deploy"] = object{"resources": object{"limits": resources["limits"]}}
		}
	}
	for _, key := range []string{"pid", "ipc"} {
		if other, shares := strings.CutPrefix(s.text(key), "service:"); shares {
			service[key] = "service:" + m.first(other).Name
		}
	}
	m.trustStandIn(service, s)
	m.mount(service, s, name, process)
	return m.add(name, service)
}

func (m *Model) addUnit(s *Service, p scenarios.Process) {
	image, service := m.site.Images[s.Name], m.addContainer(s, p.Name, p.Name)
	u := Unit{
		Process: p.Name, Service: s.Name, Pod: m.connect(service, s, p), Needs: map[string]string{},
		Late: slices.ContainsFunc(m.WithDependencies(s.Name), m.handlesInputs), Job: m.IsJob(s), Restart: s.restartPolicy(),
		Health: s.healthCheck(image.HealthCheck), PostStart: s.PostStart, Disks: m.disksOf(s, p),
	}
	if p.Role == faults.Broker {
		u.Storage = m.storageOf(s, p.Name)
	}
	u.Awaits = m.awaitedBy(s)
	u.Serves = m.site.ClientPorts[s.Name]
	u.SharedData = m.site.SharedData[s.Name]
	u.Inherits = len(s.Healthcheck.Test) == 0
	u.SetsUp = p.Role == "" && m.SetsUp(s)
	for name, d := range s.DependsOn {
		u.Needs[name] = d.condition()
	}
	for _, port := range s.Ports {
		u.Ports = append(u.Ports, strconv.Itoa(port.Target))
	}
	u.Ports = append(u.Ports, image.Ports...)
	traced := m.trace(service, s, p, s.commandLine(image))
	if traced && p.HandlesInputs() { // its tracer reports to the harness
		service["volumes"] = append(service["volumes"].([]any), ownMount(m.site.Run))
	}
	m.Units = append(m.Units, u)
}

// awaitedBy returns Unit.Awaits.
func (m *Model) awaitedBy(s *Service) (names []string) {
	for _, each := range m.WithDependencies(s.Name) {
		for name, d := range each.DependsOn {
			if d.condition() != Started {
				names = append(names, name)
			}
		}
	}
	return sortedSet(names)
}

// condition returns what a copy waits for.
func (d Dependency) condition() string {
	if d.Required != nil && !*d.Required {
		return Started
	}
	return cmp.Or(d.Condition, Started)
}

// addSenders adds the producers that run application.send.command, as containers of its service.
func (m *Model) addSenders() {
	s := m.Services[m.plan.Service().Containers().Sender]
	if s == nil {
		return
	}
	run := ownMount(m.site.Run)
	run["read_only"] = false
	for _, p := range m.plan.Workload.Producers {
		service := m.addContainer(s, p.Name, m.first(s.Name).Name)
		maps.Copy(service, object{
			"entrypoint": m.site.Producer, "command": []string{p.Name}, "network_mode": "service:" + p.Name + PodSuffix,
			"stdin_open": true, "tty": false, "init": false, "volumes": append(service["volumes"].([]any), run),
		})
		m.hidePreloads(service, s)
		m.trace(service, s, scenarios.Process{Name: p.Name, Role: faults.Producer}, append(slices.Clone(m.site.Producer), p.Name))
	}
}

// commandLine returns what the engine would start.
func (s *Service) commandLine(image Image) []string {
	switch {
	case s.Entrypoint != nil: // which also clears the image's command
		return slices.Concat(slices.DeleteFunc(slices.Clone(s.Entrypoint), func(word string) bool { return word == "" && len(s.Entrypoint) == 1 }), s.Command)
	case len(s.Command) > 0:
		return slices.Concat(image.Entrypoint, s.Command)
	}
	return slices.Concat(image.Entrypoint, image.Command)
}

func (s *Service) restartPolicy() string {
	switch policy, _, _ := strings.Cut(cmp.Or(s.Deploy.RestartPolicy.Condition, s.Restart), ":"); policy {
	case "always", "unless-stopped", "any":
		return "always"
	case "on-failure":
		return policy
	}
	return "no"
}

func (m *Model) document() object {
	return object{"services": m.services, "volumes": m.volumes, "networks": m.networks()}
}

// Create creates the copy's networks, volumes and containers, and starts nothing.
func (m *Model) Create(ctx context.Context) error {
	err := apply(ctx, m.site.Name, m.document(), nil, "create", "--no-build")
	if err != nil && strings.Contains(err.Error(), "overlaps") {
		err = fmt.Errorf("%w; the services refer to each other by fixed addresses, so only one copy can run; stop the other one, or use host names", err)
	}
	if err != nil {
		return fmt.Errorf("create the copy of the project: %w", err)
	}
	return nil
}
