package kafka

import (
	"context"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/systems"
	"pestle/systems/target"
)

// This file reads the defaults that the active controller decides. A broker shows only its own values of them.

// askController returns the partitions, the replicas and the kind of election of a topic that asks for
// nothing. It creates none. The list lacks what the cluster does not tell this account.
func (s *System) askController(ctx context.Context, n systems.Node, name string) (chosen target.Properties, err error) {
	if s.ExistingTopic != "" { // the account may create no topic
		return nil, nil
	}
	request := kmsg.NewPtrCreateTopicsRequest()
	request.ValidateOnly = true
	request.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: name, NumPartitions: -1, ReplicationFactor: -1}}
	response, err := ask[*kmsg.CreateTopicsResponse](ctx, s.direct(), n.TCP, 5, request)
	if isWithheld(err) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	for _, t := range response.Topics {
		if t.ErrorCode != 0 || t.NumPartitions <= 0 || t.ReplicationFactor <= 0 {
			continue
		}
		chosen = append(chosen, copied[0].reported(strconv.Itoa(int(t.NumPartitions))), copied[1].reported(strconv.Itoa(int(t.ReplicationFactor))))
		for _, entry := range t.Configs {
			if entry.Name == uncleanElection && entry.Value != nil {
				chosen = append(chosen, systems.Reported(uncleanElection, *entry.Value))
			}
		}
	}
	return chosen, nil
}

// defaultsWith is defaults with the controller's choices. A lower count that the broker sets itself stays,
// because the topics that it creates automatically get that one.
func (c config) defaultsWith(chosen target.Properties) target.Properties {
	list := c.defaults()
	for i, own := range list {
		p, isChosen := chosen.Find(own.Name)
		mine, _ := strconv.Atoi(own.Value) // 0 for what is no count
		theirs, _ := strconv.Atoi(p.Value)
		setsFewer := mine < theirs && c[own.OwnersKey()].Source != kmsg.ConfigSourceDefaultConfig
		if isChosen && !setsFewer {
			list[i] = p
		}
	}
	return list
}

// withElection returns a topic's properties with the controller's kind of election, unless it has its own.
func withElection(list, chosen target.Properties) target.Properties {
	p, isChosen := chosen.Find(uncleanElection)
	i := slices.IndexFunc(list, func(own target.Property) bool { return own.Name == uncleanElection && own.Origin == target.FromBroker })
	if isChosen && i >= 0 {
		list[i] = p
	}
	return list
}
