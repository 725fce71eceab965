// Consumer is an ordinary go-nsq consumer with the default configuration. It reads the channel
// billing of the topic orders, and fails on every message that is not valid JSON. Its
// arguments are the TCP addresses of the nodes:
//
//	go run ./docs/examples/consumer 127.0.0.1:4150
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"

	"github.com/nsqio/go-nsq"
)

func main() {
	if len(os.Args) < 2 {
		log.Fatal("usage: consumer HOST:PORT...")
	}
	if err := consume(os.Args[1:]); err != nil {
		log.Fatal(err)
	}
}

func consume(nodes []string) error {
	interrupted, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	consumer, err := nsq.NewConsumer("orders", "billing", nsq.NewConfig())
	if err != nil {
		return err
	}
	consumer.SetLoggerLevel(nsq.LogLevelWarning)
	consumer.AddHandler(nsq.HandlerFunc(handle))
	if err := consumer.ConnectToNSQDs(nodes); err != nil {
		return err
	}
	<-interrupted.Done()
	consumer.Stop()
	<-consumer.StopChan
	return nil
}

// handle processes one order. If it returns an error, go-nsq requeues the message.
func handle(m *nsq.Message) error {
	if !json.Valid(m.Body) {
		fmt.Printf("attempt %d failed: %s\n", m.Attempts, m.Body)
		return errors.New("the order is not valid JSON")
	}
	fmt.Printf("billed: %s\n", m.Body)
	return nil
}
