package redis

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gomodule/redigo/redis"

	"pestle/systems"
	"pestle/workload"
)

func TestReadMemory(t *testing.T) {
	const info = "used_memory:900\r\nmem_not_counted_for_evict:100\r\nmaxmemory:1000\r\nmaxmemory_policy:allkeys-lfu\r\nevicted_keys:2\r\nerrorstat_OOM:count=3\r\n"
	address := serve(t, map[string]string{"CLIENT": "+OK\r\n", "XLEN orders": ":7\r\n", "INFO": fmt.Sprintf("$%d\r\n%s\r\n", len(info), info)})
	m, err := System{}.ReadMemory(t.Context(), systems.Node{Endpoints: systems.Endpoints{TCP: address}}, "orders")
	got := [...]int64{m.Limit, m.Used, m.Evicted, m.Refused, m.Messages}
	if err != nil || got != [...]int64{1000, 800, 2, 3, 7} || !strings.Contains(m.AtLimit, "deletes waiting messages") {
		t.Errorf("got %+v, %v", m, err)
	}
}

func TestOfARefusalOnlyThatAtMaxmemoryNeedsNoFault(t *testing.T) {
	const aborted = "EXECABORT Transaction discarded because of: "
	for reply, want := range map[redis.Error]bool{
		"OOM command not allowed": false, aborted + "OOM command not allowed": false,
		"MISCONF errors writing to the AOF": true, aborted + "MISCONF errors writing to the AOF": true, "READONLY replica": true,
	} {
		if needsFault(reply) != want {
			t.Errorf("%s: want %t", reply, want)
		}
	}
}

func TestTheRefusalsOfReplicasDoNotHideThatThePrimaryIsAtMaxmemory(t *testing.T) {
	for first, want := range map[string]bool{"-OOM command not allowed\r\n": false, "-READONLY replica\r\n": true} {
		p := new(producer)
		for _, reply := range []string{first, "-READONLY replica\r\n", "-READONLY replica\r\n"} {
			p.servers = append(p.servers, serverAt(t, serve(t, map[string]string{"CLIENT": okReply, "XADD": reply})))
		}
		e := workload.Effect{Topic: "orders"}
		e.Sends = slices.Grow(e.Sends, 1)[:1]
		if _, err := p.publish(t.Context(), e); !refused(err) || needsFault(err) != want {
			t.Errorf("after %q, the error is %v", first, err)
		}
	}
}
