package nats

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"

	"pestle/internal/brokerapi"
	"pestle/systems"
	"pestle/systems/internal/web"
)

// aboutSideTopic matches a complaint of the health check about a stream of workload.topics, or about
// one of its consumers.
var aboutSideTopic = regexp.MustCompile(`^JetStream (?:stream|consumer) '\$G > (side-\d+)[' ]`)

// checkHealth returns the error of a server's health check, unless that is only about side topics. Each
// of those is judged by itself, and a broken one must not end the run for the others.
func checkHealth(ctx context.Context, n systems.Node) error {
	err := web.Get(ctx, web.Anonymous(n), "/healthz", nil, nil)
	first, isAnswer := errors.AsType[*brokerapi.Error](err)
	if !isAnswer || !strings.Contains(first.Detail, " side-") {
		return err
	}
	complaints, failure := complaintsOf(ctx, n)
	isAboutOther := func(complaint string) bool { return !aboutSideTopic.MatchString(complaint) }
	if failure != nil || slices.ContainsFunc(complaints, isAboutOther) {
		return err
	}
	return nil
}

// complaintsOf returns everything for which a server's health check fails. Before 2.10, a server
// names only one reason, which is then returned as an error.
func complaintsOf(ctx context.Context, n systems.Node) (complaints []string, err error) {
	var health struct {
		Status, Error string
		Errors        []struct{ Error string }
	}
	if err := web.GetWithAnyStatus(ctx, web.Anonymous(n), "/healthz", map[string]string{"details": "true"}, &health); err != nil {
		return nil, err
	}
	if health.Status != "ok" && len(health.Errors) == 0 {
		return nil, errors.New(health.Error)
	}
	for _, e := range health.Errors {
		complaints = append(complaints, e.Error)
	}
	return complaints, nil
}

// unhealthyReplicas returns the servers whose health check fails because of a side topic.
func unhealthyReplicas(ctx context.Context, members []systems.Node, topic string) (lags []systems.Lag) {
	for _, n := range members {
		complaints, _ := complaintsOf(ctx, n) // the stream's leader reports a server that does not answer
		for _, complaint := range complaints {
			if about := aboutSideTopic.FindStringSubmatch(complaint); about != nil && about[1] == topic {
				lags = append(lags, systems.Lag{Node: n.Name, Detail: "its health check says: " + complaint})
			}
		}
	}
	return lags
}
