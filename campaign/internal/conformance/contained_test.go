package conformance

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"strconv"
	"sync"
	"time"

	"pestle/campaign"
	"pestle/faults"
	"pestle/history"
	"pestle/history/stream"
	"pestle/run/driver"
	"pestle/scenarios"
)

// Contained runs a plan in containers, using the given container host. dir is the run
// directory and must be empty.
func Contained(ctx context.Context, p scenarios.Plan, dir string, in driver.Host) (*Run, error) {
	if err := scenarios.WritePlan(filepath.Join(dir, driver.PlanName), p); err != nil {
		return nil, err
	}
	r := &Run{World: campaign.WorldDocker, Plan: p}
	host := &pollingHost{Host: in, brokers: brokersOf(p)}
	var events []history.Event
	outcome, err := driver.Run(ctx, driver.Options{
		Plan: p, Dir: dir, Host: host,
		Sink: func(e *history.Event) error { events = append(events, *e); return nil },
	})
	switch {
	case err != nil:
		return nil, fmt.Errorf("run %s in containers: %w", p.Scenario, err)
	case outcome.Interrupted:
		return nil, fmt.Errorf("run %s in containers: %w", p.Scenario, context.Cause(ctx))
	}
	r.Faults, r.LeftOut, r.Samples = outcome.Faults, outcome.LeftOut, host.samples
	r.readNotes()
	if err := r.setHistory(events); err != nil {
		return nil, fmt.Errorf("run %s in containers: %w", p.Scenario, err)
	}
	return r, nil
}

// brokersOf returns the number of brokers in a plan, including replacements.
func brokersOf(p scenarios.Plan) int {
	n := max(p.Target.Nodes, 1)
	for _, f := range p.Faults {
		if f.Kind == faults.Replace {
			n++
		}
	}
	return n
}

// readNotes extracts packet counts and process exit statuses from the free-text notes of
// the run's fault log.
func (r *Run) readNotes() {
	r.Orderly = map[int]bool{}
	for _, f := range r.Faults {
		r.Orderly[f.Ref] = f.Note == "exit status 0"
		r.Met.Doubled += counted(f.Note, "duplicated")
		r.Met.Damaged += counted(f.Note, "corrupted")
	}
}

var counters = regexp.MustCompile(`(\d+) (duplicated|corrupted)`)

// counted returns the number in front of the given word in a fault log note, or 0 if the
// word does not occur.
func counted(evidence, word string) int64 {
	for _, found := range counters.FindAllStringSubmatch(evidence, -1) {
		if found[2] == word {
			n, err := strconv.ParseInt(found[1], 10, 64)
			if err == nil {
				return n
			}
		}
	}
	return 0
}

const (
	sampleEvery  = 250 * time.Millisecond
	sampleWithin = 500 * time.Millisecond // timeout, since a dead or frozen broker never responds
)

// pollingHost wraps a Host and continuously polls its brokers' statistics.
type pollingHost struct {
	driver.Host
	brokers int
	stop    context.CancelFunc // stops the polling; nil before Prepare
	asking  sync.WaitGroup

	mu      sync.Mutex
	samples []Sample
}

// Prepare prepares the host and starts polling.
func (h *pollingHost) Prepare(ctx context.Context, l driver.Layout) error {
	if err := h.Host.Prepare(ctx, l); err != nil {
		return err
	}
	ctx, h.stop = context.WithCancel(context.WithoutCancel(ctx))
	for n := 1; n <= h.brokers; n++ {
		call := h.Address(n).Call
		h.asking.Go(func() { h.ask(ctx, fmt.Sprintf("%s-%d", faults.Broker, n), call) })
	}
	return nil
}

// Close stops polling and closes the host.
func (h *pollingHost) Close() error {
	if h.stop != nil {
		h.stop()
		h.asking.Wait()
	}
	return h.Host.Close()
}

func (h *pollingHost) ask(ctx context.Context, broker, call string) {
	web := http.Client{Timeout: sampleWithin, Transport: &http.Transport{DisableKeepAlives: true}}
	for ctx.Err() == nil {
		if s, err := sample(ctx, &web, broker, call); err == nil {
			h.mu.Lock()
			h.samples = append(h.samples, s)
			h.mu.Unlock()
		}
		select {
		case <-ctx.Done():
		case <-time.After(sampleEvery):
		}
	}
}

// client holds the fields of a /stats client entry that a Sample needs.
type client struct {
	ID        string `json:"client_id"`
	Connected int64  `json:"connect_ts"` // s since the epoch
}

// sample asks a broker for its statistics.
func sample(ctx context.Context, web *http.Client, broker, call string) (Sample, error) {
	var said struct {
		Quarantine string `json:"quarantine"`
		Groups     []struct {
			Peers []struct {
				Node    uint64 `json:"node"`
				Learner bool   `json:"learner"`
			} `json:"peers"`
		} `json:"groups"`
		Topics []struct {
			Channels []struct {
				Clients []client `json:"clients"`
			} `json:"channels"`
		} `json:"topics"`
		Producers []client `json:"producers"`
	}
	ask, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+call+"/stats?format=json&include_mem=false", http.NoBody)
	if err != nil {
		return Sample{}, fmt.Errorf("ask %s: %w", broker, err)
	}
	s := Sample{T: stream.Now(), Broker: broker, Connected: map[string]int64{}, Votes: map[uint64]bool{}}
	answer, err := web.Do(ask)
	if err != nil {
		return Sample{}, fmt.Errorf("ask %s: %w", broker, err)
	}
	defer answer.Body.Close()
	if err := json.NewDecoder(http.MaxBytesReader(nil, answer.Body, 1<<20)).Decode(&said); err != nil {
		return Sample{}, fmt.Errorf("read the statistics of %s: %w", broker, err)
	}
	s.Quarantine = said.Quarantine
	clients := said.Producers
	for _, t := range said.Topics {
		for _, ch := range t.Channels {
			clients = append(clients, ch.Clients...)
		}
	}
	for _, c := range clients {
		s.Connected[c.ID] = c.Connected * second
	}
	for _, g := range said.Groups {
		for _, p := range g.Peers {
			s.Votes[p.Node] = !p.Learner
		}
	}
	return s, nil
}
