package redis

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gomodule/redigo/redis"

	"pestle/systems"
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
	for reply, want := range map[redis.Error]bool{"OOM command not allowed": false, "MISCONF errors writing to the AOF": true, "READONLY replica": true} {
		if needsFault(reply) != want {
			t.Errorf("%s: want %t", reply, want)
		}
	}
}
