package main

import (
	"log"
	"os"
	"time"

	"github.com/Shopify/sarama"
)

// producer sends with sarama. The setting idempotent: true turns idempotence on.
type producer struct {
	config  *sarama.Config
	brokers []string
	library sarama.SyncProducer // nil until the first send has connected
}

func newProducer(hello request) *producer {
	sarama.Logger = log.New(os.Stderr, "sarama: ", log.LstdFlags)
	c := sarama.NewConfig()
	c.ClientID, c.Version = hello.Name, sarama.V2_1_0_0
	c.Net.DialTimeout, c.Net.ReadTimeout, c.Net.WriteTimeout = time.Second, 3*time.Second, 3*time.Second
	c.Producer.RequiredAcks, c.Producer.Return.Successes = sarama.WaitForAll, true
	c.Producer.Retry.Max = 0 // without idempotence, a retry could store a second copy
	if hello.Settings["idempotent"] == "true" {
		c.Producer.Idempotent, c.Producer.Retry.Max, c.Net.MaxOpenRequests = true, 3, 1
	}
	return &producer{config: c, brokers: hello.addresses()}
}

func (p *producer) handle(r request) {
	if p.library == nil {
		library, err := sarama.NewSyncProducer(p.brokers, p.config)
		if err != nil {
			write(line{"id": r.ID, "error": "not sent: " + err.Error(), "refused": true})
			return
		}
		p.library = library
	}
	go func() {
		partition, offset, err := p.library.SendMessage(&sarama.ProducerMessage{
			Topic: r.Topic, Key: sarama.StringEncoder(r.Keys[0]), Value: sarama.ByteEncoder(r.Bodies[0]), Timestamp: time.Now(),
		})
		if err != nil {
			write(line{"id": r.ID, "error": err.Error()})
			return
		}
		write(line{"id": r.ID, "positions": []string{position(int(partition), offset)}})
	}()
}

// close does nothing, because Pestle has already waited for the open sends.
func (p *producer) close() {}
