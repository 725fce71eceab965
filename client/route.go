package client

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"pestle/broker/nsq"
	"pestle/broker/nsq/nsqconn"
)

// route is the publisher's connection to one cluster. The publisher's lock guards it.
type route struct {
	*publisher
	cluster      string
	link         link
	firstAttempt chan<- error // tells Dial about the first success or failure; nil after that

	conn       *nsqconn.Conn // nil while there is none
	since      time.Time
	sent       []*publish // the attempts in flight; a broker responds in order
	pings      []chan<- error
	progressed bool  // the connection has given some publish its result
	leaving    error // why the route moves to another node once nothing is in flight; nil if it stays
	search     search

	problem error // why every node has failed; nil until then
	denied  bool  // the problem is not temporary
}

func (r *route) usable() bool { return r.conn != nil && r.leaving == nil }

// leave makes the route reconnect once nothing is in flight.
func (r *route) leave(reason error) {
	if r.usable() {
		if r.leaving = reason; len(r.sent)+len(r.pings) == 0 {
			r.conn.Close()
		}
	}
}

func (r *route) run(ctx context.Context, c *Client) {
	r.link = link{
		Client: c, cluster: r.cluster, clientID: r.cfg.ClientID,
		serve:     func(conn *nsqconn.Conn) (bool, error) { return r.serve(ctx, conn) },
		exhausted: func(err error, fatal bool) { r.update(nil, err, fatal) },
	}
	r.link.run(ctx)
}

// update records a new connection, or the reason why there is none.
func (r *route) update(conn *nsqconn.Conn, problem error, denied bool) {
	r.mu.Lock()
	defer r.unlock()
	r.conn, r.problem, r.denied = conn, problem, denied
	r.since, r.progressed, r.leaving = time.Now(), false, nil
	if r.link.hasOldToken() {
		r.denied = false
		r.leave(errNewToken)
	}
	if r.firstAttempt != nil {
		r.firstAttempt <- problem
		r.firstAttempt = nil
	}
	r.dispatchOffline()
}

func (r *route) serve(ctx context.Context, conn *nsqconn.Conn) (progressed bool, err error) {
	defer context.AfterFunc(ctx, conn.Close)()
	r.update(conn, nil, false)
	for err == nil {
		var notice nsq.Notice
		notice, err = conn.Receive(r.cfg.silence())
		r.mu.Lock()
		if err != nil {
			r.leaving = cmp.Or(r.leaving, err) // nothing more must be sent
		}
		if r.handle(&notice); len(r.sent)+len(r.pings) == 0 {
			err = r.leaving
		}
		if progressed = r.progressed; err != nil {
			r.disconnect(err, !deniesAccess(notice.Code))
		}
		r.unlock()
	}
	return progressed, err
}

func (r *route) handle(notice *nsq.Notice) {
	if notice.Kind == nsq.NoticePong {
		r.pings[0] <- nil
		r.pings = r.pings[1:]
	}
	if notice.Ticket == 0 {
		return
	}
	p := r.sent[0]
	r.sent = without(r.sent, p)
	if notice.Kind != nsq.NoticePublished {
		r.refuse(p, notice.Failure())
		return
	}
	if r.progressed = true; !p.decided {
		p.receipt.Cluster = r.cluster
		if got := notice.Receipt; r.conn.Server.Capabilities.Has(nsq.CapReceipts) {
			p.receipt = Receipt{r.cluster, got.ID.String(), got.Partition, got.Offset, got.Duplicate}
		}
	}
	r.decide(p, nil)
	r.retire(p)
}

// refuse handles an error frame for a publish.
func (r *route) refuse(p *publish, f nsq.Failure) {
	err := newBrokerError(r.conn.Address, f)
	r.moveAfter(err)
	p.noteRefusal(err)
	if err.info.Retry {
		r.buffer.holdUp(p)
	}
	r.progressed = r.progressed || !err.info.Retry
	r.failAttempt(p, err, err.info.Unknown, err.info.Retry || deniesAccess(f.Code) && r.link.hasOldToken())
}

// moveAfter makes the route reconnect after a temporary failure, at most twice a second. A node
// without a quorum may be in a minority, and even the same address may then lead to another node.
func (r *route) moveAfter(err *BrokerError) {
	sameEverywhere := !err.info.Retry || err.Code == "TOPIC_FULL"
	if sameEverywhere || !r.usable() || time.Since(r.since) < firstBackoff {
		return
	}
	if err.Code != codeBusy || r.search.mayMove(len(r.cfg.Clusters[r.cluster])) {
		r.leave(err)
	}
}

// deniesAccess reports whether an error frame is one of those after which a broker has not even
// read the later commands.
func deniesAccess(code nsq.Code) bool {
	return code == nsq.CodeUnauthorized || code == nsq.CodeAuthFirst || code == nsq.CodeAuthFailed
}

// disconnect fails everything that waits for a response.
func (r *route) disconnect(reason error, maybeStored bool) {
	// The reason is not wrapped, because an error frame says nothing about the later publishes.
	err := fmt.Errorf("%w: lost the connection to %s: %s", ErrUnavailable, r.conn.Address, reason.Error())
	for _, pong := range r.pings {
		pong <- err
	}
	for _, p := range r.sent {
		r.failAttempt(p, err, maybeStored, true)
	}
	r.conn, r.sent, r.pings = nil, nil, nil
}

func (r *route) send(p *publish) {
	if err := p.send(r.conn); err != nil {
		r.end(p, err)
		return
	}
	r.sent, p.stage, p.last = append(r.sent, p), sent, r
	p.sentAt = time.Now()
}

func (r *route) ping(pong chan<- error) error {
	if !r.conn.Server.Capabilities.Has(nsq.CapPing) {
		return unsupported(r.conn, "PING")
	}
	r.conn.Send((*nsq.Client).Ping)
	r.pings = append(r.pings, pong)
	return nil
}
