package generator

import (
	"strconv"

	"pestle/history/queue"
	"pestle/history/random"
)

const (
	// roundLength is how long the clients of one round work.
	roundLength = 180 * second
	// roundSettles is how long a round may take to work off its backlog.
	roundSettles = 20 * second
)

// Rounds runs one Generator after another, each with new topics. It lists and deletes the topics of
// each round, so that neither the brokers nor the reference model grow with the length of a run.
type Rounds struct {
	*Generator // of the current round

	closing bool // the current round's time is over
	last    bool // no round follows
}

// NewRounds is like New, for a run of any length.
func NewRounds(c Config, w World) *Rounds { return &Rounds{Generator: New(c, w)} }

// Start starts the first round.
func (r *Rounds) Start() {
	if r.Generator.Start(); len(r.Kinds) == 0 { // tenants replace their topics themselves
		return
	}
	r.later(roundLength, func() {
		r.closing, r.afterwards = true, r.endRound
		r.Generator.Stop(r.world.Now() + roundSettles)
	})
}

// Stop ends the current round like Generator.Stop, and starts no other.
func (r *Rounds) Stop(deadline int64) {
	if r.last = true; r.closing {
		r.deadline = min(r.deadline, deadline)
	} else {
		r.Generator.Stop(deadline)
	}
}

// Abort ends the current round like Generator.Abort, and starts no other.
func (r *Rounds) Abort() {
	r.last = true
	r.Generator.Abort()
}

func (r *Rounds) endRound() {
	if r.record(&queue.RoundEnded{}); r.last {
		return
	}
	var names []string
	for _, t := range r.topics {
		names = append(names, t.name)
	}
	next := r.Config
	next.Seed, next.round = random.Mix(next.Seed+1), next.round+1
	r.Generator, r.closing = New(next, r.world), false
	r.deleteTopics(names)
	r.Start()
}

// topicName returns the name of one of the round's topics.
func (c Config) topicName(kind string) string {
	if c.round == 0 {
		return prefix + kind
	}
	return prefix + "r" + strconv.Itoa(c.round+1) + "-" + kind
}

// deleteTopics deletes topics of an earlier round in order, so that a dead letter cannot create its
// topic again. The history does not record these requests.
func (g *Generator) deleteTopics(names []string) {
	if len(names) == 0 {
		return
	}
	g.exchange(g.anyBroker(), Request{Method: post, Target: "/topic/delete?topic=" + escape(names[0])}, func(r Response) {
		if r.Status == statusOK || r.Status == statusNotFound {
			names = names[1:]
		}
		g.later(100*millisecond, func() { g.deleteTopics(names) })
	})
}
