package draft

import (
	"slices"
	"strings"

	"pestle/compose/internal/stack"
	"pestle/systems/catalog"
)

// This file says why the scenario does not start a service.

// LeftOut lists the services that do not start for one reason.
type LeftOut struct {
	Services []string `json:"services"` // their names
	Why      string   `json:"why"`      // the reason, as a phrase
}

// findLeftOut lists the services that do not start. Those of compose.without have a note already.
func (d *Draft) findLeftOut() {
	for _, c := range d.containers {
		if slices.Contains(d.Starts, c.Service) || slices.Contains(d.Without, c.Service) {
			continue
		}
		why := d.whyLeftOut(c)
		if i := slices.IndexFunc(d.LeftOut, func(l LeftOut) bool { return l.Why == why }); i >= 0 {
			d.LeftOut[i].Services = append(d.LeftOut[i].Services, c.Service)
		} else {
			d.LeftOut = append(d.LeftOut, LeftOut{[]string{c.Service}, why})
		}
	}
}

func (d *Draft) whyLeftOut(c catalog.Container) string {
	const howToStart = "; if it creates your topics, add it to compose.services"
	s := d.project.Services[c.Service]
	switch hazards := d.project.Hazards(s); {
	case !d.turnsToBrokers(c):
		return "no sign of using the brokers"
	case len(hazards) > 0:
		return "it " + hazards[0].Does
	case d.endsByItself(c):
		return "a job that needs " + strings.Join(d.unstartedNeeds(s), ", ") + howToStart
	case d.isInfrastructure(c):
		return "a vendor's program that the brokers do not need"
	}
	return "a client that seems to keep running" + howToStart
}

// unstartedNeeds lists the dependencies of a service that the scenario does not start.
func (d *Draft) unstartedNeeds(s *stack.Service) (names []string) {
	for _, other := range d.project.WithDependencies(s.Name) {
		if other != s && !slices.Contains(d.Starts, other.Name) {
			names = append(names, other.Name)
		}
	}
	return names
}
