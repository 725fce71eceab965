package redis

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"pestle/systems"
)

// replyOf converts JSON to what redigo returns for a reply with the same structure.
func replyOf(text string) any {
	var convert func(any) any
	convert = func(value any) any {
		switch value := value.(type) {
		case string:
			return []byte(value)
		case float64:
			return int64(value)
		case []any:
			for i := range value {
				value[i] = convert(value[i])
			}
		}
		return value
	}
	var value any
	_ = json.Unmarshal([]byte(text), &value) // other text stands for nil
	return convert(value)
}

func printed[T any](decode func(any, error) (T, error)) func(string) string {
	return func(text string) string {
		value, err := decode(replyOf(text), nil)
		if err != nil {
			return "error"
		}
		return fmt.Sprint(value)
	}
}

var replyCases = []struct {
	name        string
	decode      func(string) string
	reply, want string
}{
	{"a range", printed(entriesOf), `[["1-0", ["a", "1", "b", "2"]], ["2-0", null]]`, "[{1-0 map[a:1 b:2]} {2-0 map[]}]"},
	{"a field without a value", printed(entriesOf), `[["1-0", ["a"]]]`, "error"},
	{"a read", printed(readEntriesOf), `[["orders", [["1-0", ["a", "1"]]]]]`, "[{1-0 map[a:1]}]"},
	{"a read that timed out", printed(readEntriesOf), `null`, "[]"},
	{"a claim of Redis 6.2", printed(claimedEntriesOf), `["0-0", [null, ["2-0", ["a", "1"]]]]`, "[{2-0 map[a:1]}]"},
	{"a claim of Redis 7", printed(claimedEntriesOf), `["0-0", [["2-0", ["a", "1"]]], ["1-0"]]`, "[{2-0 map[a:1]}]"},
	{"a group of Redis 6.2", printed(groupsOf), `[["name", "g", "consumers", 1, "pending", 2, "last-delivered-id", "3-0"]]`, "[{g 1 2 3-0 0 0}]"},
	{"a group with a lag", printed(groupsOf), `[["name", "g", "new", [1], "entries-read", 4, "lag", 5]]`, "[{g 0 0  4 5}]"},
	{"a group with an unknown lag", printed(groupsOf), `[["name", "g", "entries-read", null, "lag", null]]`, "[{g 0 0  0 -1}]"},
	{"consumers", printed(consumersOf), `[["name", "a", "idle", 1], ["name", "b", "inactive", -1]]`, "[a b]"},
	{"pending entries", printed(pendingEntriesOf), `[["1-0", "a", 900, 3]]`, "[{1-0 a 3}]"},
	{"a summary", printed(pendingSummaryOf), `[2, "1-0", "2-0", [["a", "2"]]]`, "{2 1-0 2-0 map[a:2]}"},
	{"an empty summary", printed(pendingSummaryOf), `[0, null, null, null]`, "{0   map[]}"},
	{"INFO", printed(infoOf), `"# Server\r\nexecutable:/a:b\r\n"`, "map[executable:/a:b]"},
}

func TestReplies(t *testing.T) {
	for _, c := range replyCases {
		if got := c.decode(c.reply); got != c.want {
			t.Errorf("%s gives %s, want %s", c.name, got, c.want)
		}
	}
}

// No reply of any structure makes a decoder panic.
func FuzzReplies(f *testing.F) {
	for _, c := range replyCases {
		f.Add(c.reply)
	}
	f.Fuzz(func(_ *testing.T, reply string) {
		for _, c := range replyCases {
			c.decode(reply)
		}
	})
}

func TestScanFollowsTheCursorUpToTheLimit(t *testing.T) {
	address := serve(t, map[string]string{
		"CLIENT":            okReply,
		"SCAN 0 COUNT 1000": "*2\r\n+7\r\n*1\r\n$1\r\na\r\n",
		"SCAN 7 COUNT 1000": "*2\r\n+9\r\n*0\r\n",
		"SCAN 9 COUNT 1000": "*2\r\n+0\r\n*2\r\n$1\r\nb\r\n$1\r\nc\r\n",
	})
	for most, want := range map[int][]string{2: {"a", "b"}, 10: {"a", "b", "c"}} {
		var keys []string
		err := withConn(t.Context(), systems.Node{Endpoints: systems.Endpoints{TCP: address}}, func(c *conn) (err error) {
			keys, err = scanKeys(t.Context(), c, most)
			return err
		})
		if err != nil || !slices.Equal(keys, want) {
			t.Errorf("at most %d keys are %q, %v", most, keys, err)
		}
	}
}
