package adminui_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"pestle/broker/internal/adminui"
	"pestle/broker/step"
	"pestle/internal/brokerapi"
	"pestle/internal/direct"
)

func TestClustersThatAdvertiseTheSameAddressesStayApart(t *testing.T) {
	var members [2][]object
	start := func(cluster, id int) *fake {
		return newFake(t, func(path string) any {
			return object{"/cluster": object{"node": id, "health": "OK", "members": members[cluster]}, "/stats": object{"node": id, "health": "OK"}}[path]
		})
	}
	first, second, other := start(0, 1), start(0, 2), start(1, 1)
	for cluster := range members {
		for i, f := range []*fake{first, second} {
			members[cluster] = append(members[cluster], object{"id": i + 1, "tag": 10*cluster + i + 1, "http_address": f.address(), "serving": true})
		}
	}
	for _, f := range []*fake{first, second, other} {
		f.Start()
	}
	ui := adminui.New(adminui.Config{Brokers: []string{first.address(), other.address()}, Client: direct.Client(0), Timeout: patience})
	var view struct{ Nodes []struct{ Key, State string } }
	_, answer := serve(ui, loopback, "GET", "http://localhost/api/view", "")
	must(t, json.Unmarshal([]byte(answer), &view))
	isUp := map[string]bool{}
	for _, n := range view.Nodes {
		isUp[n.Key] = n.State == "up"
	}
	want := map[string]bool{first.address(): true, second.address(): true, other.address(): true, "node-2@" + other.address(): false}
	if toJSON(isUp) != toJSON(want) || !strings.Contains(answer, "another cluster advertises") {
		t.Errorf("the view is %s", answer)
	}
}

func TestEachNewBrokerHasItsOwnTag(t *testing.T) {
	var tags [2]uint32
	for i := range tags {
		b, err := openBroker(t, step.Config{}, "")
		must(t, err)
		eventually(func() bool {
			response, err := direct.Client(0).Get("http://" + b.address() + "/cluster")
			must(t, err)
			defer response.Body.Close()
			var status brokerapi.ClusterStatus
			isReady := response.StatusCode == http.StatusOK && json.NewDecoder(response.Body).Decode(&status) == nil && len(status.Members) > 0
			if isReady {
				tags[i] = status.Members[0].Tag
			}
			return isReady
		})
	}
	if tags[0] == tags[1] {
		t.Errorf("both have the tag %d", tags[0])
	}
}
