package redis

import (
	"slices"
	"strings"
	"testing"
	"time"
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
		`failed: the list "orders-dlq" of Redis`:              {listing("list", "orders-dlq", "{input}")},
		`queued: the sorted set "rq:wip:failed" of Redis`:     {job, listing("zset", "rq:wip:failed", "7")},
		`queued: the stream "payment.failed" of Redis`:        {{key: "payment.failed", kind: "stream", elements: []string{"input"}, consumed: true}},
		`queued: the list "taken" of Redis, and its lock "rq:job:7:lock" lasts another 2h0m0s`: {
			job, listing("list", "taken", "7"), {key: "rq:job:7:lock", expiresIn: 2 * time.Hour}, {key: "rq:job:8:lock", expiresIn: 3 * time.Hour},
		},
		`failed: the sorted set "dead" of Redis`: {listing("zset", "dead", "{input}")},
		"":                                       {job, listing("list", "rq:queue:default", "8"), listing("zset", "rq:finished:default", "7"), listing("set", "seen", "input")},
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

func TestOnlyAKnownLibraryVouchesForAFailedJob(t *testing.T) {
	const vouched, body = "", "{input}"
	for _, c := range []struct {
		kind, key, job string
		fields         []string
		record         string // what the harness must take for a copy of the input
	}{
		{"zset", "rq:failed:default", "rq:job:7", []string{"description"}, vouched},
		{"zset", "bull:mail:failed", "bull:mail:7", []string{"data", "opts"}, vouched},
		{"zset", "asynq:{mail}:archived", "asynq:{mail}:t:7", []string{"msg"}, vouched},
		{"set", "bq:mail:failed", "bq:mail:jobs", []string{"7"}, vouched},
		{"zset", "orders:failed", "orders:input", []string{"order", "state"}, body},
		{"zset", "payment:failed", "arq:job:7", []string{"arq:job:7"}, "7"},
		{"list", "payment:failed:taken", "job:7", []string{"job:7"}, "7"},
	} {
		job := container{key: c.job, kind: "hash", names: c.fields, elements: []string{body}}
		place := container{key: c.key, kind: c.kind, elements: []string{"7", "input"}}
		found := locate([]container{job, place}, func(value []byte) []string {
			return slices.Repeat([]string{"input"}, strings.Count(string(value), "input"))
		})
		if l := found[1]; !l.Failed || l.Record != c.record || (l.Name == "") != (c.record == vouched) {
			t.Errorf("%s: got %+v, want the record %q", c.key, l, c.record)
		}
	}
}

func TestDatabasesInTheKeyspace(t *testing.T) {
	if got := databasesIn("# Keyspace\r\ndb0:keys=3,expires=0\r\ndb12:keys=1\r\n"); !slices.Equal(got, []int{0, 12}) {
		t.Errorf("got %v", got)
	}
}
