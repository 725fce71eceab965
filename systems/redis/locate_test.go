package redis

import (
	"slices"
	"strings"
	"testing"
)

func TestLocateFollowsTheLayoutsOfJobLibraries(t *testing.T) {
	job := container{key: "rq:job:7", kind: "hash", names: []string{"description"}, elements: []string{"bill(input)"}}
	listing := func(kind, key, element string) container {
		return container{key: key, kind: kind, elements: []string{element}}
	}
	for want, keys := range map[string][]container{
		`queued: the list "celery" of Redis`:                   {listing("list", "celery", "{input}")},
		`queued: the list "rq:queue:failed_payments" of Redis`: {job, listing("list", "rq:queue:failed_payments", "7")},
		`queued: the sorted set "unacked_index" of Redis`: {
			{key: "unacked", kind: "hash", names: []string{"tag"}, elements: []string{"{input}"}}, listing("zset", "unacked_index", "tag"),
		},
		`failed: the sorted set "rq:failed:default" of Redis`: {job, listing("zset", "rq:failed:default", "7")},
		`failed: the sorted set "dead" of Redis`:              {listing("zset", "dead", "{input}")},
		"":                                                    {job, listing("list", "rq:queue:default", "8"), listing("zset", "rq:finished:default", "7"), listing("set", "seen", "input")},
	} {
		var got []string
		for _, l := range locate(keys, func(value []byte) []string {
			return slices.Repeat([]string{"input"}, strings.Count(string(value), "input"))
		}) {
			if l.Queued {
				got = append(got, "queued: "+l.Where)
			}
			if l.Failed {
				got = append(got, "failed: "+l.Where)
			}
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestDatabasesInTheKeyspace(t *testing.T) {
	if got := databasesIn("# Keyspace\r\ndb0:keys=3,expires=0\r\ndb12:keys=1\r\n"); !slices.Equal(got, []int{0, 12}) {
		t.Errorf("got %v", got)
	}
}
