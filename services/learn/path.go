package learn

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"pestle/internal/appnote"
	"pestle/services"
)

// This file turns what the tracers have seen into a path.

// handlers returns the services that write for an input, in the order of the work.
func (f *follower) handlers(steps []appnote.Step) (list []Handler) {
	add := func(service string) *Handler {
		i := slices.IndexFunc(list, func(h Handler) bool { return h.Service == service })
		if i < 0 {
			i = len(list)
			list = append(list, Handler{Service: service, Entry: !slices.Contains(f.workers, service), Peers: f.peersOf(service)})
		}
		return &list[i]
	}
	for _, s := range steps {
		if slices.Contains(f.idle, s.Service) {
			continue
		}
		h := add(s.Service)
		if !slices.Contains(h.Steps, s.Name) {
			h.Steps = append(h.Steps, s.Name)
		}
	}
	for _, service := range f.Services {
		readsInput := slices.ContainsFunc(f.contacts, func(c appnote.Contact) bool { return c.Service == service && c.ReadID })
		if len(steps) == 0 || readsInput && !slices.Contains(f.workers, service) { // without a tracer, any service may do the work
			add(service)
		}
	}
	// A worker that polls writes before the request arrives.
	isWorker := func(h Handler) bool { return !h.Entry }
	entries := slices.DeleteFunc(slices.Clone(list), isWorker)
	list = append(entries, slices.DeleteFunc(list, func(h Handler) bool { return h.Entry })...)
	for i := range list {
		if isWorker(list[i]) {
			list[i].Queue = f.queueOf(list[i], list[:i])
		}
	}
	return list
}

func (f *follower) peersOf(service string) (peers []string) {
	for _, c := range f.contacts {
		if c.Service == service && c.Peer != "" {
			peers = append(peers, c.Peer)
		}
	}
	return peers
}

// queueOf returns the peer through which a worker gets its work, or "". That is one to which the previous
// handler has written: a broker if there is one, and else where the worker has read the input.
func (f *follower) queueOf(worker Handler, earlier []Handler) (queue string) {
	best := 0
	for _, c := range f.contacts {
		if c.Service != worker.Service || c.Peer == "" {
			continue
		}
		written := len(earlier) == 0 || slices.ContainsFunc(f.contacts, func(o appnote.Contact) bool {
			return o.Service == earlier[len(earlier)-1].Service && o.Peer == c.Peer && o.Wrote
		})
		isStore := slices.ContainsFunc(f.stores, func(s *Store) bool { return s.Service == c.Peer })
		isBroker := slices.Contains(f.Queues, c.Peer)
		score := 0 // each sign outweighs all later ones
		for _, sign := range []bool{written, isBroker && (c.ReadID || !isStore), isBroker && !f.readsID(worker.Service, f.Queues), c.ReadID} {
			score *= 2
			if sign {
				score++
			}
		}
		if score > best {
			queue = c.Peer
			best = score
		}
	}
	return queue
}

// readsID reports whether a service has read an input's id from one of some peers.
func (f *follower) readsID(service string, peers []string) bool {
	return slices.ContainsFunc(f.contacts, func(c appnote.Contact) bool {
		return c.Service == service && c.ReadID && slices.Contains(peers, c.Peer)
	})
}

var topicName = regexp.MustCompile(`[A-Za-z][\w.-]{2,}`)

// publishedTo returns the topics to which a worker may have published the input. Their names are the
// words before the message in its write to the broker.
func (f *follower) publishedTo() (list []Effect) {
	const most = 4
	for _, c := range f.contacts {
		isStore := slices.ContainsFunc(f.stores, func(s *Store) bool { return s.Service == c.Peer })
		if isStore || !slices.Contains(f.Brokers, c.Peer) || !slices.Contains(f.workers, c.Service) {
			continue
		}
		header, _, _ := strings.Cut(string(c.WroteID), "{")
		for _, name := range topicName.FindAllString(header, -1) {
			isVerb := name == strings.ToUpper(name) && strings.HasSuffix(name, "PUB")
			if len(list) < most && !isVerb && name != f.Example.Topic && !strings.HasPrefix(name, "producer-") {
				list = append(list, Effect{What: "a message in " + name, Topic: services.Names{Topic: name}, rank: rankMessage})
			}
		}
	}
	return list
}

// explainMiss returns the error that says how far an input has got.
func (f *follower) explainMiss(t *trace, problem string) error {
	lines := []string{"Pestle " + problem + ". It was accepted, and got this far:"}
	for _, c := range f.contacts {
		if peer := c.Peer + c.File; c.ReadID && peer != "" {
			lines = append(lines, fmt.Sprintf("%s read it from %s.", c.Service, peer))
		}
		if peer := c.Peer + c.File; c.WroteID != nil && peer != "" {
			lines = append(lines, fmt.Sprintf("%s wrote it to %s.", c.Service, peer))
		}
	}
	if places := t.places(); len(places) > 0 {
		lines = append(lines, "It is in "+strings.Join(places, ", ")+", where no worker has finished it.")
	} else {
		lines = append(lines, "No store has its id.")
	}
	for _, service := range slices.Concat(f.workers, f.idle) {
		if !f.readsID(service, f.peersOf(service)) {
			lines = append(lines, service+" has not read its id.")
		}
	}
	for _, service := range slices.Sorted(maps.Keys(f.unread)) {
		if err := f.unread[service]; err != nil {
			lines = append(lines, fmt.Sprintf("The store %s could not be read: %.200s", service, err))
		}
	}
	if f.Example.Topic != "" {
		lines = append(lines, "If a worker has refused the message, give the names that it expects after the topic, such as field=payload or routing_key=created.")
	}
	lines = append(lines, "Put {id} into a value that reaches a row, a key, a message or an outgoing call. Otherwise write application.effects yourself, as docs/guides/compose.md shows.")
	return errors.New(strings.Join(lines, "\n  "))
}
