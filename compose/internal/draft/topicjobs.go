package draft

import (
	"slices"

	"pestle/compose/internal/stack"
	"pestle/systems/catalog"
)

// topicJobs lists the jobs that may create the owner's topics, which a run must see to make its twin. Such a
// job turns to the brokers, needs nothing else that keeps running, and stays inside the copy.
func (d *Draft) topicJobs() (names []string) {
	servers := d.project.WithDependencies(d.needed()...)
	isAvailable := func(s *stack.Service) bool {
		isJob := d.project.IsJob(s) || d.project.SetsUp(s)
		return slices.Contains(servers, s) || isJob && len(d.project.Hazards(s)) == 0
	}
	for _, c := range d.containers {
		needs := d.project.WithDependencies(c.Service)
		canRun := len(needs) > 0 && !slices.ContainsFunc(needs, func(s *stack.Service) bool { return !isAvailable(s) })
		if canRun && !slices.Contains(servers, d.project.Services[c.Service]) && d.turnsToBrokers(c) {
			names = append(names, c.Service)
		}
	}
	return names
}

// turnsToBrokers reports whether a service depends on one of the chosen brokers, or names it.
func (d *Draft) turnsToBrokers(c catalog.Container) bool {
	return slices.ContainsFunc(d.containers, func(broker catalog.Container) bool {
		_, depends := d.project.Services[c.Service].DependsOn[broker.Service]
		return d.chosen.Has(broker.Service) && (depends || broker.NamedIn(c.Text()) || c.Administers() && broker.NamedIn(c.Script()))
	})
}
