package adminui_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"pestle/broker/internal/adminui"
	"pestle/broker/step"
	"pestle/internal/direct"
	"pestle/internal/testport"
	"pestle/internal/testsize"
)

// membersVariable has the members of a cluster, if this process is to be its third node.
const membersVariable = "ADMINUI_TEST_MEMBERS"

// The UI may wait for each node for as long as the test has patience. It must not, and its first view
// after a node froze must already say that the node is down.
func TestANodeThatFallsSilentIsDownInTheNextView(t *testing.T) {
	testsize.Large(t)
	var members []step.Member
	start := func(id uint64) *broker {
		b, err := openBroker(t, step.Config{Node: id, Cluster: members, DataGroups: 1, DefaultGroups: true}, "")
		must(t, err)
		return b
	}
	if given := os.Getenv(membersVariable); given != "" {
		must(t, json.Unmarshal([]byte(given), &members))
		fmt.Println(start(3).address())
		_, _ = io.Copy(io.Discard, os.Stdin)
		return
	}
	for id := range uint64(3) {
		members = append(members, step.Member{ID: id + 1, Address: testport.Address(t)})
	}
	first, _ := start(1), start(2)
	third, address := startThirdNode(t, members)
	for name, cfg := range map[string]adminui.Config{
		"an answering seed": {Brokers: []string{first.address()}},
		"the frozen seed":   {Brokers: []string{address}},
	} {
		cfg.Client, cfg.Timeout = direct.Client(0), patience
		ui := adminui.New(cfg)
		if !eventually(func() bool { return statesIn(ui) == "[{up} {up} {up}]" }) {
			t.Fatalf("%s: the nodes are %s", name, statesIn(ui))
		}
		must(t, third.Signal(syscall.SIGSTOP))
		var status syscall.WaitStatus
		_, err := syscall.Wait4(third.Pid, &status, syscall.WUNTRACED, nil)
		must(t, err)
		if got := statesIn(ui); got != "[{up} {up} {down}]" {
			t.Errorf("%s: the nodes are %s", name, got)
		}
		must(t, third.Signal(syscall.SIGCONT))
	}
}

func TestANodeThatFallsSilentAfterItsStatisticsIsNotShownAsUp(t *testing.T) {
	testsize.Large(t)
	responses := object{"/cluster": object{"node": 1, "health": "OK", "members": []object{{"id": 1, "serving": true}}}, "/stats": object{"node": 1, "health": "OK"}}
	var frozen atomic.Bool
	node := startFake(t, func(path string) any {
		if path == "/whoami" || frozen.Load() {
			frozen.Store(true)
			<-t.Context().Done()
		}
		return responses[path]
	})
	ui := adminui.New(adminui.Config{Brokers: []string{node.address()}, Client: direct.Client(0), Timeout: time.Second})
	if got := statesIn(ui); got != "[]" || !frozen.Load() {
		t.Errorf("the nodes are %s", got)
	}
}

func TestANodeIsDownThatOnlyAnotherNodeThanTheSeedHasLost(t *testing.T) {
	testsize.Large(t)
	var nodes [3]*fake
	for i := range nodes {
		nodes[i] = newFake(t, func(path string) any {
			if i == 2 {
				<-t.Context().Done()
			}
			var members []object
			for j, n := range nodes {
				members = append(members, object{"id": j + 1, "http_address": n.address(), "serving": i == 0 || j < 2})
			}
			return map[string]any{"/cluster": object{"node": i + 1, "health": "OK", "members": members}, "/stats": object{"node": i + 1, "health": "OK"}}[path]
		})
	}
	for _, n := range nodes {
		n.Start()
	}
	ui := adminui.New(adminui.Config{Brokers: []string{nodes[0].address()}, Client: direct.Client(0), Timeout: 20 * time.Second})
	if got := statesIn(ui); got != "[{up} {up} {down}]" {
		t.Errorf("the nodes are %s", got)
	}
}

func statesIn(ui http.Handler) string {
	var view shown
	_, answer := serve(ui, loopback, "GET", "http://localhost/api/view", "")
	_ = json.Unmarshal([]byte(answer), &view) // an error response has no nodes
	return fmt.Sprint(view.Nodes)
}

// startThirdNode runs the test again in a process of its own, and returns the HTTP address of its node.
func startThirdNode(t *testing.T, members []step.Member) (process *os.Process, address string) {
	cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), membersVariable+"="+toJSON(members), "TMPDIR="+t.TempDir())
	_, err := cmd.StdinPipe() // it stays open for as long as this process lives
	must(t, err)
	out, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	_, err = fmt.Fscanln(out, &address)
	must(t, err)
	return cmd.Process, address
}
