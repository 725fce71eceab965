package driver

import (
	"context"

	"pestle/faults"
	"pestle/history"
	"pestle/run"
	"pestle/scenarios"
	"pestle/services/app"
	"pestle/systems"
	"pestle/workload"
)

// This file connects the driver to package app, which owns the service under test.

type (
	// Placer is a Host that can run an application.
	Placer = app.Placer

	// Place says where and as whom an instance of an application runs.
	Place = app.Place

	// Project is a Host whose brokers and application are the services of a Compose project.
	Project = app.Project

	// CommandStarter is a Host that can run the user's programs. Faults of the kind "command"
	// need it.
	CommandStarter = app.CommandStarter
)

// openApplication sets l.app, if the plan has a service under test.
func (l *runner) openApplication(ctx context.Context) (err error) {
	l.app, err = app.Open(ctx, l.ctx, app.Options{
		Plan: l.Plan.Service(), Host: l.Host, Runtime: l.runtime,
		Brokers: serviceBrokers{l.Plan.Target, l.system, &l.cluster}, Site: serviceSite(l.Plan.Target, l.cluster.Site()),
		ReleaseClock: l.releaseClock, Unskipped: l.unskipped(), Inputs: l.machine.Inputs(),
		Loop: app.Loop{
			Callbacks: l.callbacks, Check: l.check, Block: l.whileTicking,
			Failed: l.hasFailed, HasFinding: func() bool { return l.found != nil },
			Ready: func(instance string) { l.enqueue(run.Event{Kind: run.Ready, Process: instance}) },
			Unstarted: func(instance, why string) {
				l.enqueue(run.Event{Kind: run.Exited, Process: instance, End: run.ByItself, Text: why})
			},
			Settled: func(mayChange bool) { l.enqueue(run.Event{Kind: run.EffectsSettled, Slow: mayChange}) },
			Note:    func(e history.Event) { l.check(l.history.note(e)) },
		},
	})
	return err
}

// isInstance reports whether a process belongs to the service under test.
func isInstance(process string) bool {
	role, _ := faults.RoleOf(process)
	return role == faults.Application
}

// isService reports whether a process is a service of a Compose project that is neither a broker
// nor under test.
func isService(process string) bool {
	role, _ := faults.RoleOf(process)
	return role == faults.Service
}

// serviceSite returns what a service may know of a site.
func serviceSite(t scenarios.Target, site systems.Site) app.Site {
	release, _ := systems.Installed(t.Kind, t.Version) // "" if the system has no releases
	known := app.Site{Program: site.Program, Dir: site.Dir, Release: release}
	for _, n := range site.Nodes {
		known.Nodes = append(known.Nodes, app.Node{Name: n.Name, TCP: n.TCP, HTTP: n.HTTP, Spare: n.Spare})
	}
	return known
}

// serviceBrokers implements app.Brokers.
type serviceBrokers struct {
	target  scenarios.Target
	system  systems.System
	cluster systems.Cluster
}

func (b serviceBrokers) Backlog(ctx context.Context, topic, channel string) (messages int64, known bool) {
	messages, known = b.system.Survey(ctx, b.cluster.Members(), topic).Left[channel]
	return messages, known
}

func (b serviceBrokers) Subscribe(config workload.ClientConfig, report func(workload.Event)) (workload.Client, error) {
	site := b.cluster.Site()
	config.Certificates = systems.CertificateDir(b.target, site.Dir)
	for _, n := range site.Nodes {
		config.Brokers = append(config.Brokers, workload.Broker{Name: n.Name, Address: n.TCP, Known: n.Known})
	}
	return b.system.Connect("", config, report)
}

func (b serviceBrokers) PositionsIdentify() bool { return !b.system.Promises().PublisherPositions }

// Locate asks each broker, because they may not share their data.
func (b serviceBrokers) Locate(ctx context.Context, idsIn func([]byte) []string) (found []app.Location, complete bool) {
	locator, complete := b.system.(systems.Locator)
	if !complete {
		return nil, false
	}
	for _, n := range b.cluster.Members() {
		places, err := locator.Locate(ctx, n, idsIn)
		for _, place := range places {
			found = append(found, app.Location(place))
		}
		complete = complete && err == nil
	}
	return found, complete
}
