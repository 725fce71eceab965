// Package existing runs the workload in a topic that belongs to others (the scenario key
// target.existing_topic). The workload keeps the name of its own topic, which is unique to the
// run. That name marks its messages and its channels, so that it sees nobody else's.
//
// The package never changes or deletes the topic, and never consumes from another channel.
//
//	system := existing.System{Host: adapter, Topic: "shared"}
//	err := system.Create(ctx, node, "orders-pestle-1", "a") // the channel orders-pestle-1-a of shared
package existing

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"pestle/history"
	"pestle/internal/setup"
	"pestle/systems"
	"pestle/systems/target"
	"pestle/workload"
)

// Host is a system in which a new channel takes nothing away from a topic's other channels.
type Host interface {
	systems.System
	systems.LoginChecker
	systems.Leaver
	systems.SettingsReader

	// Join adds a channel that starts at the end of a topic. The error is from Unusable if
	// retrying cannot help.
	Join(ctx context.Context, n systems.Node, topic, channel string) error
}

// Unusable returns the error for a topic that the run cannot join. It matches systems.ErrRefused.
func Unusable(topic string, why error) error {
	return setup.Error(setup.Target, fmt.Errorf("%w: use %s: %w", systems.ErrRefused, topic, why),
		"Correct target.existing_topic, or let the account publish to it and subscribe under a new name.")
}

// System maps the workload's topic to an existing one. It hides the host's optional interfaces,
// which would change the topic or report what others have put there.
type System struct {
	Host
	Topic string
}

func channelOf(run, channel string) string { return strings.ReplaceAll(run, ".", "-") + "-" + channel }

// Create implements systems.System.
func (s System) Create(ctx context.Context, n systems.Node, run, channel string) error {
	if channel == "" {
		return nil
	}
	return s.Join(ctx, n, s.Topic, channelOf(run, channel))
}

// Leave implements systems.Leaver.
func (s System) Leave(ctx context.Context, n systems.Node, run, channel string) error {
	if err := s.Host.Leave(ctx, n, s.Topic, channelOf(run, channel)); err != nil {
		return fmt.Errorf("remove the channel %s from %s: %w", channelOf(run, channel), s.Topic, err)
	}
	return nil
}

// ViewCluster implements systems.ClusterViewer.
func (s System) ViewCluster(ctx context.Context, n systems.Node) string {
	if viewer, can := s.Host.(systems.ClusterViewer); can {
		return viewer.ViewCluster(ctx, n)
	}
	return ""
}

// ObserveTopics implements systems.Imitator.
func (s System) ObserveTopics(ctx context.Context, n systems.Node, run string) (target.Observed, error) {
	if host, imitates := s.Host.(systems.Imitator); imitates {
		return host.ObserveTopics(ctx, n, run)
	}
	return target.Observed{}, errors.ErrUnsupported
}

// ReadSettings implements systems.SettingsReader.
func (s System) ReadSettings(ctx context.Context, n systems.Node, run, channel string) (target.Properties, error) {
	return s.Host.ReadSettings(ctx, n, s.Topic, channelOf(run, channel))
}

// Survey implements systems.System.
func (s System) Survey(ctx context.Context, nodes []systems.Node, run string) history.Survey {
	found := s.Host.Survey(ctx, nodes, s.Topic)
	own := map[string]int64{}
	for name, left := range found.Left {
		if channel, ok := strings.CutPrefix(name, channelOf(run, "")); ok {
			own[channel] = left
		}
	}
	if found.Left != nil {
		found.Left = own
	}
	return found
}

// Connect implements systems.System.
func (s System) Connect(name string, config workload.ClientConfig, report func(workload.Event)) (_ workload.Client, err error) {
	c := &client{topic: s.Topic, mark: []byte(config.Topic + "\n"), opened: make(chan struct{}), report: report}
	if config.Channel != "" {
		config.Channel = channelOf(config.Topic, config.Channel)
	}
	config.Topic = s.Topic
	if c.Client, err = s.Host.Connect(name, config, c.filter); err != nil {
		return nil, err
	}
	close(c.opened)
	return c, nil
}

// client wraps each message in a second envelope, whose payload starts with the run's mark.
type client struct {
	workload.Client
	opened chan struct{} // closed once Client is set
	topic  string
	mark   []byte
	report func(workload.Event)
}

// Carry implements workload.Client.
func (c *client) Carry(e workload.Effect) {
	if e.Kind == workload.FxSend {
		e.Topic, e.Sends = c.topic, slices.Clone(e.Sends)
		for i, one := range e.Sends {
			e.Sends[i].Body, _ = workload.Message{ID: one.ID, Topic: c.topic, Payload: slices.Concat(c.mark, one.Body)}.Encode()
		}
	}
	c.Client.Carry(e)
}

// filter unwraps the run's messages, and finishes all others in the run's own channel. A message
// whose mark is damaged therefore counts as lost.
func (c *client) filter(e workload.Event) {
	isAboutFinish := e.Kind == workload.EvConfirmed || e.Kind == workload.EvFinishPending || e.Kind == workload.EvFinishTaken
	if e.Kind != workload.EvDelivery && !isAboutFinish {
		c.report(e)
		return
	}
	outer, _, _ := workload.Decode(c.topic, "", e.Delivery.Body) // the inner envelope has its own checksum
	var own bool
	if e.Delivery.Body, own = bytes.CutPrefix(outer.Payload, c.mark); own {
		c.report(e)
	} else if e.Kind == workload.EvDelivery {
		go func() { // the client holds its lock while it reports
			<-c.opened
			c.Client.Carry(workload.Effect{Kind: workload.FxFinish, Token: e.Delivery.Token})
		}()
	}
}
