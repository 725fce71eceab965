// Command standin replaces the Pestle binary in the containers of this package's tests. It
// builds quickly and imitates the agent, broker, workload and hog subcommands.
package main

import (
	"bufio"
	"fmt"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"pestle/compose/internal/hog"
	"pestle/faults/agent"
	"pestle/history/stream"
)

func main() {
	switch os.Args[1] {
	case "agent":
		obey()
	case "broker":
		serve()
	case "workload":
		listen()
	case "hog":
		fmt.Println(hog.Starve(1, 1<<30))
	}
}

// obey imitates an agent that supports every fault and acknowledges every request.
func obey() {
	report := agent.Answer{Op: agent.Report, At: stream.Now()}
	for _, name := range []string{agent.NFT, agent.Rejects, agent.Destroy, agent.NFQueue, agent.RawSock} {
		report.Abilities = append(report.Abilities, agent.Ability{Name: name, OK: true})
	}
	say(report)
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		r, err := agent.ParseRequest(lines.Bytes())
		a := agent.Answer{ID: r.ID, Op: r.Op, At: 1}
		if err != nil {
			a.Err = err.Error()
		}
		fmt.Fprintf(os.Stderr, "%s %d %v\n", r.Op, r.Ref, r.Peers)
		say(a)
	}
}

func say(a agent.Answer) {
	if err := agent.WriteAnswer(os.Stdout, a); err != nil {
		os.Exit(1)
	}
}

// serve imitates a broker: it writes a marker file to its data directory and serves HTTP.
func serve() {
	var address, data string
	for _, arg := range os.Args[2:] {
		if a, ok := strings.CutPrefix(arg, "--http-address="); ok {
			address = a
		}
		if d, ok := strings.CutPrefix(arg, "--data-path="); ok {
			data = d
		}
	}
	host, _ := os.Hostname()
	fmt.Printf("uid %d on %s\n", os.Getuid(), host)
	if err := os.WriteFile(data+"/mark", []byte("here"), 0o600); err != nil {
		fmt.Println("fatal error:", err)
		os.Exit(2)
	}
	if err := os.WriteFile("/elsewhere", nil, 0o600); err == nil {
		fmt.Println("the root file system can be written to")
	}
	fmt.Println(http.ListenAndServe(address, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "OK") })))
}

var count int

// listen imitates a workload process. It executes the commands "count" (spin on the CPU)
// and "fail" (exit with status 3), and echoes all others.
func listen() {
	term := make(chan os.Signal, 1)
	signal.Notify(term, syscall.SIGTERM)
	go func() {
		<-term
		fmt.Println("asked to stop")
		os.Exit(0)
	}()
	fmt.Println("begun")
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		switch line := lines.Text(); line {
		case "count":
			go func() {
				for {
					count++
				}
			}()
		case "fail":
			// Print a lot just before exiting, to test that all output reaches the log.
			fmt.Println(strings.Repeat("failing\n", 100_000))
			fmt.Println("failing")
			os.Exit(3)
		default:
			fmt.Println("told", line)
		}
	}
	fmt.Println("alone")
	os.Exit(2)
}
