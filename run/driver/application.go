package driver

import (
	"context"

	"pestle/faults"
	"pestle/history"
	"pestle/services/app"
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
		Plan: l.Plan, Host: l.Host, Runtime: l.runtime, System: l.system, Cluster: &l.cluster,
		ReleaseClock: l.releaseClock, Unskipped: l.unskipped(), Inputs: l.machine.Inputs(),
		Loop: app.Loop{
			Callbacks: l.callbacks, Enqueue: l.enqueue, Check: l.check, Block: l.whileTicking,
			Failed: l.hasFailed, HasFinding: func() bool { return l.found != nil },
			Note: func(e history.Event) { l.check(l.history.note(e)) },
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
