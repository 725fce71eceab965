package kafka

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/systems"
)

// upgradedFeatures lists the features that are raised after an upgrade. The metadata
// version is first, because the others depend on it.
var upgradedFeatures = []string{"metadata.version", "group.version", "transaction.version", "eligible.leader.replicas.version"}

// featureLevel is a level of one feature of the cluster.
type featureLevel struct {
	name  string
	level int16
}

// finalize raises each feature to the highest level that all members support, as
// "kafka-features.sh upgrade" does.
func (s *System) finalize(ctx context.Context, n systems.Node) error {
	if err := s.unregisterRemoved(ctx, n); err != nil {
		return err
	}
	list, err := s.featuresToRaise(ctx)
	if err != nil {
		return err
	}
	for _, f := range list {
		const upgrade = 1
		request := kmsg.NewPtrUpdateFeaturesRequest()
		request.TimeoutMillis = adminTimeoutMillis
		request.FeatureUpdates = []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: f.name, MaxVersionLevel: f.level, UpgradeType: upgrade}}
		response, err := ask[*kmsg.UpdateFeaturesResponse](ctx, s.direct(), n.TCP, 1, request)
		if err == nil {
			err = errorOf(response.ErrorCode, response.ErrorMessage)
			for _, r := range response.Results {
				err = errors.Join(err, errorOf(r.ErrorCode, r.ErrorMessage))
			}
		}
		if err != nil {
			return fmt.Errorf("raise %s to %d: %w", f.name, f.level, err)
		}
	}
	return nil
}

// finalized reports whether every member has applied the raised features.
func (s *System) finalized(ctx context.Context) bool {
	list, err := s.featuresToRaise(ctx)
	return err == nil && len(list) == 0
}

// featuresToRaise returns the features that some member has at a lower level than all
// members support, with that supported level. There are none with a separate controller,
// which is not upgraded and would refuse the levels of a newer release.
func (s *System) featuresToRaise(ctx context.Context) (list []featureLevel, err error) {
	if s.Settings["controller"] == "apart" {
		return nil, nil
	}
	var answers []*kmsg.ApiVersionsResponse
	for _, n := range s.cluster.Members() {
		answer, err := apiVersions(ctx, s.direct(), n)
		if err != nil {
			return nil, fmt.Errorf("read the features of %s: %w", n.Name, err)
		}
		answers = append(answers, answer)
	}
	for _, name := range upgradedFeatures {
		supported, current := int16(math.MaxInt16), int16(math.MaxInt16)
		for _, answer := range answers {
			highest, has := levelsOf(answer, name)
			supported, current = min(supported, highest), min(current, has)
		}
		if current < supported {
			list = append(list, featureLevel{name, supported})
		}
	}
	return list, nil
}

// levelsOf returns the highest level of a feature that a broker supports and its current
// level. Both are 0 if the broker does not know the feature.
func levelsOf(answer *kmsg.ApiVersionsResponse, name string) (supported, current int16) {
	for _, f := range answer.SupportedFeatures {
		if f.Name == name {
			supported = f.MaxVersion
		}
	}
	for _, f := range answer.FinalizedFeatures {
		if f.Name == name {
			current = f.MaxVersionLevel
		}
	}
	return supported, current
}

// apiVersions returns a broker's features. Only version 4 of the request, which Kafka 3.9
// introduced, lists the features that can be turned off.
func apiVersions(ctx context.Context, by route, n systems.Node) (answer *kmsg.ApiVersionsResponse, err error) {
	request := kmsg.NewPtrApiVersionsRequest()
	request.ClientSoftwareName, request.ClientSoftwareVersion = "pestle", "1"
	if answer, err = ask[*kmsg.ApiVersionsResponse](ctx, by, n.TCP, 3, request); err != nil {
		return nil, err
	}
	for _, api := range answer.ApiKeys {
		if api.ApiKey == request.Key() && api.MaxVersion >= 4 {
			if answer, err = ask[*kmsg.ApiVersionsResponse](ctx, by, n.TCP, 4, request); err != nil {
				return nil, err
			}
		}
	}
	return answer, errorOf(answer.ErrorCode, nil)
}
