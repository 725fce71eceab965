package learn

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"pestle/services"
)

// This file chooses the effects that a run checks beside the best one, and names them.

// cacheName matches the places whose entries a correct service may drop or never write.
var cacheName = regexp.MustCompile(`(?i)cache|lock|session|metric|stats`)

// mayAccompany reports whether a correct service would always leave an effect together with the best one.
func (e Effect) mayAccompany(best Effect) bool {
	isLasting := e.rank < rankMessage && !e.expires && !cacheName.MatchString(e.label)
	return isLasting && e.What != best.What && e.Returns == best.Returns
}

// companions returns the checks whose effects may accompany the best one, each effect once.
func companions(checks []check, best Effect) (list []check) {
	for _, c := range checks {
		isKnown := slices.ContainsFunc(list, func(other check) bool { return other.What == c.What })
		if c.mayAccompany(best) && !isKnown {
			list = append(list, c)
		}
	}
	return list
}

// allHold reports whether an input has had the effect of each check.
func allHold(checks []check, t *trace) bool {
	return !slices.ContainsFunc(checks, func(c check) bool { return !c.holds(t) })
}

// Effects returns all effects that a run is to check, the best first.
func (p Path) Effects() []Effect { return append([]Effect{p.Effect}, p.Further...) }

// nameEffects gives each effect a different name.
func (p *Path) nameEffects() {
	p.Effect.Name = p.Effect.plainName()
	for i, e := range p.Further {
		name := e.plainName()
		isTaken := func(other Effect) bool { return other.Name == name }
		for n := 2; slices.ContainsFunc(p.Effects(), isTaken); n++ {
			name = e.plainName() + "-" + strconv.Itoa(n)
		}
		p.Further[i].Name = name
	}
}

var (
	notInName   = regexp.MustCompile(`[^a-z0-9]+`)
	versionPart = regexp.MustCompile(`^v?[0-9]`)
)

// plainName returns a valid name for a scenario: that of the effect's table, key, topic or resource.
func (e Effect) plainName() string {
	const longest = 40
	text := strings.ToLower(cmp.Or(e.label, e.Topic.Topic, resourceOf(e.Calls)))
	name := strings.TrimLeft(notInName.ReplaceAllString(text, "-"), "-0123456789")
	name = strings.TrimRight(name[:min(len(name), longest)], "-")
	return cmp.Or(name, "effect")
}

// resourceOf returns the last fixed part of the path in a pattern of calls, or else its host.
func resourceOf(pattern string) string {
	if services.CallPattern(pattern).IsMail() {
		return "mail"
	}
	_, url, _ := strings.Cut(pattern, " ")
	parts := strings.Split(url, "/")
	for _, part := range slices.Backward(parts[1:]) {
		if part != "" && !strings.Contains(part, "*") && !versionPart.MatchString(part) {
			return part
		}
	}
	return parts[0]
}
