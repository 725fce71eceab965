package sim

// Computing normally takes no virtual time. While a fault slows a process's CPU, each input
// takes a random time, multiplied by the fault's factor, and waits for the inputs before
// it.
const (
	minWork = 5 * microsecond // shortest time to process one input, before the slowdown factor
	maxWork = 50 * microsecond
)

// enqueueSlow appends an input to the inbox and schedules the time at which the slowed CPU
// finishes it.
func (p *process) enqueueSlow(now int64, in *input) {
	p.markFaultEffective()
	p.inbox = append(p.inbox, *in)
	p.freeAt = max(p.freeAt, now) + p.slow*p.rng.Between(minWork, maxWork)
	p.post(p.freeAt, evCPUDone, p.slowdownID)
}

// processOldest handles the oldest input in the inbox.
func (p *process) processOldest(now int64, spell uint64) {
	if spell != p.slowdownID || p.paused || len(p.inbox) == 0 {
		return
	}
	in := p.inbox[0]
	p.inbox[0] = input{}
	p.inbox = p.inbox[1:]
	p.handleInput(now, &in)
}

// restoreCPU ends the CPU slowdown and handles all queued inputs at once.
func (p *process) restoreCPU(now int64) {
	p.slow = 0
	p.freeAt = now
	p.slowdownID++
	p.resume(now)
}
