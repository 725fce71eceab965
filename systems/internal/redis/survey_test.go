package redis

import (
	"fmt"
	"reflect"
	"testing"

	"pestle/systems"
)

// Survey handles Redis 6.2, which does not report a group's lag.
func TestSurveyWithoutLag(t *testing.T) {
	const newest = "*1\r\n*2\r\n$3\r\n9-0\r\n*2\r\n$7\r\nmessage\r\n$1\r\nm\r\n"
	group := func(name, last string) string {
		return fmt.Sprintf("*8\r\n$4\r\nname\r\n$%d\r\n%s\r\n$9\r\nconsumers\r\n:1\r\n$7\r\npending\r\n:0\r\n$17\r\nlast-delivered-id\r\n$3\r\n%s\r\n", len(name), name, last)
	}
	address := serve(t, map[string]string{
		"CLIENT": "+OK\r\n", "INFO": "$28\r\n# Replication\r\nrole:master\r\n\r\n", "XREVRANGE": newest,
		"XINFO": "*2\r\n" + group("behind", "5-0") + group("done", "9-0"),
	})
	found := System{}.pollServer(t.Context(), systems.Node{Name: "broker-1", Endpoints: systems.Endpoints{TCP: address}}, "orders")
	if want := map[string]int64{"done": 0}; found.Leader != "broker-1" || !reflect.DeepEqual(found.Left, want) {
		t.Errorf("it says %+v, want %v left", found, want)
	}
}

func TestSurveyIgnoresTheLagOfAGroupAtTheEnd(t *testing.T) {
	const newest = "*1\r\n*2\r\n$3\r\n9-0\r\n*2\r\n$7\r\nmessage\r\n$1\r\nm\r\n"
	group := func(name, last string, pending int) string {
		return fmt.Sprintf("*8\r\n+name\r\n+%s\r\n+lag\r\n:4\r\n+pending\r\n:%d\r\n+last-delivered-id\r\n+%s\r\n", name, pending, last)
	}
	address := serve(t, map[string]string{
		"CLIENT": "+OK\r\n", "INFO": "$28\r\n# Replication\r\nrole:master\r\n\r\n", "XREVRANGE": newest,
		"XINFO": "*3\r\n" + group("behind", "5-0", 1) + group("working", "9-0", 1) + group("done", "9-0", 0),
	})
	found := System{}.pollServer(t.Context(), systems.Node{Name: "broker-1", Endpoints: systems.Endpoints{TCP: address}}, "orders")
	if want := map[string]int64{"behind": 5, "working": 1, "done": 0}; !reflect.DeepEqual(found.Left, want) {
		t.Errorf("got %v left, want %v", found.Left, want)
	}
}
