package server

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"pestle/broker/nsq"
)

// Clients that declare a body and never send it do not block other publishers.
func TestIdleUploadsDoNotBlockPublishers(t *testing.T) {
	b := startIn(t, t.TempDir())
	var socks []net.Conn
	for range 40 {
		sock := dialRaw(t, b.HTTPAddr())
		fmt.Fprintf(sock, "POST /pub?topic=t HTTP/1.1\r\nHost: x\r\nContent-Length: 1000\r\n\r\nx")
		socks = append(socks, sock)
	}
	b.mustPublish(t, "t", "m")
	for _, sock := range socks { // none of the idle uploads was dropped
		fmt.Fprint(sock, strings.Repeat("y", 999))
		if line, err := bufio.NewReader(sock).ReadString('\n'); line != "HTTP/1.1 200 OK\r\n" {
			t.Fatalf("an upload that goes on is answered %q, %v", line, err)
		}
	}
}

// waitUntil polls a condition, with the budget locked, until it is true.
func (b *budget) waitUntil(t *testing.T, what string, is func() bool) {
	t.Helper()
	for deadline := time.Now().Add(patience); ; time.Sleep(time.Millisecond) {
		b.mu.Lock()
		ok := is()
		b.mu.Unlock()
		if ok {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("never: %s", what)
		}
	}
}

// Clients that stall in the middle of large commands hold no more memory than the budget,
// and a client that keeps sending still gets through.
func TestUnfinishedInputSharesOneBudget(t *testing.T) {
	b := startIn(t, t.TempDir())
	const part = 300 << 10
	b.input.mu.Lock()
	b.input.limit = 7 << 20
	b.input.mu.Unlock()
	begin := nsq.Magic + "PUB t\n" + string(binary.BigEndian.AppendUint32(nil, 1<<20)) + strings.Repeat("x", part)
	var socks []net.Conn
	for range 8 {
		sock := dialRaw(t, b.TCPAddr())
		if _, err := io.WriteString(sock, begin); err != nil {
			t.Fatal(err)
		}
		socks = append(socks, sock)
		// The broker serves connections in any order, and the test relies on the first being idle first.
		b.input.waitUntil(t, "the first client holds memory", func() bool { return b.input.used >= part })
	}
	b.input.waitUntil(t, "somebody waits", func() bool { return b.input.waiting >= 3 })
	b.input.mu.Lock()
	held := b.input.used
	b.input.mu.Unlock()
	if held > b.input.limit {
		t.Errorf("%d bytes are held, and %d may be", held, b.input.limit)
	}
	b.mustPublish(t, "t", "small messages wait for nobody")

	body := strings.Repeat("y", 1<<20)
	published := make(chan string)
	go func() {
		resp, err := http.Post(b.url("/pub?topic=large"), "", strings.NewReader(body))
		if err != nil {
			published <- err.Error()
			return
		}
		defer resp.Body.Close()
		answer, _ := io.ReadAll(resp.Body)
		published <- string(answer)
	}()
	if answer := <-published; answer != "OK" {
		t.Errorf("a large message among idle ones: %s", answer)
	}
	frame := make([]byte, 8+len("E_INVALID the request arrived too slowly"))
	if _, err := io.ReadFull(bufio.NewReader(socks[0]), frame); err != nil || !strings.HasSuffix(string(frame), "E_INVALID the request arrived too slowly") {
		t.Errorf("who was idle first reads %q, %v", frame, err)
	}
}

// Stalled large commands leave room for smaller ones, without any client being dropped.
func TestStalledInputLeavesRoom(t *testing.T) {
	b := startIn(t, t.TempDir())
	const size = 1 << 20
	b.input.mu.Lock()
	b.input.limit, b.input.checkScheduled = 8*size+1<<10, true // also disables the check for slow clients
	b.input.mu.Unlock()
	begin := nsq.Magic + "PUB t\n" + string(binary.BigEndian.AppendUint32(nil, size)) + strings.Repeat("x", size-1)
	for range 20 {
		go io.WriteString(dialRaw(t, b.TCPAddr()), begin) //nolint:errcheck // most wait until the test ends
	}
	b.input.waitUntil(t, "all are in, or wait", func() bool { return len(b.input.open) == 20 && b.input.waiting >= 10 })
	b.mustPublish(t, "t", strings.Repeat("y", size/2))
}

// A client is dropped only if it was slow for a whole check interval.
func TestSlowInputIsDropped(t *testing.T) {
	b := newBudget(400 << 10)
	var dropped []string
	client := func(name string) *share { return b.share(func() { dropped = append(dropped, name) }) }
	idle, busy, served, small := client("idle"), client("busy"), client("served"), client("small")
	idle.reserve(50<<10, 0)
	busy.reserve(50<<10, 0)
	served.reserve(50<<10, 0)
	served.recordRead(1 << 10) // the broker is still processing this input, so the client is not slow
	small.reserve(smallInput, 0)
	b.dropSlow()
	if len(dropped) > 0 {
		t.Errorf("dropped at the first look: %v", dropped)
	}
	busy.recordRead(slowInput)
	busy.reserve(60<<10, 0)
	b.dropSlow()
	if fmt.Sprint(dropped) != "[idle]" || b.used != 110<<10 {
		t.Errorf("dropped %v, %d bytes are left", dropped, b.used)
	}
	if idle.recordRead(10) || !busy.recordRead(10) {
		t.Error("what comes late of a dropped input counts, or what another sends does not")
	}
	busy.end()
	served.markComplete()
	served.end()
	if b.used != 0 || len(b.open) != 0 {
		t.Errorf("%d bytes and %d inputs are left", b.used, len(b.open))
	}
}
