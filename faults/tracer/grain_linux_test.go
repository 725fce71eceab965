//go:build amd64 || arm64

package tracer

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"runtime"
	"strconv"
	"syscall"
	"testing"
	"time"

	"pestle/internal/runclock"
	"pestle/internal/testsize"
)

// This file runs services through long quiet waits. A tick of 100 ms hides all their other timers.

func init() {
	programs["watched"] = runWatched
	programs["retries"] = runRetries
	programs["lease"] = runLease
	programs["quiet ticks"] = runQuietTicks
}

const harnessVariable = "TEST_HARNESS_DIR"

// runWatched becomes a program whose calls are traced.
func runWatched(name string) {
	runtime.LockOSThread()
	runclock.Watch(must(json.Marshal(Options{Dir: os.Getenv(harnessVariable)})))
	must(0, installFilters(serviceFilter))
	must(0, syscall.Exec(os.Args[0], program(name, ""), os.Environ()))
}

// numbersOfService returns what a program prints when it runs as a service under test.
func numbersOfService(t *testing.T, name string) (numbers []int) {
	testsize.Slow(t)
	dir := t.TempDir()
	t.Setenv(harnessVariable, dir)
	harness := must(Listen(dir))
	defer func() { _ = harness.Close() }()
	go func() {
		if conn, err := harness.Accept(); err == nil {
			conn.Close() // the service's threads then never wait for an order
		}
	}()
	for _, line := range outputOnClock(t, program("watched", name)...) {
		numbers = append(numbers, must(strconv.Atoi(line)))
	}
	return numbers
}

// beginOldWait begins a quiet wait, and lets it reach its widest grain.
func beginOldWait() {
	runclock.Grant(runclock.LateTicks)
	time.Sleep(time.Hour)
	go func() {
		for {
			time.Sleep(100 * time.Millisecond)
		}
	}()
}

// runRetries prints after how many seconds it gives up on a peer that is down.
func runRetries(string) {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	listener.Close()
	beginOldWait()
	printSeconds(func() {
		for range 60 {
			if conn, err := net.Dial("tcp", listener.Addr().String()); err == nil {
				conn.Close()
			}
			time.Sleep(2 * time.Second)
		}
	})
}

func TestAClientThatGivesUpAfter60TriesDoesSoInTime(t *testing.T) {
	if seconds := numbersOfService(t, "retries")[0]; seconds > 200 {
		t.Errorf("60 tries at intervals of 2 s took %d s", seconds)
	}
}

// runLease renews a lease every second, and prints the longest time between two renewals in seconds.
func runLease(string) {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	worker := must(net.Dial("tcp", listener.Addr().String()))
	store := bufio.NewScanner(must(listener.Accept()))
	beginOldWait()
	go func() {
		for range 100 {
			must(io.WriteString(worker, "renew\n"))
			time.Sleep(time.Second)
		}
		worker.Close()
	}()
	var longest time.Duration
	for renewed := time.Now(); store.Scan(); renewed = time.Now() {
		longest = max(longest, time.Since(renewed))
	}
	fmt.Println(int(longest.Seconds()))
}

func TestALeaseThatIsRenewedEverySecondDoesNotExpire(t *testing.T) {
	if seconds := numbersOfService(t, "lease")[0]; seconds >= 4 {
		t.Errorf("a renewal that was due after 1 s came after %d s", seconds)
	}
}

// runQuietTicks prints the number of jumps in ten minutes.
func runQuietTicks(string) {
	beginOldWait()
	before := runclock.Read().Jumps
	time.Sleep(10 * time.Minute)
	fmt.Println(runclock.Read().Jumps - before)
}

func TestTheGrainGrowsPastTheTicksOfAStoreButNotOfAService(t *testing.T) {
	testsize.Large(t)
	if jumps := numbersOfService(t, "quiet ticks")[0]; jumps < 500 {
		t.Errorf("ten minutes of a service took only %d jumps", jumps)
	}
	if jumps := must(strconv.Atoi(outputOnClock(t, program("quiet ticks", "")...)[0])); jumps > 200 {
		t.Errorf("ten minutes of a store took %d jumps", jumps)
	}
}
