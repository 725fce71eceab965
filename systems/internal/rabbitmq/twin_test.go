package rabbitmq

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"testing"

	"pestle/systems"
	"pestle/systems/target"
)

const ownersQueues = `[
	{"name": "jobs", "type": "classic", "durable": true, "policy": "HA", "arguments": {"x-max-priority": 5, "x-max-length": 9}},
	{"name": "safe", "type": "quorum", "durable": true, "members": ["a", "b"], "effective_policy_definition": []},
	{"name": "reply", "type": "classic", "exclusive": true},
	{"name": "other", "type": "classic", "vhost": "other"},
	{"name": "t.covered", "type": "classic", "durable": true, "policy": "plain"},
	{"name": "t.limited", "type": "classic", "durable": true, "policy": "HA"},
	{"name": "t.capped", "type": "classic", "exclusive": true, "policy": "HA", "operator_policy": "cap",
		"effective_policy_definition": {"ha-mode": "exactly", "ha-params": 2, "message-ttl": 1000, "max-length": 50}},
	{"name": "t.aged", "type": "classic", "exclusive": true, "policy": "plain", "operator_policy": "week",
		"effective_policy_definition": {"ha-mode": "exactly", "ha-params": 2, "message-ttl": 604800000}},
	{"name": "t.bare", "type": "classic", "durable": true}]`

const ownersPolicies = `[
	{"name": "HA", "definition": {"ha-mode": "exactly", "ha-params": 2, "message-ttl": 1000}},
	{"name": "plain", "definition": {"ha-mode": "exactly", "ha-params": 2}}]`

// managedNode serves those lists, answers each change with a status, and keeps the last one.
func managedNode(t *testing.T, status int) (n systems.Node, change *string) {
	change = new(string)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			fmt.Fprint(w, map[string]string{"/api/queues": ownersQueues, "/api/policies": ownersPolicies}[r.URL.Path])
			return
		}
		body, _ := io.ReadAll(r.Body)
		*change = r.RequestURI + " " + string(body)
		w.WriteHeader(status)
	}))
	t.Cleanup(server.Close)
	return systems.Node{Endpoints: systems.Endpoints{Call: strings.TrimPrefix(server.URL, "http://")}}, change
}

func TestATwinGetsTheMirroringOfTheOwnersQueueButNotItsLimits(t *testing.T) {
	n, change := managedNode(t, http.StatusCreated)
	seen, err := new(System).observeQueues(t.Context(), n, func(queueInfo) string { return "" })
	if err != nil || len(seen.Topics) != 5 {
		t.Fatal(seen, err)
	}
	jobs, safe := seen.Topics[0], seen.Topics[1]
	if got := jobs.Properties.String() + "; " + jobs.Uncopied.String() + "; " + safe.Properties.String(); got !=
		"x-queue-type=classic, durable=true, x-max-priority=5, ha-mode=exactly, ha-params=2; x-message-ttl=1000, x-max-length=9; x-queue-type=quorum, durable=true, x-quorum-initial-group-size=2" {
		t.Errorf("got %s", got)
	}
	owners := target.Target{Kind: "rabbitmq", Nodes: 3, Running: make([]target.Node, 3)}.Complete()
	owners.Twin = &target.Twin{TopicKind: jobs}
	s := New(owners)
	if got := fmt.Sprint(s.queueArguments(nil)); got != "map[x-max-priority:5 x-queue-type:classic]" {
		t.Errorf("the queue is declared with %s", got)
	}
	const policy = `/api/policies/%%2F/t.%s {"apply-to":"queues","definition":{"ha-mode":"exactly","ha-params":2,"overflow":"reject-publish"},"pattern":"^(t\\.%[1]s)$","priority":1000000}`
	for channel, want := range map[string]string{"covered": "", "aged": "", "limited": fmt.Sprintf(policy, "limited"), "bare": fmt.Sprintf(policy, "bare")} {
		*change = ""
		if err := s.copyPolicy(t.Context(), n, "t", channel); err != nil || *change != want {
			t.Errorf("%s: got %s, %v", channel, *change, err)
		}
	}
	refusing, _ := managedNode(t, http.StatusUnauthorized)
	if err := s.copyPolicy(t.Context(), refusing, "t", "bare"); !strings.Contains(fmt.Sprint(err), "policymaker") {
		t.Errorf("an account that may set no policy gets %v", err)
	}
}

func TestALimitOfAnOperatorPolicyIsListedAndRefusesTheRun(t *testing.T) {
	n, change := managedNode(t, http.StatusCreated)
	q, err := findQueue(t.Context(), n, "t.capped")
	if got := q.limits().String(); err != nil || got != "x-message-ttl=1000, x-max-length=50" {
		t.Errorf("the limits are %s, %v", got, err)
	}
	err = twinOf(nil).copyPolicy(t.Context(), n, "t", "capped")
	if !strings.Contains(fmt.Sprint(err), "operator policy cap gives the queue t.capped the limit max-length=50") || *change != "" {
		t.Errorf("got %v after the change %q", err, *change)
	}
}

func twinOf(properties target.Properties) *System {
	owners := target.Target{Kind: "rabbitmq", Nodes: 3, Running: make([]target.Node, 3)}.Complete()
	owners.Twin = &target.Twin{TopicKind: target.TopicKind{Properties: properties}}
	return New(owners)
}

func TestTheBrokerChoosesTheMembersUnlessAnOwnersQueueShowsThem(t *testing.T) {
	q := queueInfo{Name: "safe", Type: "quorum", Durable: true, Members: []string{"a"}}
	if s := twinOf(q.defaults()); s.queueArguments(nil)[groupSize] != nil || s.Replicas() != 1 {
		t.Errorf("a new queue is declared with %v, and has %d replicas", s.queueArguments(nil), s.Replicas())
	}
	if how := twinOf(q.properties()).queueArguments(nil); how[groupSize] != 1 {
		t.Errorf("the twin of a queue is declared with %v", how)
	}
}

func TestTheImportOfDefinitionsWaitsForEveryNode(t *testing.T) {
	config := &target.Config{Path: "/a/rabbitmq.conf", Files: map[string]string{"rabbitmq.conf": "", target.DefinitionsName: "{}"}}
	main, _ := New(target.Target{Kind: "rabbitmq", Nodes: 3, Config: config}.Complete()).OwnersFiles("/etc")
	if !strings.Contains(main, "cluster_formation.target_cluster_size_hint = 3\n") {
		t.Errorf("the file is %q", main)
	}
}

func TestBothFormatsOfTheMessageStoreShowARolledSegment(t *testing.T) {
	for _, name := range []string{"1.rdq", "1.sqs"} {
		shows := func(h systems.Housekeeping) bool {
			matches, _ := path.Match(h.Files, "node/msg_stores/vhosts/A/msg_store_persistent/"+name)
			return matches
		}
		if !slices.ContainsFunc(new(System).Housekeeping("t"), shows) {
			t.Errorf("no pattern matches %s", name)
		}
	}
}
