//go:build amd64 || arm64

package tracer

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"pestle/internal/runclock"
)

// This file has the programs that the tests of the clock run. Each prints what it has observed.

// TestMain lets the test binary stand in for a launcher, and for the programs.
func TestMain(m *testing.M) {
	switch args := append(os.Args[1:], ""); args[0] {
	case string(LeadClock), string(FollowClock), "file-times":
		o := Options{Clock: ClockRole(args[0]), Dir: args[1], Instance: "follower", ClockOnly: true, Args: os.Args[3:]}
		o.DropPtrace = os.Getenv(dropPtraceVariable) != ""
		o.UnderInit = os.Getenv(underInitVariable) != ""
		fmt.Println(Run(context.Background(), o))
		os.Exit(127)
	case "without-kill":
		withoutKill()
	case "program":
		programs[args[1]](args[2])
	default:
		m.Run()
	}
}

var programs = map[string]func(argument string){
	"timers": runTimers, "socket timeout": runSocketTimeout, "timerfd": runTimerFile, "posix timer": runPOSIXTimer,
	"pause": runPause, "file": runFile, "spin": runSpinner, "hold": runHold, "dial": runDialer, "ticks": runTicks,
	"nanosleep": runNanosleep, "serve": runServer, "ask": runAsker, "obey": runObeyer, "listen": runListener,
	"patient": runPatient, "full queue": runFullQueue, "nobody": runAsNobody,
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// printSeconds prints how many whole seconds of the run's time some work takes.
func printSeconds(work func()) {
	began := time.Now()
	work()
	fmt.Println(int(time.Since(began).Seconds()))
}

func runTimers(string) {
	began := time.Now()
	var timers sync.WaitGroup
	for _, due := range []int{3600, 60, 1800, 900, 2} {
		timers.Go(func() {
			time.Sleep(time.Duration(due) * time.Second)
			fmt.Println("timer", due, time.Since(began).Milliseconds())
		})
	}
	timers.Wait()
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	go replySlowly(listener)
	ask(listener.Addr().String())
}

func replySlowly(listener net.Listener) {
	conn := must(listener.Accept())
	for {
		if _, err := io.ReadFull(conn, make([]byte, 2)); err != nil {
			return
		}
		time.Sleep(5 * time.Second)
		must(conn.Write([]byte("k")))
	}
}

// ask sends requests in two writes. Nagle's algorithm holds the second back, in real time.
func ask(address string) {
	conn := must(net.Dial("tcp", address))
	defer conn.Close()
	must(0, conn.(*net.TCPConn).SetNoDelay(false))
	for range 5 {
		must(0, conn.SetDeadline(time.Now().Add(7*time.Second)))
		must(conn.Write([]byte("a")))
		must(conn.Write([]byte("b")))
		must(conn.Read(make([]byte, 1)))
	}
	fmt.Println("replied")
}

func runServer(string) {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	fmt.Println(listener.Addr())
	replySlowly(listener)
}

// runAsker holds the clock until the test has started the server, and says where that is.
func runAsker(string) {
	release := runclock.Hold()
	fmt.Println("leading")
	address := must(bufio.NewReader(os.Stdin).ReadString('\n'))
	release()
	printSeconds(func() { ask(address[:len(address)-1]) })
	fmt.Println(runclock.Read().Skipped > 20*time.Second)
}

func runSocketTimeout(string) {
	ends := must(unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM, 0))
	must(0, unix.SetsockoptTimeval(ends[0], unix.SOL_SOCKET, unix.SO_RCVTIMEO, &unix.Timeval{Sec: 3000}))
	go func() { time.Sleep(24 * time.Hour) }()
	printSeconds(func() {
		_, err := unix.Read(ends[0], make([]byte, 1))
		fmt.Println(err)
	})
}

func runTimerFile(string) {
	time.Sleep(time.Hour) // so that the run's time differs from the kernel's
	fd := must(unix.TimerfdCreate(unix.CLOCK_REALTIME, 0))
	first := unix.NsecToTimespec(time.Now().Add(1000*time.Second + 100*time.Millisecond).UnixNano())
	printSeconds(func() {
		must(0, unix.TimerfdSettime(fd, unix.TFD_TIMER_ABSTIME, &unix.ItimerSpec{Value: first, Interval: unix.Timespec{Sec: 1000}}, nil))
		for range 3 {
			must(unix.Read(fd, make([]byte, 8)))
		}
	})
}

func runPOSIXTimer(string) {
	alarms := make(chan os.Signal, 1)
	signal.Notify(alarms, syscall.SIGALRM)
	var id int32
	_, _, _ = unix.Syscall(unix.SYS_TIMER_CREATE, unix.CLOCK_MONOTONIC, 0, uintptr(unsafe.Pointer(&id)))
	printSeconds(func() {
		times := unix.ItimerSpec{Value: unix.Timespec{Sec: 3000}}
		_, _, _ = unix.Syscall6(unix.SYS_TIMER_SETTIME, uintptr(id), 0, uintptr(unsafe.Pointer(&times)), 0, 0, 0)
		<-alarms
	})
}

