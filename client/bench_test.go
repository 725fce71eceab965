package client

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	gonsq "github.com/nsqio/go-nsq"

	"pestle/internal/testport"
)

// library is what the comparison needs from a client.
type library struct {
	publish  func(topic string) error
	pipeline func(topic string, count int)
	consume  func(ctx context.Context, topic string, handle func())
}

const (
	benchWindow   = 1024
	benchPrefetch = 200
)

var benchBody = make([]byte, 200)

func report(b *testing.B, err error) {
	if err != nil {
		b.Error(err)
	}
}

func thisLibrary(b *testing.B, at broker) library {
	c := connect(b, Config{MaxPending: benchWindow}, at)
	return library{
		publish: func(topic string) error {
			_, err := c.Publish(b.Context(), Message{Topic: topic, Body: benchBody})
			return err
		},
		pipeline: func(topic string, count int) {
			for range count {
				report(b, c.PublishAsync(b.Context(), Message{Topic: topic, Body: benchBody}, func(_ Receipt, err error) { report(b, err) }))
			}
			report(b, c.Flush(b.Context()))
		},
		consume: func(ctx context.Context, topic string, handle func()) {
			report(b, c.Channel(topic, "c").Consume(ctx, func(context.Context, *Delivery) error { handle(); return nil }, Prefetch(benchPrefetch)))
		},
	}
}

func goNSQ(b *testing.B, at broker) library {
	cfg := gonsq.NewConfig()
	cfg.MaxInFlight = benchPrefetch
	p, err := gonsq.NewProducer(at.tcp, cfg)
	wantNoError(b, err)
	p.SetLoggerLevel(gonsq.LogLevelError)
	wantNoError(b, p.Ping())
	b.Cleanup(p.Stop)
	return library{
		publish: func(topic string) error { return p.Publish(topic, benchBody) },
		pipeline: func(topic string, count int) {
			results := make(chan *gonsq.ProducerTransaction, benchWindow)
			for i := range count + benchWindow {
				if i >= benchWindow {
					report(b, (<-results).Error)
				}
				if i < count {
					report(b, p.PublishAsync(topic, benchBody, results))
				}
			}
		},
		consume: func(ctx context.Context, topic string, handle func()) {
			c, err := gonsq.NewConsumer(topic, "c", cfg)
			wantNoError(b, err)
			c.SetLoggerLevel(gonsq.LogLevelError)
			c.AddHandler(gonsq.HandlerFunc(func(*gonsq.Message) error { handle(); return nil }))
			wantNoError(b, c.ConnectToNSQD(at.tcp))
			<-ctx.Done()
			c.Stop()
		},
	}
}

// measure runs each workload once, and passes its rate to record.
func (l library) measure(b *testing.B, topic string, record func(workload string, rate float64)) {
	timed := func(workload string, count int, run func()) {
		began := time.Now()
		run()
		record(workload, float64(count)/time.Since(began).Seconds())
	}
	const backlog, calls = 50_000, 500
	timed("pipelined", backlog, func() { l.pipeline(topic, backlog) })
	timed("consume", backlog, func() {
		ctx, cancel := context.WithCancel(b.Context())
		defer cancel()
		left := backlog
		l.consume(ctx, topic, func() {
			if left--; left == 0 {
				cancel()
			}
		})
	})
	for _, callers := range []int{1, 16} {
		timed(fmt.Sprint(callers, "-waiting"), callers*calls, func() {
			var running sync.WaitGroup
			for range callers {
				running.Go(func() {
					for range calls {
						report(b, l.publish("unread"))
					}
				})
			}
			running.Wait()
		})
	}
}

// Each iteration runs both libraries, and alternates which is first. The results are medians, in
// messages a second.
func BenchmarkAgainstGoNSQ(b *testing.B) {
	at := startBroker(b)
	at.create("unread")
	libraries := map[string]library{"pestle": thisLibrary(b, at), "go-nsq": goNSQ(b, at)}
	order, rates := []string{"pestle", "go-nsq"}, map[string][]float64{}
	for round := 0; b.Loop(); round++ {
		slices.Reverse(order)
		for _, name := range order {
			topic := fmt.Sprint(name, round)
			at.create(topic)
			libraries[name].measure(b, topic, func(workload string, rate float64) {
				rates[workload+"/"+name] = append(rates[workload+"/"+name], rate)
			})
		}
	}
	for unit, list := range rates {
		slices.Sort(list)
		b.ReportMetric(list[len(list)/2], unit)
	}
}

