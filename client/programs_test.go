package client_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"pestle/client"
)

// TestContractLosesNoWork runs generated programs that skip, give up, use pools, copy headers and
// close early. In each, a message that has left its channel had its work done and its flushed
// outputs stored without a TTL, or is a dead letter. A batch reports its own failures and no
// others. The flags are those of TestContract.
func TestContractLosesNoWork(t *testing.T) {
	playSeeds(t, func(r *run, t *testing.T) {
		p := &program{run: r, flushed: map[int][][]string{}}
		p.connect(t, 2)
		p.serveDuring(p.runMain)
		p.do(p.checkWork)
	})
}

// unluckyAttempts is how many attempts of a message may be slow or have an output refused.
const unluckyAttempts = 2

var errGaveUp = errors.New("the lease is lost, so the message comes again")

// program is a correct application: it asks for a finish only after its work and a successful flush or wait.
type program struct {
	*run
	tasks   sync.WaitGroup
	flushed map[int][][]string // for each input, the outputs of every attempt that did the work
	refused [][]string         // the outputs of each batch that has reported ErrNotStored
}

func (p *program) runMain() {
	draws := p.draws(0)
	p.concurrency, p.lossy = pick(draws, 1, 3), pick(draws, true, false)
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	switch p.seed % 4 {
	case 0:
		for range p.concurrency {
			p.tasks.Go(func() { p.fetch(ctx, p.answer) })
		}
	case 1:
		p.tasks.Go(func() { p.fetch(ctx, p.answerInBackground) })
	default:
		p.tasks.Go(func() { p.consume(ctx) })
	}
	p.tasks.Go(p.disturb)
	sleepUpTo(draws, 15*time.Second)
	if pick(draws, true, false) {
		p.awaitInputs()
	}
	if pick(draws, true, false) {
		stop()
	}
	_ = p.client.Close() // what it abandons must stay in the channel
	p.tasks.Wait()
	time.Sleep(longestHandler)
}

func (p *program) consume(ctx context.Context) {
	handle := func(ctx context.Context, d *client.Delivery) error {
		if err := p.work(ctx, d); !errors.Is(err, errGaveUp) {
			return err
		}
		return nil
	}
	_ = p.client.Channel("t", "c").Consume(ctx, handle, client.Concurrency(p.concurrency), client.Prefetch(4)) // TestContract checks the error
}

// fetch leaves the rest of its batch when the context ends.
func (p *program) fetch(ctx context.Context, answer func(*client.Delivery)) {
	for ctx.Err() == nil {
		batch, err := p.client.Channel("t", "c").Fetch(ctx, 3, 0)
		if errors.Is(err, client.ErrClosed) {
			return
		}
		for _, d := range batch {
			if ctx.Err() == nil {
				answer(d)
			}
		}
		time.Sleep(10 * tick)
	}
}

func (p *program) answerInBackground(d *client.Delivery) { p.tasks.Go(func() { p.answer(d) }) }

// answer ignores a refused answer, because the message then comes again.
func (p *program) answer(d *client.Delivery) {
	if err := p.work(context.Background(), d); err == nil {
		_ = d.Finish()
	} else if !errors.Is(err, errGaveUp) {
		_ = d.Retry(0)
	}
}

func (p *program) work(ctx context.Context, d *client.Delivery) error {
	number := int(d.Body[0])
	draws := p.draws(1000*d.Attempts + number)
	p.do(func() { p.inputs[number].attempts[d.Attempts-1].seen = true })
	if d.Attempts <= unluckyAttempts {
		time.Sleep(pick(draws, 0, 0, leaseTime+tick, longestLease+tick))
	}
	if seesLoss(ctx, d, draws) {
		return errGaveUp
	}
	if draws.IntN(12) == 0 {
		return errors.Join(errors.New("invalid"), d.Reject("invalid"))
	}
	outputs, err := p.sendOutputs(ctx, d, draws)
	if err != nil {
		return err
	}
	p.do(func() {
		p.inputs[number].attempts[d.Attempts-1].succeeded = true
		p.flushed[number] = append(p.flushed[number], outputs)
	})
	if draws.IntN(4) == 0 {
		return d.Finish()
	}
	return nil
}

// seesLoss looks for a lost lease in one of the possible ways, or not at all.
func seesLoss(ctx context.Context, d *client.Delivery, draws *rand.Rand) bool {
	switch draws.IntN(6) {
	case 0:
		return d.Lost()
	case 1:
		return d.Extend() != nil
	case 2:
		return ctx.Err() != nil
	case 3:
		return context.Cause(ctx) != nil
	}
	return false
}

// sendOutputs publishes on other goroutines, which may lack the handler's context, and then
// flushes or waits for a batch.
func (p *program) sendOutputs(ctx context.Context, d *client.Delivery, draws *rand.Rand) (bodies []string, err error) {
	contexts := []context.Context{ctx, context.WithoutCancel(ctx), context.Background()}
	publish, batch := p.client.PublishAsync, p.client.NewBatch()
	usesBatch := draws.IntN(5) < 2
	if usesBatch {
		publish = batch.PublishAsync
	}
	var pool sync.WaitGroup
	refusals := make([]error, 2)
	for i := range refusals {
		bodies = append(bodies, fmt.Sprint("out ", d.Body[0], d.Attempts, i))
		m := client.Message{Topic: "out", Body: []byte(bodies[i]), Headers: pick(draws, d.Headers, maps.Clone(d.Headers), copyAsJSON(d.Headers))}
		if d.Attempts <= unluckyAttempts && draws.IntN(5) == 0 {
			m.Topic = "missing"
		}
		ctx := pick(draws, contexts...)
		pool.Go(func() { refusals[i] = publish(ctx, m, nil) })
	}
	pool.Wait()
	time.Sleep(pick(draws, 0, tick, 10*tick)) // others may flush first
	if usesBatch {
		return bodies, p.waitForBatch(pick(draws, contexts...), batch, bodies) // it repeats the refusals
	}
	return bodies, errors.Join(append(refusals, p.client.Flush(pick(draws, contexts...)))...)
}

func (p *program) waitForBatch(ctx context.Context, batch *client.Batch, bodies []string) error {
	err := batch.Wait(ctx)
	p.do(func() {
		p.require(err != nil || p.areStored(bodies), "a batch succeeds only if its messages are stored", bodies)
		if errors.Is(err, client.ErrNotStored) {
			p.refused = append(p.refused, bodies)
		}
	})
	return err
}

func copyAsJSON(headers map[string]string) (copied map[string]string) {
	text, _ := json.Marshal(headers) // a map of strings cannot fail, in either direction
	_ = json.Unmarshal(text, &copied)
	return copied
}

func (p *program) checkWork() {
	for _, bodies := range p.refused {
		p.require(!p.areStored(bodies), "a batch never reports another's failure", bodies)
	}
	for _, in := range p.inputs {
		if !slices.ContainsFunc(in.attempts, func(a *attempt) bool { return a.finished }) {
			continue
		}
		worked := p.flushed[in.number]
		p.require(len(worked) > 0, "a finished message had its work done", in.number)
		if len(worked) > 0 {
			p.require(slices.ContainsFunc(worked, p.areStored), "a finished message has its flushed outputs stored", worked)
		}
	}
}

func (p *program) areStored(bodies []string) bool {
	for _, body := range bodies {
		if _, stored := p.offsets[body]; !stored {
			return false
		}
	}
	return true
}
