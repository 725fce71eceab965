package relay

import (
	"container/list"
	"slices"

	"pestle/broker/step"
)

// The pulls of a pool come from many workers; see delivery.Member.IsPool. A proxy can hide who they
// are, so delivery treats each pull as a consumer of its own, and only the statistics name workers.

const (
	// maxIdleWorkers is the number of workers without pulls and messages that a pool remembers.
	maxIdleWorkers = 64
	// idleWorkerListed is how long the statistics list such a worker.
	idleWorkerListed = 30_000 * step.Millisecond
)

// batch is what the leases of one pull of a pool have in common.
type batch struct {
	worker     *worker
	unanswered int // includes the messages that have timed out
}

// worker is an HTTP connection that has pulled.
type worker struct {
	step.Worker
	stats     step.ClientStats // Ready counts the messages in flight and those that its pulls still need
	place     *list.Element    // in workers.all
	idleSince int64            // monotonic time
}

// workers holds the workers of a pool.
type workers struct {
	all  list.List // *worker
	busy map[step.Worker]*worker
	idle []*worker // longest idle first
}

// reserve records that a worker asks for n messages. Many clients open a connection for each request,
// so a new one continues the counts of an idle one with the same host and user agent.
func (ws *workers) reserve(now step.Time, from step.Worker, n int64) *worker {
	w := ws.busy[from]
	if w == nil {
		i := slices.IndexFunc(ws.idle, func(w *worker) bool { return w.Worker == from })
		if i < 0 {
			i = slices.IndexFunc(ws.idle, func(w *worker) bool { return w.Host == from.Host && w.UserAgent == from.UserAgent })
		}
		if i < 0 {
			w = &worker{stats: step.ClientStats{ConnectedWall: now.Wall}}
			w.place = ws.all.PushBack(w)
		} else {
			w = ws.idle[i]
			ws.idle = slices.Delete(ws.idle, i, i+1)
		}
		if ws.busy == nil {
			ws.busy = map[step.Worker]*worker{}
		}
		w.Worker, ws.busy[from] = from, w
	}
	w.stats.Ready += n
	return w
}

// release records that a worker no longer holds or waits for n messages.
func (ws *workers) release(now step.Time, w *worker, n int64) {
	if w.stats.Ready -= n; w.stats.Ready > 0 {
		return
	}
	delete(ws.busy, w.Worker)
	if w.idleSince, ws.idle = now.Mono, append(ws.idle, w); len(ws.idle) > maxIdleWorkers {
		ws.all.Remove(ws.idle[0].place)
		ws.idle = slices.Delete(ws.idle, 0, 1)
	}
}

// countAnswer records that a message was finished or given back. The batch is nil outside a pool.
func (b *batch) countAnswer(action step.Action) {
	if b == nil {
		return
	}
	if b.unanswered--; action == step.Finish {
		b.worker.stats.FinishCount++
	} else {
		b.worker.stats.RequeueCount++
	}
}

// Workers returns the addresses and counts of a pool's workers.
func (r *Relay) Workers(s *Subscription) (list []step.ClientStats) {
	r.Work.Add(s.workers.all.Len())
	for e := s.workers.all.Front(); e != nil; e = e.Next() {
		if w := e.Value.(*worker); w.stats.Ready > 0 || r.Now.Mono < w.idleSince+idleWorkerListed {
			x := w.stats
			x.RemoteAddress, x.Hostname, x.UserAgent, x.Relayed = w.Address, w.Host, w.UserAgent, x.InFlight
			list = append(list, x)
		}
	}
	return list
}
