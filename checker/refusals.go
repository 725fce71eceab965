package checker

import (
	"slices"
	"strings"

	"pestle/history"
)

// refusals: the target refuses nothing without a cause.
//
// A refusal is an answer with an error code, whether it says that the message is
// not stored or leaves that open. Its cause is something that was wrong with a
// broker, or done to the topic, and was over for no longer than the recovery bound
// when the send was started. What befell another client explains nothing. A broker
// whose disk may have lost something can take part in nothing for ever after.
//
// Nor does it end a client's connection without a cause, which may be noted until
// noticeLag after the end. A producer that has made a mistake is told so. One that a
// broker of a cluster has delivered over may go with its leadership, which moves by
// itself, too. That, and a send without an answer, is judged where time is exact: on a
// busy machine heartbeats are late.
type refusals struct {
	*run
	findings
	refused      int64
	ended        int64 // connections
	ends         []connectionEnd
	unanswered   int64
	silent       []silence // and connections of producers that ended
	stopping     bool      // clients are asked to end
	administered int64     // when something was last done to a topic, plus 1
}

// answered judges a send that was started at sent and not acked.
func (p *refusals) answered(by *producer, sent int64, e *history.Event) {
	code, _, _ := strings.Cut(e.Text, " ")
	if len(code) < 3 || code == "EOF" || strings.Trim(code, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_") != "" {
		if p.cfg.Exact && e.Ev == history.Unknown && e.T-sent >= silenceAfter {
			p.unanswered++
			p.silent = append(p.silent, silence{sent, e.T, by, false, breach(e, causeSendUnanswered,
				"%s, sent at %s, had no answer at %s (%.200s), and nothing was wrong for long", e.ID, p.at(sent), p.at(e.T), e.Text)})
		}
		return
	}
	p.refused++
	since := sent - p.cfg.Recovery
	if p.cfg.Recovery <= 0 || p.administered > since || p.troubles.since(anyBroker, since, anything) || by.since(since, anything) {
		return
	}
	for broker, connected := range by.brokers {
		if connected && p.troubles.since(broker, p.origin, harmed) {
			return
		}
	}
	p.silent = append(p.silent, silence{sent, e.T, by, true, breach(e, causeSendRefused,
		"%s was refused at %s (%.200s), and nothing was wrong with any broker since %s", e.ID, p.at(e.T), e.Text, p.at(since))})
}

// cut takes the end of a producer's connection to a broker. Who sends nothing over it and
// has no heartbeats may notice it long after its cause.
func (p *refusals) cut(by *producer, broker int, e *history.Event) {
	if p.cfg.Exact && !p.stopping && !(by.mistaken && strings.HasPrefix(e.Text, "E_")) {
		p.silent = append(p.silent, silence{by.heardOver(broker), e.T, by, false, breach(e, causeConnectionClosed,
			"%s lost its connection to %s at %s (%.200s), and nothing was wrong with either for long", e.Src, e.Target, p.at(e.T), e.Text)})
	}
}

// silenceAfter is how long a target may take for an answer, in nanoseconds.
const silenceAfter = 900_000_000

// silence is a send that had no answer, or was refused, and nothing has explained it
// yet: what is done to a topic is noted when it is done.
type silence struct {
	sent, at int64
	by       *producer
	refused  bool
	breach   Violation
}

// unexplained judges the silences of which no more can be noted.
func (p *refusals) unexplained() {
	n := 0
	for ; n < len(p.silent) && p.now > p.silent[n].at+noticeLag; n++ {
		x := &p.silent[n]
		since := x.sent - p.cfg.Recovery
		if p.cfg.Recovery > 0 && p.administered <= since && !x.by.since(since, anything) &&
			!p.troubles.since(anyBroker, since, anything) && (x.refused || !p.troubles.since(anyBroker, p.origin, harmed)) {
			p.add(x.breach)
		}
	}
	p.silent = p.silent[n:]
}

// connectionEnd is the end of a consumer's connection that nothing has explained.
type connectionEnd struct {
	at     int64
	by     *consumer
	broker int
	breach Violation
}

// lost takes the end of a consumer's connection to a broker.
func (p *refusals) lost(by *consumer, broker int, e *history.Event) {
	p.ended++
	conn := by.over(broker)
	if !p.cfg.Exact || p.cfg.Recovery <= 0 || p.stopping || conn.made == 0 || conn.leads && len(p.brokers) > 1 ||
		by.links.since(broker, e.T-p.cfg.Recovery, lost) { // it was reset, or the one before was lost
		return
	}
	p.ends = append(p.ends, connectionEnd{e.T, by, broker, breach(e, causeConnectionClosed,
		"%s lost its connection to %s at %s (%.200s), and nothing was wrong with either for long", e.Src, e.Target, p.at(e.T), e.Text)})
}

// reset takes a fault that ends connections: it may be noted behind their ends.
func (p *refusals) reset(f *fault) {
	p.ends = slices.DeleteFunc(p.ends, func(x connectionEnd) bool { return slices.Contains(f.on, x.by.links.of(x.broker)) })
}

// passed judges the ends of connections of which no more can be noted. An end is no
// excuse for itself.
func (p *refusals) passed() {
	p.unexplained()
	n := 0
	for ; n < len(p.ends) && p.now > p.ends[n].at+noticeLag; n++ {
		x := &p.ends[n]
		since := x.at - p.cfg.Recovery - failoverLag
		if p.administered <= since && !x.by.since(since, anything) && !x.by.links.since(x.broker, since, anything&^lost) && !p.troubles.since(anyBroker, since, anything) {
			p.add(x.breach)
		}
	}
	p.ends = p.ends[n:]
}

func (p *refusals) judge() judgement {
	j := judgement{findings: p.clone(), exposure: counts{"sends-refused": p.refused, "sends-unanswered": p.unanswered, "consumer-disconnects": p.ended}}
	if p.now == 0 {
		j.missing = append(j.missing, "nothing was seen at all")
	}
	return j
}
