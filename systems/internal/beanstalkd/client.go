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

	"pestle/history/stream"
	"pestle/systems/adapter"
	"pestle/systems/internal/secure"
	"pestle/systems/target"
	"pestle/workload"
)

const (
	responseTimeout = 3 * time.Second

	// pollInterval is how long a consumer sleeps after it finds no job. The consumer polls
	// because a blocking reserve would stop the connection from finishing other jobs.
	pollInterval = 20 * time.Millisecond
)

// link is a connection that runs one call at a time. The library's calls have no deadline,
// and would wait forever behind an abandoned call.
type link struct {
	net.Conn
	client *beanstalk.Conn

	mu     sync.Mutex
	broken error // the error that made the connection unusable, or nil
}

func dial(ctx context.Context, to secure.Endpoint) (*link, error) {
	conn, err := to.DialWithin(ctx, responseTimeout)
	if err != nil {
		return nil, err
	}
	return &link{Conn: conn, client: beanstalk.NewConn(conn)}, nil
}

// do runs the callback on the connection, with ctx's deadline. If nothing was sent, the
// error is marked with adapter.Refused.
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
	answered := err == nil || isServerResponse(err) || errors.Is(err, beanstalk.ErrInternal)
	if !answered { // close, or a late response would be matched to the next call
		l.broken = err
		l.Close()
	}
	return err
}

// putRejections are the server responses that mean a put stored nothing.
var putRejections = []error{beanstalk.ErrDraining, beanstalk.ErrJobTooBig, beanstalk.ErrOOM}

// isServerResponse reports whether err is a response that says that the call had no effect. After an
// internal error or a connection failure, the effect is unknown.
func isServerResponse(err error) bool {
	is := func(one error) bool { return errors.Is(err, one) }
	return slices.ContainsFunc(putRejections, is) || is(beanstalk.ErrTimeout) || is(beanstalk.ErrDeadline) || is(beanstalk.ErrNotFound)
}

type producer struct {
	workload.ClientConfig
	line adapter.Line[*link]
}

func (s System) open(config workload.ClientConfig, report func(workload.Event)) workload.Client {
	if config.Channel != "" {
		return adapter.Implementing(adapter.NewConsumer(config, report, s.read), target.Requeue, target.RequeueDelay, target.Forget, target.Touch, target.Credit)
	}
	p := &producer{ClientConfig: config}
	p.line = adapter.Line[*link]{Links: adapter.NewLinks(report), Brokers: config.Brokers,
		Dial: func(ctx context.Context, to workload.Broker) (*link, error) {
			return dial(ctx, secure.Broker(to, s.Auth))
		}}
	return adapter.Implementing(adapter.NewProducer(report, p.publish), target.Defer)
}

// publish puts a job into the tube of each channel. The send counts as refused only if the
// first put is refused, because a job in any tube will be delivered.
func (p *producer) publish(ctx context.Context, e workload.Effect) ([]string, error) {
	l, generation, err := p.line.Get(ctx)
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
		case !isServerResponse(err):
			p.line.Lost(generation, err)
		default:
			err = adapter.Refused(err)
		}
		if i > 0 {
			err = fmt.Errorf("stored in only %d of %d tubes: %s", i, len(p.Channels), err.Error()) // not %w: some tubes have the job, so the error must not count as a refusal
		}
		return nil, err
	}
	return []string{name}, nil
}

// read implements adapter.Read. It reserves jobs one at a time.
func (s System) read(ctx context.Context, c *adapter.Consumer, to workload.Broker) error {
	l, err := dial(ctx, secure.Broker(to, s.Auth))
	if err != nil {
		return err
	}
	defer l.Close()
	for c.Room() > 0 {
		err := l.reserve(c, s.Settings["binlog"] == "always")
		if err != nil && !isServerResponse(err) {
			return err
		}
		c.Up(to.Name)
		if err != nil { // no job is ready
			select {
			case <-time.After(pollInterval):
			case <-ctx.Done():
			}
		}
	}
	<-c.Settled()
	return nil
}

// reserve reserves the next job and delivers it to the workload. synced says that the server syncs
// a deletion before it answers.
func (l *link) reserve(c *adapter.Consumer, synced bool) error {
	asked := stream.Now()
	// Do not cancel this call when the consumer stops: a job reserved by an abandoned call
	// would be unavailable until its reservation timed out.
	ctx, cancel := context.WithTimeout(context.Background(), responseTimeout)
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
		d := workload.Delivery{Position: string(name), Attempts: attempts, Body: body, AskedAt: asked}
		c.Deliver(d, func(ctx context.Context, e workload.Effect) error {
			err := l.answer(ctx, id, e)
			if err == nil && e.Kind == workload.FxFinish && synced {
				c.Confirm(d)
			}
			return err
		})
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
