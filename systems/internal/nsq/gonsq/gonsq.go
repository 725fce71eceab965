// Package gonsq is a workload client built on go-nsq, the library that most NSQ users run.
// It keeps go-nsq's defaults for reconnecting, backoff, retries and maximum attempts.
//
// It sets only the client's name and the scenario's consumer options: the in-flight limit
// across all brokers, and the message timeout. It cannot report how many deliveries it
// holds, and cannot leave a delivery unanswered (FxForget).
//
//	c, err := gonsq.Open(config, "", report)
//	c.Carry(effect)
package gonsq

import (
	"strings"

	"github.com/nsqio/go-nsq"

	"pestle/systems/adapter"
	"pestle/systems/internal/secure"
	"pestle/systems/target"
	"pestle/workload"
)

// Open returns a producer or consumer client. If lookupd is not "", a consumer discovers
// brokers through the directories at those comma-separated HTTP addresses. The report
// callback is called from several goroutines and must not block.
func Open(config workload.ClientConfig, lookupd string, report func(workload.Event)) (workload.Client, error) {
	return OpenAs(nil, config, lookupd, report)
}

// OpenAs is Open with a login, which may be nil.
func OpenAs(auth *target.Auth, config workload.ClientConfig, lookupd string, report func(workload.Event)) (workload.Client, error) {
	settings := nsq.NewConfig()
	settings.ClientID = config.Name
	var err error
	if settings.TlsConfig, err = secure.SharedConfig(config.Brokers, secure.AuthOf(auth, config.Certificates)); err != nil {
		return nil, err
	}
	if settings.AuthSecret, err = secure.Broker(config.Brokers[0], auth).Token(); err != nil {
		return nil, err
	}
	settings.TlsV1 = settings.TlsConfig != nil
	l := links{Links: adapter.NewLinks(report), brokers: config.Brokers, report: report}
	if config.Channel != "" {
		return openConsumer(config, lookupd, settings, &l)
	}
	return openProducer(settings, &l)
}

// links infers connection state, which go-nsq does not expose. A connection counts as up
// when data arrives on it, and as down when go-nsq logs an I/O error.
type links struct {
	*adapter.Links
	brokers []workload.Broker
	report  func(workload.Event)
}

// name returns the name of the broker at address, or the address itself if the broker is
// unknown.
func (l *links) name(address string) string {
	for _, b := range l.brokers {
		if b.Address == address {
			return b.Name
		}
	}
	return address
}

// Output implements go-nsq's logger. It detects lost connections from lines such as "ERR 1
// [topic/channel] (address) IO error - EOF".
func (l *links) Output(_ int, line string) error {
	if before, reason, found := strings.Cut(line, ") IO error - "); found {
		l.Down(l.name(before[strings.LastIndexByte(before, '(')+1:]), reason)
	}
	return nil
}
