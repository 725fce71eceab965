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
var aboutSideTopic = regexp.MustCompile(`^JetStream (stream|consumer) '\$G > side-\d+[' ]`)

// checkHealth returns the error of a server's health check, unless that is only about side topics. Each
// of those is judged by itself, and a broken one must not end the run for the others.
func checkHealth(ctx context.Context, n systems.Node) error {
	err := web.Get(ctx, web.Anonymous(n), "/healthz", nil, nil)
	first, isAnswer := errors.AsType[*brokerapi.Error](err)
	if !isAnswer || !strings.Contains(first.Detail, " side-") {
		return err
	}
	type complaint struct{ Error string }
	var health struct {
		Status string
		Errors []complaint // since 2.10
	}
	if web.GetWithAnyStatus(ctx, web.Anonymous(n), "/healthz", map[string]string{"details": "true"}, &health) != nil {
		return err
	}
	isAboutOther := func(c complaint) bool { return !aboutSideTopic.MatchString(c.Error) }
	if health.Status == "ok" || len(health.Errors) > 0 && !slices.ContainsFunc(health.Errors, isAboutOther) {
		return nil
	}
	return err
}