func runNanosleep(string) {
	printSeconds(func() { must(0, unix.Nanosleep(&unix.Timespec{Sec: 3000}, nil)) })
}

func runPause(string) {
	printSeconds(func() {
		child := exec.Command("sleep", "3000")
		must(0, child.Start())
		time.Sleep(100 * time.Second)
		must(0, child.Process.Signal(syscall.SIGSTOP))
		time.Sleep(1000 * time.Second)
		must(0, child.Process.Signal(syscall.SIGCONT))
		must(0, child.Wait())
	})
}

// runFile prints the age in minutes of an old file, a new one, and one whose time was set.
func runFile(dir string) {
	old, recent, set := filepath.Join(dir, "old"), filepath.Join(dir, "recent"), filepath.Join(dir, "set")
	time.Sleep(time.Hour)
	must(0, os.WriteFile(old, nil, 0o644))
	must(os.Stat(old))
	time.Sleep(time.Hour)
	must(0, os.WriteFile(recent, nil, 0o644))
	must(0, os.WriteFile(set, nil, 0o644))
	must(0, os.Chtimes(set, time.Now(), time.Now().Add(-10*time.Minute)))
	for _, path := range []string{old, recent, set} {
		fmt.Println(int(time.Since(must(os.Stat(path)).ModTime()).Minutes()))
	}
}

func runSpinner(string) {
	release := runclock.Hold()
	var spins atomic.Int64
	go func() {
		for {
			spins.Add(1)
		}
	}()
	for spins.Load() == 0 {
		runclock.Read()
	}
	release()
	time.Sleep(100 * time.Millisecond)
	status := runclock.Read()
	fmt.Println(status.Skipped < 50*time.Millisecond, status.Obstacle)
}

func runHold(string) {
	defer runclock.Hold()()
	before := runclock.Read().Skipped
	time.Sleep(100 * time.Millisecond)
	fmt.Println(runclock.Read().Skipped - before)
}

func runDialer(address string) {
	network := "tcp"
	if filepath.IsAbs(address) {
		network = "unix"
	}
	conn := must(net.Dial(network, address))
	defer conn.Close()
	before := runclock.Read().Skipped
	status := sleepUntilSurveyed(before)
	fmt.Println(status.Skipped-before, status.Stopped)
}

// sleepUntilSurveyed sleeps until the clock has jumped or has stopped skipping. A tracer that gets no
// CPU during a sleep does neither.
func sleepUntilSurveyed(skipped time.Duration) runclock.Status {
	const tries = 300
	for range tries {
		time.Sleep(100 * time.Millisecond)
		if status := runclock.Read(); status.Skipped != skipped || status.Stopped != "" {
			return status
		}
	}
	panic("the clock has neither jumped nor stopped skipping")
}

// runTicks prints whether a hundred short sleeps are stretched, with exact jumps and then long after them.
func runTicks(string) {
	stretched := func() bool {
		before := runclock.Read().Skipped
		for range 100 {
			time.Sleep(10 * time.Millisecond)
		}
		return runclock.Read().Skipped-before > time.Second
	}
	runclock.KeepExact(time.Hour)
	fmt.Println(stretched())
	time.Sleep(2 * time.Hour)
	fmt.Println(stretched())
}

// runPatient prints by how many whole seconds some timers are late: a short one with exact jumps, and
// then a short and a long one in a quiet wait.
func runPatient(string) {
	sleep := func(length time.Duration) {
		before := runclock.Read().Skipped
		time.Sleep(length)
		fmt.Println(int(max(runclock.Read().Skipped-before-length, 0).Round(time.Second).Seconds()))
	}
	runclock.AllowLateTimers()
	runclock.KeepExact(time.Hour)
	time.Sleep(30 * time.Minute)
	sleep(900 * time.Millisecond)
	time.Sleep(2 * time.Hour)
	sleep(900 * time.Millisecond)
	sleep(30 * time.Second)
}

// runFullQueue prints how long one of Pestle's clients tries to connect to a server that accepts nothing.
func runFullQueue(string) {
	runclock.AllowLateTimers()
	server := must(unix.Socket(unix.AF_INET, unix.SOCK_STREAM, 0))
	must(0, unix.Bind(server, &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}))
	must(0, unix.Listen(server, 0))
	address := fmt.Sprint("127.0.0.1:", must(unix.Getsockname(server)).(*unix.SockaddrInet4).Port)
	queued := must(net.Dial("tcp", address))
	defer queued.Close()
	printSeconds(func() {
		if conn, err := net.DialTimeout("tcp", address, time.Hour); err == nil {
			conn.Close()
		}
	})
}
