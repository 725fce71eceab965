package steps

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"testing"

	"pestle/faults/tracer"
)

// TestMain lets the test binary stand in for pestle and for the services.
func TestMain(m *testing.M) {
	switch args := append(os.Args[1:], ""); args[0] {
	case "workload":
		fmt.Println(tracer.Run(context.Background(), tracer.Options{Dir: args[3], Instance: args[5], Service: args[7], Args: os.Args[10:]}))
		os.Exit(127)
	case "worker":
		runWorker(args[1])
	case "caller":
		runCaller(args[1], args[2])
	case "pool":
		defer must(net.Listen("tcp", "127.0.0.1:0")).Close()
		for {
			worker := exec.Command(os.Args[0], "worker", args[1])
			worker.Stdout = os.Stdout
			fmt.Println(worker.Run())
		}
	case "signals":
		signals := make(chan os.Signal, 8)
		signal.Notify(signals, syscall.SIGTERM, syscall.SIGWINCH)
		fmt.Println("ready")
		for sig := range signals {
			fmt.Println(sig)
		}
	default:
		m.Run()
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// runWorker acknowledges each input, and then stores it on another thread.
func runWorker(broker string) {
	conn := must(net.Dial("tcp", broker))
	store := must(os.OpenFile("orders.txt", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644))
	for lines := bufio.NewScanner(conn); lines.Scan(); {
		id := lines.Text()
		must((&net.Buffers{[]byte("ACK"), []byte("\n")}).WriteTo(conn))
		if id != "ping" {
			go func() {
				must(fmt.Fprintln(store, id))
				must(0, os.Link("orders.txt", id+".done"))
				fmt.Println("stored", id)
			}()
		}
	}
}
