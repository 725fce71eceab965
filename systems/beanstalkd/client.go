package beanstalkd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/beanstalkd/go-beanstalk"

	"pestle/systems/adapter"
	"pestle/systems/target"
	"pestle/workload"
)

const (
	answerWithin = 3 * time.Second

	// lookEvery is the pause of a consumer that found nothing. It never waits at the
	// server, which would take no answers to other jobs over that connection meanwhile.
	lookEvery = 20 * time.Millisecond
)

// link is a connection over which one thing is done at a time: the library's calls
// know no deadline, and wait for ever for one that was given up.
type link struct {
	net.Conn
	client *beanstalk.Conn

	mu     sync.Mutex
	broken error // why nothing can be done any more
}

func dial(ctx context.Context, address string) (*link, error) {
	conn, err := (&net.Dialer{Timeout: answerWithin}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return &link{Conn: conn, client: beanstalk.NewConn(conn)}, nil
}

// do makes a call, which ends with ctx. The error is a refusal when nothing was sent.
func (l *link) do(ctx context.Context, call func(*beanstalk.Conn) error) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	err := l.broken
	if err == nil {
		err = ctx.Err()
	}
	if err != nil {
		return adapter.Refused(fmt.Errorf("not sent: %w", err))
	}
	until, _ := ctx.Deadline()
	if err = l.SetDeadline(until); err == nil {
		err = call(l.client)
	}
	if err != nil && !answered(err) { // an answer that comes late would be taken for the next one
		l.broken = err
		l.Close()
	}
	return err
}

// noes are the answers after which a put has stored nothing.
var noes = []error{beanstalk.ErrDraining, beanstalk.ErrJobTooBig, beanstalk.ErrOOM}

// answered tells whether an error is what the server said.
func answered(err error) bool {
	said := func(one error) bool { return errors.Is(err, one) }
	return slices.ContainsFunc(noes, said) || said(beanstalk.ErrTimeout) || said(beanstalk.ErrDeadline) || said(beanstalk.ErrNotFound)
}

type producer struct {
	workload.ClientConfig
	line adapter.Line[*link]
}

func open(config workload.ClientConfig, report func(workload.Event)) workload.Client {
	if config.Channel != "" {
		return adapter.Implementing(adapter.NewConsumer(config, report, read), target.Requeue, target.RequeueDelay, target.Forget, target.Touch, target.Credit)
	}
	p := &producer{ClientConfig: config}
	p.line = adapter.Line[*link]{Links: adapter.NewLinks(report), Brokers: config.Brokers,
		Dial: func(ctx context.Context, to workload.Broker) (*link, error) { return dial(ctx, to.Address) }}
	return adapter.Implementing(adapter.NewProducer(report, p.publish), target.Defer)
}

// publish puts a job into the tube of each channel. It is refused only if the first
// one is: what is in one tube comes.
func (p *producer) publish(ctx context.Context, e workload.Effect) ([]string, error) {
	l, life, err := p.line.Get(ctx)
	if err != nil {
		return nil, err
	}
	one := e.Sends[0]
	name := fmt.Sprintf("%s:%d", one.ID, one.Try)
	job := append([]byte(name+"\n"), one.Body...)
	for i, channel := range p.Channels {
		err := l.do(ctx, func(c *beanstalk.Conn) error {
			_, err := beanstalk.NewTube(c, tubeOf(e.Topic, channel)).Put(job, 0, seconds(e.Delay), seconds(p.MsgTimeout))
			return err
		})
		switch {
		case err == nil:
			continue
		case !answered(err):
			p.line.Lost(life, err)
		default:
			err = adapter.Refused(err)
		}
		if i > 0 {
			err = fmt.Errorf("in %d tubes of %d: %s", i, len(p.Channels), err.Error()) // no refusal any more
		}
		return nil, err
	}
	return []string{name}, nil
}

// read reserves one job after the other.
func read(ctx context.Context, c *adapter.Consumer, to workload.Broker) error {
	l, err := dial(ctx, to.Address)
	if err != nil {
		return err
	}
	defer l.Close()
	for c.Room() > 0 {
		err := l.reserve(c)
		if err != nil && !answered(err) {
			return err
		}
		c.Up(to.Name)
		if err != nil { // there is none
			select {
			case <-time.After(lookEvery):
			case <-ctx.Done():
			}
		}
	}
	<-c.Settled()
	return nil
}

// reserve delivers the next job.
func (l *link) reserve(c *adapter.Consumer) error {
	// It does not end with the consumer: what the answer has would be lost for a lease.
	ctx, cancel := context.WithTimeout(context.Background(), answerWithin)
	defer cancel()
	return l.do(ctx, func(server *beanstalk.Conn) error {
		id, job, err := beanstalk.NewTubeSet(server, tubeOf(c.Topic, c.Channel)).Reserve(0)
		if err != nil {
			return err
		}
		about, err := server.StatsJob(id)
		if err != nil {
			return err
		}
		attempts, err := strconv.Atoi(about["reserves"])
		if err != nil {
			return err
		}
		name, body, _ := bytes.Cut(job, []byte("\n"))
		c.Deliver(workload.Delivery{Position: string(name), Attempts: attempts, Body: body},
			func(ctx context.Context, e workload.Effect) error { return l.answer(ctx, id, e) })
		return nil
	})
}

func (l *link) answer(ctx context.Context, id uint64, e workload.Effect) error {
	return l.do(ctx, func(server *beanstalk.Conn) error {
		switch e.Kind {
		case workload.FxRequeue:
			return server.Release(id, 0, seconds(e.Delay))
		case workload.FxTouch:
			return server.Touch(id)
		}
		return server.Delete(id)
	})
}
