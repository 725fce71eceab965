package ownerfile

import (
	"strings"
	"testing"
)

var project = []File{{"compose.yaml", `services:
  k1:
    environment:
      # KAFKA_DEFAULT_REPLICATION_FACTOR: 1
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_DEFAULT_REPLICATION_FACTOR: ${COPIES}
    command: redis-server --maxmemory-policy allkeys-lru --appendonly yes
  job:
    command: |
      kafka-topics --create --topic audit --replication-factor 1
      kafka-topics --create --topic orders --replication-factor 1
`}, {"conf/redis.conf", "maxmemory 2mb\nappendonly no\n"}, {"definitions.json", "{\n\"name\": \"jobs\"\n}"}}

func TestLocateFindsTheLineThatSetsAValue(t *testing.T) {
	for _, c := range []struct{ key, value, of, want string }{
		{"default.replication.factor", "1", "", "compose.yaml:6"},
		{"maxmemory-policy", "allkeys-lru", "", "compose.yaml:7"},
		{"maxmemory", "2097152", "", "conf/redis.conf:1"},
		{"appendonly", "no", "", "conf/redis.conf:2"},
		{"replication.factor", "1", "orders", "compose.yaml:11"},
		{"x-queue-type", "classic", "jobs", "definitions.json:2"},
		{"x-queue-type", "classic", "elsewhere", ""},
		{"appendfsync", "everysec", "", "compose.yaml"},
	} {
		if got := Locate(project, c.key, c.value, c.of); got != c.want {
			t.Errorf("%s of %q: got %q, want %q", c.key, c.of, got, c.want)
		}
	}
}

func TestLocateFindsTheLineThatIsInForce(t *testing.T) {
	included := map[string]File{"1-a.included": {"conf.d/a.conf", "\nappendfsync no\n"}}
	for text, want := range map[string]string{
		"appendfsync no\nloglevel notice\nappendfsync no": "redis.conf:3",
		"appendfsync no\ninclude 1-a.included":            "conf.d/a.conf:2",
		"include 1-a.included\n\nappendfsync no":          "redis.conf:3",
		"loglevel notice":                                 "redis.conf",
	} {
		if got := Locate(ByPrecedence(File{"redis.conf", text}, included), "appendfsync", "no", ""); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func FuzzLocate(f *testing.F) {
	f.Add("a.b=1\n", "a.b", "1", "")
	f.Add("(\n", "[", "\xff", "*")
	f.Fuzz(func(t *testing.T, text, key, value, of string) {
		if got := Locate([]File{{"f", text}}, key, value, of); got != "" && got != "f" && !strings.HasPrefix(got, "f:") {
			t.Errorf("got %q", got)
		}
	})
}
