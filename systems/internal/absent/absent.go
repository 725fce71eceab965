// Package absent is the system of a run without brokers. It has nothing to start, and reports no
// backlog.
//
//	var system systems.System = absent.System{}
//	survey := system.Survey(ctx, nil, topic) // empty
package absent

import (
	"context"
	"fmt"

	"pestle/history"
	"pestle/systems"
	"pestle/workload"
)

var errNoBroker = fmt.Errorf("with target: none, the run has no broker: %w", systems.ErrRefused)

// System implements systems.System.
type System struct{ systems.Alone }

// Promises implements systems.System.
func (System) Promises() systems.Promises { return systems.Promises{} }

// Command implements systems.System.
func (System) Command(systems.Node, systems.Site) (systems.Command, error) {
	return systems.Command{}, errNoBroker
}

// Ready implements systems.System.
func (System) Ready(context.Context, systems.Node) (ready bool, apart string) { return false, "" }

// Version implements systems.System.
func (System) Version(context.Context, systems.Node) string { return "" }

// Connect implements systems.System.
func (System) Connect(string, workload.ClientConfig, func(workload.Event)) (workload.Client, error) {
	return nil, errNoBroker
}

// Create implements systems.System.
func (System) Create(context.Context, systems.Node, string, string) error { return errNoBroker }

// Survey implements systems.System.
func (System) Survey(context.Context, []systems.Node, string) history.Survey { return history.Survey{} }

// Replace implements systems.System.
func (System) Replace(context.Context, []systems.Node, systems.Node, systems.Node) error {
	return errNoBroker
}
