package draft

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"pestle/systems/catalog"
	"pestle/systems/target"
)

// This file guesses the application.

var (
	tool      = regexp.MustCompile(`(?i)[-_]ui\b|exporter|console|admin|registry|connect\b|ksql|-rest\b|control-center|akhq|kafdrop|k(afka)?cat|commander|insight|proxy|bouncer|nginx|envoy|traefik|prometheus|grafana|collector|flink|flower|-box\b`)
	handler   = regexp.MustCompile(`(?i)consum|worker|process|handler|subscri|listener|sink|sidekiq|dramatiq|good_job|jobs?\b`)
	plainName = regexp.MustCompile(`^[A-Za-z][\w.:-]{0,63}$`)
	otherUse  = regexp.MustCompile(`(?i)(^|_)(OUT|OUTPUT|DLQ|DEAD|RETRY|RESULT)_|PASS|SECRET|TOKEN`)

	scheduler    = regexp.MustCompile(`(?i)^\S*(scheduler?|cron|clock|beat)\b|\bcelery\b.* beat\b|\b(rq-?scheduler|crond?|clockwork|supercronic)\b`)
	alsoWorks    = regexp.MustCompile(` (rq)?worker\b|\bsidekiq\b`)
	serverOption = regexp.MustCompile(`--(worker|process)\S*|\S*UvicornWorker`) // a web server has workers too
)

func (d *Draft) container(service string) (c catalog.Container) {
	if i := slices.IndexFunc(d.containers, func(c catalog.Container) bool { return c.Service == service }); i >= 0 {
		c = d.containers[i]
	}
	return c
}

// uses reports whether a container depends on a service, or names it in its settings.
func (d *Draft) uses(c catalog.Container, service string) bool {
	s := d.project.Services[c.Service]
	if s == nil || c.Service == service {
		return false
	}
	_, depends := s.DependsOn[service]
	return depends || d.names(c, service)
}

// names reports whether a container's command or variables name a service.
func (d *Draft) names(c catalog.Container, service string) bool {
	return d.container(service).NamedIn(strings.ReplaceAll(c.Text(), "://", "-scheme ")) // a URL's scheme is no host
}

func (d *Draft) usesBrokers(c catalog.Container) bool {
	return slices.ContainsFunc(d.Brokers, func(n target.Node) bool { return d.uses(c, n.Service) })
}

// storeOf returns the first store that a container uses, or the zero value.
func (d *Draft) storeOf(c catalog.Container) (s Store) {
	if i := slices.IndexFunc(d.Stores, func(s Store) bool { return d.uses(c, s.Service) }); i >= 0 {
		s = d.Stores[i]
	}
	return s
}

// mayHandleWork reports whether a container keeps running, and may run the team's code.
func (d *Draft) mayHandleWork(c catalog.Container) bool {
	s := d.project.Services[c.Service]
	if d.isInfrastructure(c) || d.endsByItself(c) || len(d.project.Hazards(s)) > 0 || slices.Contains(d.project.WithDependencies(d.needed()...), s) {
		return false
	}
	if d.project.Builder(s) != nil {
		return true
	}
	isBrokersTool := slices.ContainsFunc(d.clusters, func(o catalog.Cluster) bool { return d.container(o.Nodes[0].Service).Image == c.Image })
	return !isBrokersTool && (d.usesQueue(c) || d.storeOf(c).Service != "")
}

// usesQueue reports whether a container uses a broker, even one that Pestle cannot test.
func (d *Draft) usesQueue(c catalog.Container) bool {
	return slices.ContainsFunc(d.containers, func(o catalog.Container) bool {
		isKnown := slices.ContainsFunc(d.clusters, func(cluster catalog.Cluster) bool { return cluster.Has(o.Service) })
		return (isKnown || foreignBroker(o) != "") && d.uses(c, o.Service)
	})
}

// isScheduler reports whether a container only enqueues work at set times.
func isScheduler(c catalog.Container) bool {
	text := c.Service + " " + startup(c)
	return scheduler.MatchString(text) && !alsoWorks.MatchString(text)
}

// isWorker reports whether a container's name or command says that it takes work from a queue.
func isWorker(c catalog.Container) bool {
	return handler.MatchString(serverOption.ReplaceAllString(c.Service+" "+startup(c), ""))
}

func (d *Draft) findApplication() {
	best := 0
	var schedulers []string
	for _, c := range d.containers {
		if !d.mayHandleWork(c) {
			continue
		}
		if isScheduler(c) {
			schedulers = append(schedulers, c.Service)
			continue
		}
		s := d.project.Services[c.Service]
		score := 0 // each sign outweighs all later ones
		for _, sign := range []bool{d.usesBrokers(c), d.usesQueue(c), isWorker(c), nameIn(c, "group") != "", d.storeOf(c).Service != "", d.project.Builder(s) != nil, len(s.Ports) == 0} {
			score *= 2
			if sign {
				score++
			}
		}
		if score > best {
			d.Application, best = c.Service, score
		}
	}
	for _, name := range schedulers {
		d.Notes = append(d.Notes, name+" seems to be a scheduler, so it is not taken for the worker.")
	}
}

// nameIn returns the name that a container's variables or flags give to a topic, a group or the
// like, or "". what is a regular expression.
func nameIn(c catalog.Container, what string) string {
	variable := regexp.MustCompile(`(?i)(^|_)(` + what + `)(_?(NAME|ID))?$`)
	for _, name := range slices.Sorted(maps.Keys(c.Env)) {
		if variable.MatchString(name) && !otherUse.MatchString(name) && plainName.MatchString(c.Env[name]) {
			return c.Env[name]
		}
	}
	if m := regexp.MustCompile(`--(?:consumer-)?(?:` + what + `)(?:-id)?[ =](\S+)`).FindStringSubmatch(strings.Join(c.Command, " ")); m != nil && plainName.MatchString(m[1]) {
		return m[1]
	}
	return ""
}
