package rabbitmq

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"pestle/internal/setup"
	"pestle/systems"
	"pestle/systems/internal/secure"
	"pestle/systems/internal/web"
	"pestle/systems/target"
)

// This file gives the workload's queues the policy of their twin.

// policyInfo is a policy as the management API lists it. The zero value stands for no policy.
type policyInfo struct {
	Name       string
	ApplyTo    string `json:"apply-to"`
	Definition definition
}

// covers reports whether the policy can apply to queues of a type.
func (p policyInfo) covers(kind string) bool {
	return slices.Contains([]string{"", "all", "queues", kind + "_queues"}, p.ApplyTo)
}

func listPolicies(ctx context.Context, n systems.Node) (policies []policyInfo, err error) {
	err = listInVHost(ctx, n, "policies", &policies)
	return policies, err
}

// ownPriority outranks the priorities that people give to their policies.
const ownPriority = 1_000_000

// copyPolicy sets a policy for a channel's queues alone, if the one that covers them mirrors them otherwise
// than is wanted, or drops messages.
func (s *System) copyPolicy(ctx context.Context, n systems.Node, topic, channel string) error {
	if s.Twin == nil {
		return nil
	}
	name := s.queueName(topic, channel)
	q, err := findQueue(ctx, n, name)
	if whyWithheld(err) != "" { // the result shows the policy as unknown
		return nil
	}
	wanted := s.Wanted().Only(func(p target.Property) bool { return isMirroring(p.Name) })
	if err != nil {
		return err
	}
	if err := q.checkOperatorPolicy(); err != nil || q.suits(wanted) {
		return err
	}
	err = web.Change(ctx, withAPIUser(n), http.MethodPut, policyFor(s.channelQueues(topic, channel), wanted), "api", "policies", vhostOf(secure.Node(n)), name)
	if errors.Is(err, systems.ErrRefused) {
		return setup.Error(setup.Target, fmt.Errorf("set a policy that gives the queue %s no limits, and this mirroring: [%s]: %w", name, wanted, err),
			"Give the account the tag policymaker, or choose a workload.topic whose queues such a policy covers. RabbitMQ 4 has no mirroring.")
	}
	s.policies.Store(name, true)
	if err != nil || q.OperatorPolicy == "" {
		return err
	}
	q, err = findQueue(ctx, n, name) // the former policy may have hidden a limit of the operator's
	return cmp.Or(err, q.checkOperatorPolicy())
}

// checkOperatorPolicy returns a setup error if the operator policy lets the queue drop messages in a run. No
// other policy can remove such a limit.
func (q queueInfo) checkOperatorPolicy() error {
	const day = float64(24 * time.Hour / time.Millisecond)
	for _, key := range limitKeys {
		text := q.operator.Definition.text(key)
		limit, err := strconv.ParseFloat(text, 64)
		outlastsRun := (key == "message-ttl" || key == "expires") && limit >= day
		if err != nil || limit < 0 || outlastsRun {
			continue
		}
		cause := fmt.Errorf("the operator policy %s gives the queue %s the limit %s=%s, and the messages that it drops would count as lost", q.operator.Name, q.Name, key, text)
		return setup.Error(setup.Target, cause, "Choose a workload.topic whose queues that policy does not cover, or narrow its pattern for the test.")
	}
	return nil
}

// suits reports whether the queue's policy has the wanted keys for mirroring, and no limit.
func (q queueInfo) suits(wanted target.Properties) bool {
	if slices.ContainsFunc(q.limits(), func(p target.Property) bool { return p.Policy && p.Source == q.policy.Name }) {
		return false
	}
	has := q.mirroring()
	differs := func(p target.Property) bool { return has.Value(p.Name) != p.Value }
	return q.Type != "classic" || len(has) == len(wanted) && !slices.ContainsFunc(wanted, differs)
}

// policyFor returns the JSON of a policy that covers only the given queues.
func policyFor(queues []string, keys target.Properties) []byte {
	values := map[string]any{"overflow": "reject-publish"} // a policy needs a key, and this one does nothing without a limit
	for _, p := range keys {
		values[p.Name] = typed(p.Value)
	}
	var names []string
	for _, queue := range queues {
		names = append(names, regexp.QuoteMeta(queue))
	}
	body, _ := json.Marshal(map[string]any{ // strings and numbers cannot fail
		"pattern": "^(" + strings.Join(names, "|") + ")$", "apply-to": "queues", "priority": ownPriority, "definition": values,
	})
	return body
}

// removePolicy deletes the policy that copyPolicy has set, if any.
func (s *System) removePolicy(ctx context.Context, n systems.Node, topic, channel string) error {
	name := s.queueName(topic, channel)
	if _, isSet := s.policies.Load(name); !isSet {
		return nil
	}
	return web.Change(ctx, withAPIUser(n), http.MethodDelete, nil, "api", "policies", vhostOf(secure.Node(n)), name)
}
