// Client publishes three messages with go-nsq, the standard Go client of NSQ, and consumes
// them. Its arguments are the TCP addresses of all nodes:
//
//	go run ./docs/examples/client 127.0.0.1:4150
package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/nsqio/go-nsq"
)

const (
	topic    = "greetings"
	messages = 3
)

func main() {
	nodes := os.Args[1:]
	if len(nodes) == 0 {
		log.Fatal("usage: client HOST:PORT...")
	}
	if err := publish(nodes[0]); err != nil {
		log.Fatalf("publish: %v", err)
	}
	if err := consume(nodes); err != nil {
		log.Fatalf("consume: %v", err)
	}
}

// publish sends the messages to one node. Any node accepts them.
func publish(node string) error {
	producer, err := nsq.NewProducer(node, nsq.NewConfig())
	if err != nil {
		return err
	}
	defer producer.Stop()
	producer.SetLoggerLevel(nsq.LogLevelWarning)
	for i := 1; i <= messages; i++ {
		// Publish returns nil only after the message is on the disks of a majority.
		if err := producer.Publish(topic, fmt.Appendf(nil, "hello %d", i)); err != nil {
			return err
		}
	}
	return nil
}

// consume prints the messages. It connects to every node, so that it keeps receiving
// if one of them fails.
func consume(nodes []string) error {
	config := nsq.NewConfig()
	config.MaxInFlight = len(nodes)              // at least one message for each connection
	config.LookupdPollInterval = 2 * time.Second // also the delay before a reconnection
	consumer, err := nsq.NewConsumer(topic, "printer", config)
	if err != nil {
		return err
	}
	consumer.SetLoggerLevel(nsq.LogLevelWarning)
	handled := make(chan struct{}, messages)
	consumer.AddHandler(nsq.HandlerFunc(func(m *nsq.Message) error {
		fmt.Printf("%s (attempt %d)\n", m.Body, m.Attempts)
		select {
		case handled <- struct{}{}:
		default: // an extra message, left by an earlier run
		}
		return nil // nil finishes the message, and an error requeues it
	}))
	if err := consumer.ConnectToNSQDs(nodes); err != nil {
		return err
	}
	for range messages {
		select {
		case <-handled:
		case <-time.After(30 * time.Second):
			return errors.New("no message for 30 s; pass the addresses of all nodes")
		}
	}
	consumer.SetLoggerLevel(nsq.LogLevelError) // go-nsq warns when its last connection closes
	consumer.Stop()
	<-consumer.StopChan
	return nil
}
