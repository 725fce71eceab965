package rabbitmq

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"pestle/internal/direct"
	"pestle/systems"
	"pestle/systems/target"
)

// This file reads the properties of queues from the management API.

// limitKeys are the keys of a policy that drop messages or queues. An argument has the prefix "x-".
var limitKeys = []string{"message-ttl", "expires", "max-age", "max-length", "max-length-bytes", "delivery-limit", "acquired-limit"}

// queueInfo is a queue with the policy that covers it.
type queueInfo struct {
	Name, Type, Policy string
	Durable, Exclusive bool
	AutoDelete         bool `json:"auto_delete"`
	Members            []string
	Arguments          definition
	Effective          json.RawMessage `json:"effective_policy_definition"` // an empty one may be a list
	OperatorPolicy     string          `json:"operator_policy"`

	policy   policyInfo
	operator policyInfo // only the keys in which it overrules the policy

	isListedByCommand bool // and so no API is there to give another queue its policy
}

// definition holds the arguments of a queue, or the keys of a policy.
type definition map[string]json.RawMessage

// text returns a string without its quotes, any other value as JSON, and "" for a missing key.
func (d definition) text(key string) (text string) {
	if json.Unmarshal(d[key], &text) != nil {
		return string(d[key])
	}
	return text
}

// typed is the reverse of definition.text.
func typed(text string) any {
	if n, err := strconv.Atoi(text); err == nil {
		return n
	}
	var list []string
	if json.Unmarshal([]byte(text), &list) == nil {
		return list
	}
	return text
}

// listQueues returns the queues of the virtual host. Only the list without statistics names the policy of a
// new queue at once, and only the other has its definition for an account that may not list policies.
func listQueues(ctx context.Context, n systems.Node) (queues []queueInfo, err error) {
	ctx = direct.Patient(ctx)
	var measured []queueInfo
	err = cmp.Or(queryInVHost(ctx, n, "queues", map[string]string{"disable_stats": "true"}, &queues), listInVHost(ctx, n, "queues", &measured))
	if err != nil {
		return nil, err
	}
	policies, policiesErr := listPolicies(ctx, n)
	byName := map[string]queueInfo{}
	for _, q := range measured {
		byName[q.Name] = q
	}
	for i := range queues {
		q := &queues[i]
		q.complete(byName[q.Name], policies)
		if q.Policy != "" && q.policy.Definition == nil {
			return nil, cmp.Or(policiesErr, fmt.Errorf("the policy %s of the queue %s is not listed", q.Policy, q.Name))
		}
	}
	return queues, nil
}

// complete adds what the statistics and the list of policies say about the queue.
func (q *queueInfo) complete(measured queueInfo, policies []policyInfo) {
	q.Type = cmp.Or(q.Type, q.Arguments.text(queueType), "classic")
	if len(q.Members) == 0 {
		q.Members = measured.Members
	}
	q.policy.Name = q.Policy
	if i := slices.IndexFunc(policies, func(p policyInfo) bool { return p.Name == q.Policy }); i >= 0 {
		q.policy = policies[i]
	} else if q.Policy != "" && q.Policy == measured.Policy {
		_ = json.Unmarshal(measured.Effective, &q.policy.Definition) // the caller reports a missing definition
	}
	q.operator = q.overruling(measured)
}

// overruling returns what the operator policy changes in the queue's policy.
func (q queueInfo) overruling(measured queueInfo) policyInfo {
	operator := policyInfo{Name: q.OperatorPolicy}
	if operator.Name == "" {
		return operator
	}
	effective := q.Effective
	if effective == nil && measured.Policy == q.Policy && measured.OperatorPolicy == q.OperatorPolicy {
		effective = measured.Effective
	}
	_ = json.Unmarshal(effective, &operator.Definition) // an empty one may be a list
	maps.DeleteFunc(operator.Definition, func(key string, _ json.RawMessage) bool {
		return operator.Definition.text(key) == q.policy.Definition.text(key)
	})
	return operator
}

func findQueue(ctx context.Context, n systems.Node, name string) (queueInfo, error) {
	queues, err := listQueues(ctx, n)
	i := slices.IndexFunc(queues, func(q queueInfo) bool { return q.Name == name })
	if i < 0 {
		return queueInfo{}, cmp.Or(err, fmt.Errorf("%s does not list the queue %s", n.Name, name))
	}
	return queues[i], nil
}

func (q queueInfo) own(name, value string) target.Property {
	return target.Property{Name: name, Value: value, Origin: target.FromTopic, Source: q.Name}
}

func (q queueInfo) byPolicy(name, key string) target.Property {
	policy := q.policy
	if q.operator.Definition[key] != nil {
		policy = q.operator
	}
	p := target.Property{Name: name, Value: policy.Definition.text(key), Origin: target.FromTopic, Source: policy.Name, Policy: true}
	if key != name {
		p.Key = key
	}
	return p
}

// options returns those of the arguments that the queue has, or gets from its policy.
func (q queueInfo) options(names ...string) (list target.Properties) {
	for _, name := range names {
		list = append(list, q.own(name, q.Arguments.text(name)), q.byPolicy(name, strings.TrimPrefix(name, "x-")))
	}
	return list.Only(func(p target.Property) bool { return p.Value != "" })
}

// properties returns what decides the queue's durability and order.
func (q queueInfo) properties() target.Properties {
	list := target.Properties{q.own(queueType, q.Type), q.own(durable, strconv.FormatBool(q.Durable))}
	if q.Type == "classic" {
		return list.Over(q.options(classicOptions...)).Over(q.mirroring())
	}
	size := groupSize
	if q.Type == "stream" {
		size = clusterSize
	}
	if len(q.Members) > 0 {
		list = append(list, q.own(size, strconv.Itoa(len(q.Members))))
	}
	return list
}

func isMirroring(key string) bool { return strings.HasPrefix(key, "ha-") }

func (q queueInfo) mirroring() (list target.Properties) {
	for _, key := range slices.Sorted(maps.Keys(q.policy.Definition)) {
		if isMirroring(key) {
			list = append(list, q.byPolicy(key, key))
		}
	}
	return list
}

// limits returns what a twin does not copy. With a single active consumer, a shared channel would test nothing.
func (q queueInfo) limits() target.Properties {
	names := []string{"x-single-active-consumer"}
	for _, key := range limitKeys {
		names = append(names, "x-"+key)
	}
	return q.options(names...)
}

// kindOfNew describes a queue that does not exist, and has only a type and a policy.
func (q queueInfo) kindOfNew() target.TopicKind {
	ofBroker := func(list target.Properties) target.Properties {
		list = list.Only(func(p target.Property) bool { return p.Policy })
		for i := range list {
			list[i].Origin = target.FromBroker
		}
		return list
	}
	usual := target.Properties{systems.Reported(queueType, q.Type)}
	return target.TopicKind{Properties: usual.Over(ofBroker(q.properties())), Uncopied: ofBroker(q.limits())}
}
