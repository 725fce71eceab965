package main

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"pestle/broker/internal/released"
)

// cluster runs the nodes as child processes. Node n listens on ports of its own on the
// loopback address.
type cluster struct {
	binary, root string
	nodes        []*exec.Cmd // by node ID - 1; nil while a node is stopped
	consumers    []*consumer // referenced so that the garbage collector does not close them
}

const (
	tcpPort  = 0
	httpPort = 1
	peerPort = 2
)

func address(node, port int) string { return fmt.Sprintf("127.0.0.1:%d", 24600+10*node+port) }

func newCluster(binary string, nodes int) *cluster {
	c := &cluster{binary: binary, root: must(os.MkdirTemp("", "record")), nodes: make([]*exec.Cmd, nodes)}
	c.start()
	return c
}

func (c *cluster) dir(node int) string { return filepath.Join(c.root, fmt.Sprint(node)) }

// start starts the stopped nodes and waits until the cluster is healthy.
func (c *cluster) start() {
	var members []string
	for i := range c.nodes {
		members = append(members, fmt.Sprintf("%d=%s", i+1, address(i+1, peerPort)))
	}
	for i, cmd := range c.nodes {
		if cmd != nil {
			continue
		}
		check(os.MkdirAll(c.dir(i+1), 0o755))
		cmd = exec.Command(c.binary, "broker", "--die-with-stdin", "--data-path", c.dir(i+1), "--log-bytes", "8192",
			"--journal-file-size", fmt.Sprint(released.FileSize), "--tcp-address", address(i+1, tcpPort), "--http-address", address(i+1, httpPort))
		if len(c.nodes) > 1 {
			cmd.Args = append(cmd.Args, "--node-id", fmt.Sprint(i+1), "--cluster", strings.Join(members, ","))
		}
		must(cmd.StdinPipe())
		check(cmd.Start())
		c.nodes[i] = cmd
	}
	c.awaitHealth()
	if len(c.nodes) > 1 { // keep every leader on node 1, so that consumers stay connected
		c.post("/cluster/drain?node=2")
		c.post("/cluster/drain?node=3")
		time.Sleep(3 * time.Second)
		c.awaitHealth()
	}
}

func (c *cluster) awaitHealth() {
	for deadline := time.Now().Add(time.Minute); !c.request("GET", "/healthz", "", nil); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			panic("the cluster did not become healthy")
		}
	}
}

func (c *cluster) stop(i int) {
	if cmd := c.nodes[i]; cmd != nil {
		check(cmd.Process.Kill())
		_ = cmd.Wait() // reports the kill
		c.nodes[i] = nil
	}
}

// stopLast kills the last node, unless it is the only one.
func (c *cluster) stopLast() {
	if len(c.nodes) > 1 {
		c.stop(len(c.nodes) - 1)
	}
}

func (c *cluster) kill() {
	for i := range c.nodes {
		c.stop(i)
	}
}

func (c *cluster) remove() {
	c.kill()
	check(os.RemoveAll(c.root))
}

// save returns the content of the data directories.
func (c *cluster) save() (nodes []released.Node) {
	for i := range c.nodes {
		n := released.Node{Files: map[string][]byte{}}
		if len(c.nodes) > 1 {
			n.Address = address(i+1, peerPort)
		}
		for _, e := range must(os.ReadDir(c.dir(i + 1))) {
			n.Files[e.Name()] = must(os.ReadFile(filepath.Join(c.dir(i+1), e.Name())))
		}
		nodes = append(nodes, n)
	}
	return nodes
}

// request calls node 1 and reports whether the call succeeded. If result is not nil, it
// receives the JSON response.
func (c *cluster) request(method, path, body string, result any) bool {
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}} // ignores HTTP_PROXY
	resp, err := client.Do(must(http.NewRequest(method, "http://"+address(1, httpPort)+path, strings.NewReader(body))))
	if err != nil {
		return false
	}
	defer resp.Body.Close()
	return resp.StatusCode == http.StatusOK && (result == nil || json.NewDecoder(resp.Body).Decode(result) == nil)
}

func (c *cluster) tryPost(path string) bool { return c.request("POST", path, "", nil) }

func (c *cluster) post(path string) { c.postBody(path, "") }

func (c *cluster) postBody(path, body string) {
	if !c.request("POST", path, body, nil) {
		panic("POST " + path + " failed")
	}
}

// unfinished returns the number of messages that a channel has not finished.
func (c *cluster) unfinished(topic, channel string) int {
	var stats struct {
		Topics []struct {
			Channels []struct {
				Depth    int `json:"depth"`
				InFlight int `json:"in_flight_count"`
				Deferred int `json:"deferred_count"`
			}
		}
	}
	if !c.request("GET", "/stats?"+url.Values{"format": {"json"}, "topic": {topic}, "channel": {channel}}.Encode(), "", &stats) {
		panic("GET /stats failed")
	}
	ch := stats.Topics[0].Channels[0]
	return ch.Depth + ch.InFlight + ch.Deferred
}

// consumer is a connection to node 1.
type consumer struct {
	net.Conn
	in *bufio.Reader
}

func (c *cluster) subscribe(topic, channel string, ready int) *consumer {
	sock := must(net.Dial("tcp", address(1, tcpPort)))
	check(sock.SetDeadline(time.Now().Add(2 * time.Minute)))
	s := &consumer{sock, bufio.NewReader(sock)}
	c.consumers = append(c.consumers, s)
	s.send("  V2SUB " + topic + " " + channel)
	if _, data := s.frame(); string(data) != "OK" {
		panic("SUB failed: " + string(data))
	}
	s.send(fmt.Sprint("RDY ", ready))
	return s
}

func (s *consumer) send(line string) { must(io.WriteString(s, line+"\n")) }

func (s *consumer) frame() (kind uint32, data []byte) {
	var head struct{ Size, Kind uint32 }
	check(binary.Read(s.in, binary.BigEndian, &head))
	data = make([]byte, head.Size-4)
	must(io.ReadFull(s.in, data))
	return head.Kind, data
}

// next waits for the next message.
func (s *consumer) next() released.Message {
	const messageFrame = 2
	for {
		if kind, data := s.frame(); kind == messageFrame {
			return released.Message{
				Timestamp: int64(binary.BigEndian.Uint64(data)), Attempts: binary.BigEndian.Uint16(data[8:]),
				ID: string(data[10:26]), Body: string(data[26:]),
			}
		}
		s.send("NOP") // the frame was a heartbeat
	}
}
