// Command record runs a released binary through a fixed workload, with one node and with
// three, and saves the data directories for package released.
//
//	go run ./broker/internal/released/record BINARY OUTPUT-DIRECTORY
package main

import (
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"pestle/broker/internal/released"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: record BINARY OUTPUT-DIRECTORY")
		os.Exit(64)
	}
	for _, nodes := range []int{1, 3} {
		fmt.Fprintln(os.Stderr, "recording with cluster size", nodes)
		r := record(os.Args[1], nodes)
		check(os.MkdirAll(os.Args[2], 0o755))
		f := must(os.Create(filepath.Join(os.Args[2], fmt.Sprintf("%d.json.gz", nodes))))
		out := must(gzip.NewWriterLevel(f, gzip.BestCompression))
		check(errors.Join(json.NewEncoder(out).Encode(r), out.Close(), f.Close()))
	}
}

// check panics on an error, so that deferred calls still stop the brokers.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// delay is the delay of the messages that are still deferred when the brokers are killed.
const delay = 25 * time.Second

func record(binary string, nodes int) *released.Recording {
	c := newCluster(binary, nodes)
	defer c.remove()
	w := &workload{cluster: c, due: map[string]time.Time{}}
	w.run()
	time.Sleep(2 * time.Second) // for the finishes and requeues to reach the disk
	c.kill()
	r := &released.Recording{Stopped: time.Now(), Nodes: c.save()}
	c.start()
	for _, ch := range w.channels {
		if ch.Paused {
			c.post("/channel/unpause?topic=" + ch.Topic + "&channel=" + ch.Name)
		}
		consumer := c.subscribe(ch.Topic, ch.Name, 1000)
		for range c.unfinished(ch.Topic, ch.Name) {
			m := consumer.next()
			m.Due = w.due[ch.Name+" "+m.Body]
			ch.Messages = append(ch.Messages, m)
		}
		slices.SortFunc(ch.Messages, func(a, b released.Message) int { return strings.Compare(a.ID, b.ID) })
		r.Channels = append(r.Channels, ch)
	}
	return r
}
