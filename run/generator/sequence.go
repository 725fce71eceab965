package generator

// action is a request, a change in the behaviour of clients, or a sequence of these. It calls then
// once when it is over, unless the generator has been stopped.
type action = func(t *topic, then func())

// longestAmbush is how long a sequence waits for a point in the broker's code.
const longestAmbush = 1500 * millisecond

// inTurn returns the action that starts each action when the previous one is over.
func inTurn(actions ...action) action {
	if len(actions) == 1 {
		return actions[0]
	}
	return func(t *topic, then func()) {
		actions[0](t, func() { t.later(0, func() { inTurn(actions[1:]...)(t, then) }) })
	}
}

// atOnce returns the action that starts all actions together.
func atOnce(actions ...action) action {
	return func(t *topic, then func()) {
		each(actions, func(do action, done func()) { do(t, done) }, then)
	}
}

// oneOf returns the action that draws one of the actions each time.
func oneOf(actions ...action) action {
	return func(t *topic, then func()) { pick(t.draws, actions...)(t, then) }
}

// interrupt returns the action that starts one action, and another as soon as a broker passes one of
// the points. If none does, or the world does not report points, the second comes a little later.
func interrupt(first, second action, points ...string) action {
	return atOnce(first, inTurn(func(t *topic, then func()) { t.awaitPoint(&t.pointNamed(pick(t.draws, points...)).sequences, then) }, second))
}

// atFailure returns the action that publishes, and starts another action a few milliseconds before a
// consumer gives a message back, so that the two race.
func atFailure(do action) action {
	return atOnce((*topic).publishBurst, inTurn(func(t *topic, then func()) { t.awaitPoint(&t.failing, then) }, do))
}

// briefly waits for about as long as a commit, a batch of finishes or a sweep takes.
func briefly(t *topic, then func()) {
	t.later(t.draws.Below(pick[int64](t.draws, 5, 50, 400, 1200)*millisecond), then)
}

// awhile waits for longer than the interval at which a broker applies limits.
func awhile(t *topic, then func()) { t.later(t.draws.Between(1100, 2200)*millisecond, then) }
