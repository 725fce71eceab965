// Command orders is a small service that stores each order in a file. It is an ordinary NSQ
// consumer that knows nothing about Pestle, and it has a common bug: see handle.
//
//	orders FILE HOST:PORT TOPIC CHANNEL   run the service
//	orders FILE                           list the stored orders
package main

import (
	"encoding/binary"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"time"
)

// handle processes one order. The bug is the order of its two writes.
func handle(m message, store *os.File) {
	log.Printf("received %s", m.body)
	m.finish()
	save(store, m.body)
}

// save appends an order to the store. A service that cannot store orders must not go on.
func save(store *os.File, order []byte) {
	if _, err := fmt.Fprintf(store, "%s\n", order); err != nil {
		log.Fatal(err)
	}
	if err := store.Sync(); err != nil {
		log.Fatal(err)
	}
	log.Printf("saved %s", order)
}

func main() {
	if len(os.Args) != 2 && len(os.Args) != 5 {
		log.Fatal("usage: orders FILE [HOST:PORT TOPIC CHANNEL]")
	}
	store, err := os.OpenFile(os.Args[1], os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o644)
	if err != nil {
		log.Fatal(err)
	}
	if len(os.Args) == 2 {
		if _, err := io.Copy(os.Stdout, store); err != nil {
			log.Fatal(err)
		}
		return
	}
	for {
		err := consume(os.Args[2], os.Args[3], os.Args[4], func(m message) { handle(m, store) })
		log.Printf("reconnecting: %v", err)
		time.Sleep(time.Second)
	}
}

// The rest of this file stands in for your client library.

// NSQ's frame types, and the offsets in the frame of a message.
const (
	frameError   = 1
	frameMessage = 2
	idOffset     = 10
	bodyOffset   = 26
)

type message struct {
	conn     net.Conn
	id, body []byte
}

// finish tells the broker that the message is done, and must not be delivered again.
func (m message) finish() {
	if _, err := fmt.Fprintf(m.conn, "FIN %s\n", m.id); err != nil {
		log.Printf("could not finish %s: %v", m.body, err)
		return
	}
	log.Printf("finished %s", m.body)
}

// consume passes each message to handler until the connection fails.
func consume(address, topic, channel string, handler func(message)) error {
	conn, err := net.DialTimeout("tcp", address, 3*time.Second)
	if err != nil {
		return err
	}
	defer conn.Close()
	if _, err := fmt.Fprintf(conn, "  V2SUB %s %s\nRDY 1\n", topic, channel); err != nil {
		return err
	}
	for {
		kind, data, err := readFrame(conn)
		switch {
		case err != nil:
			return err
		case kind == frameMessage:
			handler(message{conn: conn, id: data[idOffset:bodyOffset], body: data[bodyOffset:]})
		case kind == frameError:
			log.Printf("the broker says: %s", data)
		case string(data) == "_heartbeat_":
			if _, err := io.WriteString(conn, "NOP\n"); err != nil {
				return err
			}
		}
	}
}

func readFrame(r io.Reader) (kind uint32, data []byte, err error) {
	const kindSize, maxSize = 4, 2 << 20
	var header struct{ Size, Kind uint32 }
	if err := binary.Read(r, binary.BigEndian, &header); err != nil {
		return 0, nil, err
	}
	if header.Size < kindSize || header.Size > maxSize {
		return 0, nil, fmt.Errorf("a frame has the invalid size %d", header.Size)
	}
	data = make([]byte, header.Size-kindSize)
	_, err = io.ReadFull(r, data)
	return header.Kind, data, err
}
