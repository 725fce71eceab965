package services

import "strings"

// This file handles a service in a scenario with "target: none".

// checkAbsentTarget rejects what a service without a broker cannot have.
func (s scenario) checkAbsentTarget() error {
	if !s.Target.Absent {
		return nil
	}
	if key, why := s.Application.needsBroker(); key != "" {
		return s.Reject(key, "%s", why)
	}
	unused := []string{"workload.topic", "workload.values", "application.channel"}
	for _, k := range nameKeys() {
		unused = append(unused, k.Path)
	}
	for _, path := range unused {
		if s.hasKey(path) {
			return s.Reject(path, "describes a broker, but the scenario has target: none; remove it")
		}
	}
	return nil
}

// needsBroker returns the first key that rules out an absent target, and why. a may be nil.
func (a *Application) needsBroker() (key, why string) {
	switch {
	case !a.OwnInputs():
		return "target", "is none, so Pestle's producer has nowhere to send inputs; add an application with the key send, or name a broker, as in target: {kind: redis}"
	case len(a.topicKeys()) > 0:
		return a.topicKeys()[0], "needs a broker, but the scenario has target: none; list the effects with application.effects.command"
	}
	for _, use := range a.placeholderUses() {
		text := strings.ReplaceAll(strings.Join(use.texts, " "), "${", "")
		for _, name := range []string{"addresses", "address", "host", "port", "url", "http", "topic", "channel", "output", "release"} {
			if strings.Contains(text, "{"+name+"}") {
				return use.path, "has {" + name + "}, which belongs to a broker, but the scenario has target: none; for the address of a process such as db, write {db.listen}, {db.host} or {db.port}"
			}
		}
	}
	return "", ""
}
