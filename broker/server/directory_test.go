package server

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"

	"pestle/broker/internal/lookupd"
	"pestle/broker/step"
	"pestle/internal/testport"
)

// callAsNSQ makes a request as nsqadmin and go-nsq do.
func callAsNSQ(t testing.TB, method, url string) (int, string) {
	t.Helper()
	req, err := http.NewRequest(method, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Accept", "application/vnd.nsq; version=1.0")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	data, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(data)
}

// mustPost repeats a request until it succeeds, since an election may make it fail.
func (b *broker) mustPost(t testing.TB, path string) {
	t.Helper()
	pollUntil(t, "POST "+path+" succeeds", func() bool { status, _ := b.call(t, "POST", path, "x"); return status == http.StatusOK })
}

// listed returns the IDs of the nodes in the response to GET /nodes.
func (b *broker) listed(t testing.TB) (ids []uint64) {
	t.Helper()
	var nodes lookupd.Nodes
	if _, body := b.call(t, "GET", "/nodes", ""); json.Unmarshal([]byte(body), &nodes) != nil {
		t.Fatalf("GET /nodes: %s", body)
	}
	for _, n := range nodes.Producers {
		ids = append(ids, n.NodeID)
	}
	return ids
}

// startThree starts a cluster in this process, and waits until all nodes list each other.
func startThree(t *testing.T) (nodes []*broker) {
	t.Helper()
	var members []step.Member
	for i, address := range testport.Addresses(t, 3) {
		members = append(members, step.Member{ID: uint64(i + 1), Address: address})
	}
	for _, m := range members {
		cfg := testConfig(openDir(t, t.TempDir()))
		cfg.Core.Node, cfg.Core.Cluster, cfg.Core.FileSize, cfg.PeerAddress, cfg.BroadcastAddress = m.ID, members, 256<<10, m.Address, ""
		b := start(t, cfg)
		t.Cleanup(func() { b.stop(); <-b.ended; b.diskWorkers.Wait() })
		nodes = append(nodes, b)
	}
	t.Cleanup(func() {
		for _, b := range nodes {
			b.stop()
		}
	})
	for _, b := range nodes {
		pollUntil(t, "all nodes are listed", func() bool { return slices.Equal(b.listed(t), []uint64{1, 2, 3}) })
	}
	return nodes
}

func TestDirectoryHasTheShapesOfNsqlookupd(t *testing.T) {
	cfg := testConfig(openDir(t, t.TempDir()))
	cfg.BroadcastAddress, cfg.BroadcastTCPPort, cfg.BroadcastHTTPPort = "[2001:db8::1]", 14150, 14151
	b := start(t, cfg)
	if _, body := b.call(t, "GET", "/topics", ""); body != `{"topics":[]}` {
		t.Errorf("no topics: %s", body)
	}
	for _, path := range []string{"/topic/create?topic=t", "/topic/create?topic=a", "/channel/create?topic=t&channel=d", "/channel/create?topic=t&channel=c"} {
		b.mustPost(t, path)
	}
	producer := fmt.Sprintf(`"remote_address":"[2001:db8::1]:14150","hostname":%q,"broadcast_address":"2001:db8::1","tcp_port":14150,"http_port":14151,"version":"1.3.0","node_id":1`, b.advertised.Hostname)
	lookup := `"channels":["c","d"],"producers":[{` + producer + `}]`
	for _, c := range [][2]string{
		{"/lookup?topic=t", `200 {` + lookup + `}`},
		{"/lookup?topic=none", `404 {"message":"TOPIC_NOT_FOUND"}`},
		{"/lookup?topic=", `404 {"message":"TOPIC_NOT_FOUND"}`},
		{"/lookup", `400 {"message":"MISSING_ARG_TOPIC"}`},
		{"/topics", `200 {"topics":["a","t"]}`},
		{"/channels?topic=t", `200 {"channels":["c","d"]}`},
		{"/channels?topic=none", `200 {"channels":[]}`},
		{"/channels", `400 {"message":"MISSING_ARG_TOPIC"}`},
		{"/nodes", `200 {"producers":[{` + producer + `,"tombstones":[false,false],"topics":["a","t"]}]}`},
	} {
		if status, body := callAsNSQ(t, "GET", b.url(c[0])); fmt.Sprint(status, " ", body) != c[1] {
			t.Errorf("GET %s:\n got %d %s\nwant %s", c[0], status, body, c[1])
		}
	}
	if _, body := b.call(t, "GET", "/lookup?topic=t", ""); body != `{`+lookup+`,"status_code":200,"status_txt":"OK","data":{`+lookup+`}}` {
		t.Errorf("a client without an Accept header gets %s", body)
	}
	if _, body := b.call(t, "GET", "/info", ""); !strings.Contains(body, `"http_port":14151,"tcp_port":14150`) {
		t.Errorf("GET /info: %s", body)
	}
}

func TestClusterIsItsOwnDirectory(t *testing.T) {
	t.Parallel()
	nodes := startThree(t)
	exists := func(topic string) bool {
		status, _ := nodes[0].call(t, "GET", "/lookup?topic="+topic, "")
		return status == http.StatusOK
	}
	nodes[0].mustPost(t, "/topic/create?topic=t")

	for _, b := range nodes {
		pollUntil(t, "a lookup returns all nodes", func() bool {
			var got lookupd.Lookup
			_, body := b.call(t, "GET", "/lookup?topic=t", "")
			return json.Unmarshal([]byte(body), &got) == nil && len(got.Producers) == 3 && !slices.ContainsFunc(got.Producers, func(p lookupd.Producer) bool {
				return net.JoinHostPort(p.BroadcastAddress, fmt.Sprint(p.TCPPort)) != nodes[p.NodeID-1].TCPAddr().String()
			})
		})
	}

	// nsqadmin's tombstone for one host.
	callAsNSQ(t, "GET", nodes[0].url("/info"))
	callAsNSQ(t, "GET", nodes[0].url("/stats?format=json&include_clients=false"))
	if status, body := callAsNSQ(t, "POST", nodes[0].url("/topic/delete?topic=t")); status != http.StatusConflict || !exists("t") {
		t.Fatalf("a tombstone was not refused: %d %s", status, body)
	}
	// nsqadmin's deletion of a topic, which it repeats at each node.
	for _, b := range nodes {
		pollUntil(t, "nsqadmin deletes the topic", func() bool {
			status, _ := callAsNSQ(t, "POST", b.url("/topic/delete?topic=t"))
			return status == http.StatusOK
		})
	}
	pollUntil(t, "the topic is gone", func() bool { return !exists("t") })

	nodes[2].stop()
	pollUntil(t, "the stopped node leaves the list", func() bool { return slices.Equal(nodes[0].listed(t), []uint64{1, 2}) })
}

func TestTombstonesAreToldFromDeletions(t *testing.T) {
	const (
		tombstone = "info all "
		locate    = "t info " // how nsqadmin finds a topic's nodes without nsqlookupd
		topicPage = locate + "t "
	)
	for _, c := range []struct{ name, requests, during, want string }{
		{name: "tombstone", requests: topicPage + tombstone + "delete", want: "refused"},
		{name: "two tombstones at once", requests: "info info all all delete delete", want: "refused refused"},
		{name: "tombstone while a page loads", requests: tombstone + topicPage + "delete", want: "refused"},
		{name: "tombstone in the middle of a page", requests: tombstone + locate + "delete", during: "t", want: "refused"},
		{name: "tombstone while another topic is located", requests: tombstone + "other info delete", want: "refused"},
		{name: "deletion with nsqlookupd", requests: "t all delete", want: "deleted"},
		{name: "deletion after a tombstone", requests: tombstone + "delete delete", want: "refused deleted"},
		{name: "deletion after the list of nodes", requests: tombstone + locate + "delete", want: "deleted"},
		{name: "deletion long after the list of nodes", requests: tombstone + "wait delete", want: "deleted"},
	} {
		var w nsqadminWatch
		var now int64
		query := func(word string) {
			path := map[string]string{"info": "/info", "all": "/stats?format=json&include_clients=false"}[word]
			if path == "" {
				path = "/stats?format=json&include_clients=false&topic=" + word
			}
			r, _ := http.NewRequest(http.MethodGet, path, nil)
			w.note(r, now)
		}
		var got []string
		for word := range strings.FieldsSeq(c.requests) {
			switch word {
			case "wait":
				now += tombstoneWindow
			case "delete":
				refused := w.isTombstone("t", now, func() {
					if c.during != "" {
						query(c.during)
					}
				})
				got = append(got, map[bool]string{true: "refused", false: "deleted"}[refused])
			default:
				query(word)
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: %v, want %s", c.name, got, c.want)
		}
	}
}
