// Command kafka-clients is a client program for Pestle that uses Go libraries with known
// bugs: sarama as the producer, and franz-go or kafka-go as the consumer. go.mod selects
// affected releases, and fixed.mod selects later ones. The scenarios in the parent directory
// run it. docs/guides/extending.md defines its input and output.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"runtime/debug"
	"strings"
	"sync"
)

type request struct {
	ID       int64
	Op       string
	Role     string
	Name     string
	Brokers  []struct{ Address string }
	Topic    string
	Channel  string
	Consumed []string
	Settings map[string]string
	Bodies   [][]byte
	Keys     []string
	Most     int
	WaitMS   int `json:"wait_ms"`
}

func (r request) addresses() (list []string) {
	for _, b := range r.Brokers {
		list = append(list, b.Address)
	}
	return list
}

type line map[string]any

var output sync.Mutex

func write(l line) {
	output.Lock()
	defer output.Unlock()
	if err := json.NewEncoder(os.Stdout).Encode(l); err != nil {
		log.Fatal(err)
	}
}

// role is a producer or consumer. handle writes the answer to a request, now or later.
type role interface {
	handle(r request)
	close()
}

func main() {
	input := json.NewDecoder(os.Stdin)
	var client role
	for {
		var r request
		switch err := input.Decode(&r); {
		case err == io.EOF && client != nil:
			client.close()
			return
		case err != nil:
			log.Fatal(err)
		case r.Op != "hello":
			client.handle(r)
			continue
		case r.Role == "producer":
			client = newProducer(r)
		default:
			client = newConsumer(r)
		}
		write(line{"id": r.ID, "protocol": 1, "parallel": 64, "version": versions()})
	}
}

func versions() string {
	var list []string
	info, _ := debug.ReadBuildInfo()
	for _, dep := range info.Deps {
		for _, name := range []string{"sarama", "franz-go", "kafka-go"} {
			if strings.HasSuffix(dep.Path, "/"+name) {
				list = append(list, name+" "+dep.Version)
			}
		}
	}
	return strings.Join(list, ", ")
}

func position(partition int, offset int64) string { return fmt.Sprintf("%d/%d", partition, offset) }