func startCluster(b *testing.B) []broker {
	var members []string
	for id := range 3 {
		members = append(members, fmt.Sprintf("%d=%s", id+1, testport.Address(b)))
	}
	nodes := make([]broker, len(members))
	var starting sync.WaitGroup
	for i := range nodes {
		starting.Go(func() {
			nodes[i] = startBroker(b, fmt.Sprint("--node-id=", i+1), "--cluster="+strings.Join(members, ","))
		})
	}
	starting.Wait()
	nodes[0].create("t")
	return nodes
}

// Each iteration kills the node of a consumer that works through the backlog of an ordered channel.
// That is the slowest case, because nothing can overtake the message that the node held.
func BenchmarkFailover(b *testing.B) {
	const backlog = 200
	var pauses []time.Duration
	for b.Loop() {
		nodes := startCluster(b)
		nodes[0].post("/channel/policy?topic=t&channel=c", `{"ordered": true}`)
		nodes[0].post("/mpub?topic=t", strings.Repeat("x\n", backlog))
		ctx, cancel := context.WithTimeout(b.Context(), time.Minute)
		seen, last, pause := map[string]bool{}, time.Now(), time.Duration(0)
		var once sync.Once
		wantNoError(b, connect(b, Config{}, nodes...).Channel("t", "c").Consume(ctx, func(_ context.Context, d *Delivery) error {
			pause, last, seen[d.ID] = max(pause, time.Since(last)), time.Now(), true
			if len(seen) == backlog/2 {
				once.Do(nodes[slices.IndexFunc(nodes, func(n broker) bool { return n.tcp == d.Address })].kill)
			} else if len(seen) == backlog {
				cancel()
			}
			return nil
		}))
		cancel()
		want(b, "the number of messages", len(seen), backlog)
		pauses = append(pauses, pause.Round(time.Millisecond))
		for _, n := range nodes {
			n.kill()
		}
	}
	b.Log(pauses)
	b.ReportMetric(slices.Max(pauses).Seconds(), "longest-pause-s")
}

// Handlers take three times the message timeout, at each node of a cluster. This depends on real
// time, so it is not a test.
func BenchmarkSlowHandler(b *testing.B) {
	const messages = 12
	nodes := startCluster(b)
	for b.Loop() {
		var deliveries atomic.Int64
		var consumers sync.WaitGroup
		ctx, cancel := context.WithTimeout(b.Context(), 5*time.Second)
		for _, n := range nodes {
			channel := connect(b, Config{MessageTimeout: time.Second}, n).Channel("t", "c")
			consumers.Go(func() {
				report(b, channel.Consume(ctx, func(context.Context, *Delivery) error {
					deliveries.Add(1)
					time.Sleep(3 * time.Second)
					return nil
				}, Concurrency(messages/len(nodes)+1)))
			})
		}
		nodes[0].post("/mpub?topic=t", strings.Repeat("x\n", messages))
		consumers.Wait()
		cancel()
		want(b, "the number of deliveries", deliveries.Load(), messages)
	}
}

// A lone caller mostly waits for the disk, whose speed drifts. The libraries therefore take turns
// after every few messages here.
func BenchmarkOneCaller(b *testing.B) {
	const calls = 20
	at := startBroker(b)
	at.create("t")
	libraries, took := map[string]library{"pestle": thisLibrary(b, at), "go-nsq": goNSQ(b, at)}, map[string][]time.Duration{}
	for b.Loop() {
		for name, l := range libraries {
			began := time.Now()
			for range calls {
				report(b, l.publish("t"))
			}
			took[name] = append(took[name], time.Since(began))
		}
	}
	for name, list := range took {
		slices.Sort(list)
		b.ReportMetric(calls/list[len(list)/2].Seconds(), name)
	}
}
