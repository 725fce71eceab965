package kafka

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/systems"
)

// This file finds the groups and topics of an application under test.

// groupName is like groupOf, but knows the application's literal name.
func (s *System) groupName(topic, channel string) string {
	if names := s.NamesOf(topic); names.Group != "" && names.Channel == channel {
		return names.Group
	}
	return groupOf(topic, channel)
}

// channelOf returns the channel of a topic that a group stands for, if there is one.
func (s *System) channelOf(topic, group string) (channel string, ok bool) {
	if names := s.NamesOf(topic); names.Group != "" && names.Group == group {
		return names.Channel, true
	}
	return strings.CutPrefix(group, groupOf(topic, ""))
}

// inspectAll describes every topic, with the groups that the node coordinates.
func inspectAll(ctx context.Context, by route, n systems.Node, of systems.Inspection) (v systems.View, err error) {
	_, partitions, err := readMetadata(ctx, by, n)
	if err != nil {
		return v, err
	}
	answer, err := by.roundTrip(ctx, n.TCP, kmsg.NewPtrListGroupsRequest())
	if err != nil {
		return v, err
	}
	var groups []string
	for _, g := range answer.(*kmsg.ListGroupsResponse).Groups {
		groups = append(groups, g.Group)
	}
	slices.Sort(groups)
	topics := map[string]bool{}
	for _, p := range partitions {
		if !strings.HasPrefix(p.Topic, "__") {
			topics[p.Topic] = true
		}
	}
	for _, topic := range slices.Sorted(maps.Keys(topics)) {
		one, failed := inspectTopic(ctx, by, n, systems.Inspection{Topic: topic, Nodes: of.Nodes}, groups)
		for _, line := range one.Summary {
			v.Addf("topic %s, %s", topic, line)
		}
		err = errors.Join(err, failed)
	}
	return v, err
}
