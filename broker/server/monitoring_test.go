package server

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"pestle/broker/internal/access"
	"pestle/broker/step"
	"pestle/internal/brokerapi"
)

func TestTheHistoryKeepsAnHourAndShowsWhatTheClientMaySee(t *testing.T) {
	var h statsHistory
	start := time.Unix(1_800_000_000, 0)
	for i := range int64(1000) {
		h.add(start.Add(time.Duration(i)*sampleEvery), &step.Stats{Topics: []step.TopicStats{
			{Name: "a", MessageCount: i, Channels: []step.ChannelStats{{Name: "x", MessageCount: i, Depth: 1, InFlight: 2}, {Name: "y", MessageCount: i, Depth: 10}}},
			{Name: "b", MessageCount: 100, Depth: 100},
		}})
	}
	narrow, _ := access.ParseGrant("read:a/x") // the grant is valid
	for _, c := range []struct {
		who                  *access.Identity
		topic, channel, want string
	}{
		{nil, "", "", "1099 1998 1985 111"},
		{nil, "a", "", "999 1998 1985 11"},
		{nil, "a", "y", "999 999 989 10"},
		{nil, "missing", "", ""},
		{&access.Identity{Grants: []access.Grant{narrow}}, "", "", "999 999 996 1"},
		{&access.Identity{Grants: []access.Grant{narrow}}, "a", "y", ""},
		{&access.Identity{Grants: []access.Grant{narrow}}, "b", "", ""},
	} {
		got, list := "", h.samples(c.who, c.topic, c.channel)
		if n := len(list); n > 0 {
			got = fmt.Sprint(list[n-1].Published, list[n-1].Received, list[n-1].Finished, list[n-1].Depth)
			if span := time.Duration(list[n-1].Time-list[0].Time) * time.Millisecond; n > 90 || span < 59*time.Minute || span > time.Hour {
				t.Errorf("%d samples cover %v", n, span)
			}
		}
		if got != c.want {
			t.Errorf("%v %s/%s: got %q, want %q", c.who, c.topic, c.channel, got, c.want)
		}
	}

	many := &step.Stats{Topics: make([]step.TopicStats, maxSampled+1)}
	many.Topics[maxSampled].Depth = 7
	if h.add(start, many) || len(h.snapshots) != 1 || len(h.snapshots[0].rows) != maxSampled || h.samples(nil, "", "")[0].Depth != 7 {
		t.Errorf("after the clock was set back, with too many topics: %d snapshots", len(h.snapshots))
	}
}

func TestStatisticsHaveTheDiskAndIdleClients(t *testing.T) {
	g := startGuarded(t, nil, "narrow=read:t")
	dialRawClient(t, g.TCPAddr()).want(t, sized("IDENTIFY", `{"client_id": "loiterer"}`), "OK")
	const request = "GET /stats?format=json&include_idle=true"
	g.until(request, "", `"disk_free_bytes":`)
	g.want("root", request, "", `"idle_clients":[{"client_id":"loiterer"`)
	if got := g.as("narrow", request, "") + g.as("root", "GET /stats?format=json", ""); strings.Contains(got, "loiterer") {
		t.Error(got)
	}
	g.want("narrow", "GET /stats/history?topic=other", "", `200 {"samples":[]}`)
	g.want("narrow", "GET /stats/history?channel=c", "", "MISSING_ARG_TOPIC")
}

func TestPeekSearchesTheWholeBacklog(t *testing.T) {
	g := startGuarded(t, nil)
	g.want("root", "POST /topic/apply", `{"topics": [{"name": "t", "partitions": 2, "channels": [{"name": "c"}]}]}`, "200")
	hay := strings.Repeat("hay\n", 2500)
	g.want("root", "POST /mpub?topic=t&partition=0", hay+"Needle 1\nneedle 2\nNEEDLE 3\n"+hay, "200")
	g.want("root", "POST /pub?topic=t&partition=1&key=a-needle", "in the key", "200")
	g.want("root", "POST /pub?topic=t&partition=1&header=trace:needles", "in a header", "200")
	search := func(text string) (found []string) {
		for from := "0:0"; from != ""; {
			_, body, _ := strings.Cut(g.as("root", "GET /channel/peek?topic=t&channel=c&limit=2&"+url.Values{"contains": {text}, "from": {from}}.Encode(), ""), " ")
			var page brokerapi.Peek
			if err := json.Unmarshal([]byte(body), &page); err != nil || page.Topic != "t" || len(page.Messages) > 2 {
				t.Fatalf("%v: %s", err, body)
			}
			for _, m := range page.Messages {
				found = append(found, string(m.Body))
			}
			from = page.Next
		}
		return found
	}
	for text, want := range map[string]string{"neeDle": "Needle 1, needle 2, NEEDLE 3, in the key, in a header", "trace:": "in a header", "00001000000009c5": "needle 2", "straw": ""} {
		if got := strings.Join(search(text), ", "); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}
