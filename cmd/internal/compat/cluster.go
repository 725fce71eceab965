package compat

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// nodeFlags allow the large message and the long requeue delays of the recording.
const nodeFlags = "broker --tcp-address 127.0.0.1:0 --http-address 127.0.0.1:0 --stop-grace-period 0" +
	" --max-msg-size 9000000 --max-req-timeout 800000h"

// cluster runs brokers as child processes. After the first error, which it keeps in err, its
// methods do nothing, so that a script of requests needs only one check at its end.
type cluster struct {
	program Program
	dir     string          // has a data directory for each node, named by its ID
	peers   map[int]string  // the peer address of each member; empty for a single broker
	nodes   map[int]*server // the running nodes
	err     error
}

func newCluster(p Program, dir string, members ...int) *cluster {
	c := &cluster{program: p, dir: dir, peers: map[int]string{}, nodes: map[int]*server{}}
	for _, id := range members {
		c.reserveAddress(id)
	}
	return c
}

// fail keeps the first error, and reports whether there has been one.
func (c *cluster) fail(err error) bool {
	if c.err == nil {
		c.err = err
	}
	return c.err != nil
}

// reserveAddress chooses a node's peer address. It is on a random loopback host, where no
// other program is likely to take the port before the node starts.
func (c *cluster) reserveAddress(id int) {
	l, err := net.Listen("tcp", fmt.Sprintf("127.43.%d.%d:0", rand.N(256), 1+rand.N(254)))
	if err == nil {
		c.peers[id], err = l.Addr().String(), l.Close()
	}
	c.fail(err)
}

// start starts nodes with further flags.
func (c *cluster) start(flags string, ids ...int) {
	var members []string
	for _, id := range slices.Sorted(maps.Keys(c.peers)) {
		members = append(members, fmt.Sprintf("%d=%s", id, c.peers[id]))
	}
	if len(members) > 0 {
		flags += " --cluster " + strings.Join(members, ",")
	}
	if c.hasAccessRules() {
		flags += " --access-file " + openAccessFile
	}
	for _, id := range ids {
		if c.fail(os.MkdirAll(filepath.Join(c.dir, fmt.Sprint(id)), 0o755)) {
			return
		}
		s, err := c.program.start(c.dir, fmt.Sprintf("%s --node-id %d --data-path %[2]d %s", nodeFlags, id, flags))
		if !c.fail(err) {
			c.nodes[id] = s
		}
	}
}

func (c *cluster) running() []int { return slices.Sorted(maps.Keys(c.nodes)) }

// kill ends nodes without a graceful stop, and returns their logs.
func (c *cluster) kill(ids ...int) (log string) {
	for _, id := range ids {
		if s := c.nodes[id]; s != nil {
			log += s.kill()
			delete(c.nodes, id)
		}
	}
	return log
}

// discard kills a node that is no longer a member, and deletes its data.
func (c *cluster) discard(id int) {
	c.kill(id)
	delete(c.peers, id)
	c.fail(os.RemoveAll(filepath.Join(c.dir, fmt.Sprint(id))))
}

// close kills all nodes, and returns the first error with the end of their logs.
func (c *cluster) close() error {
	for _, id := range c.running() {
		if log := c.kill(id); c.err != nil {
			c.err = fmt.Errorf("%w\nthe log of node %d ends with:\n%s", c.err, id, log[max(0, len(log)-600):])
		}
	}
	return c.err
}

// try sends "METHOD PATH" to a node, and returns the response whatever its status. The
// headers are pairs of a name and a value.
func (c *cluster) try(id int, request, body string, headers ...string) (status int, response []byte) {
	if c.err != nil {
		return 0, nil
	}
	status, response, err := c.nodes[id].send(request, body, headers...)
	c.fail(err)
	return status, response
}

// call is like try, but any status other than 200 is an error.
func (c *cluster) call(id int, request, body string, headers ...string) []byte {
	status, response := c.try(id, request, body, headers...)
	if status != http.StatusOK {
		c.fail(fmt.Errorf("node %d: %s: status %d: %s", id, request, status, response))
	}
	return response
}

// post sends a request to node 1.
func (c *cluster) post(path, body string, headers ...string) []byte {
	return c.call(1, "POST "+path, body, headers...)
}

// get decodes a node's JSON response.
func get[T any](c *cluster, id int, path string) (v T) {
	c.fail(json.Unmarshal(c.call(id, "GET "+path, ""), &v))
	return v
}

// run runs a command in the cluster's directory, and returns the result that --json prints.
func (c *cluster) run(arguments string) []byte {
	if c.err != nil {
		return nil
	}
	out := c.program.Run(c.dir, arguments+" --json")
	if out.Code != 0 {
		c.fail(fmt.Errorf("pestle %s: %v", arguments, out))
	}
	return out.JSON()
}

// await polls until done reports true.
func (c *cluster) await(what string, done func() bool) {
	for deadline := time.Now().Add(30 * time.Second); c.err == nil && !done(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			c.fail(errors.New("waited 30 s for " + what))
		}
	}
}

// awaitHealth waits until every running node is healthy.
func (c *cluster) awaitHealth() {
	for _, id := range c.running() {
		c.await(fmt.Sprint("node ", id, " to be healthy"), func() bool {
			status, _ := c.try(id, "GET /healthz", "")
			return status == http.StatusOK
		})
	}
}

// settle waits until node 1 leads every group, and every running node has applied every entry.
// The recorded cluster has its other nodes drained, so that no change of leader redelivers a
// message.
func (c *cluster) settle() {
	c.awaitHealth()
	defer c.awaitHealth() // again, after any transfer of leadership
	type view struct {
		Groups []struct{ Lead, Applied, Last uint64 }
	}
	c.await("the nodes to catch up", func() bool {
		var first view
		for i, id := range c.running() {
			v := get[view](c, id, "/cluster")
			if i == 0 {
				first = v
			}
			for _, g := range v.Groups {
				if g.Lead != 1 || g.Applied != g.Last {
					return false
				}
			}
			if !slices.Equal(v.Groups, first.Groups) {
				return false
			}
		}
		return true
	})
}
