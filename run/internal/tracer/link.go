package tracer

import (
	"encoding/gob"
	"fmt"
	"net"
	"os"
	"os/exec"
	"syscall"
)

// link is the launcher's connection to the harness.
type link struct {
	events *gob.Encoder
	orders *gob.Decoder
	asking bool // threads wait for an order before each change
}

// dial connects to the harness, and waits for its first order.
func dial(o Options) (*link, error) {
	conn, err := atSocket(o.Dir, func(network string, address *net.UnixAddr) (*net.UnixConn, error) {
		return net.DialUnix(network, nil, address)
	})
	if err != nil {
		return nil, err
	}
	l := &link{events: gob.NewEncoder(conn), orders: gob.NewDecoder(conn)}
	var first Order
	if err = l.events.Encode(Hello{Instance: o.Instance, Service: o.Service}); err == nil {
		err = l.orders.Decode(&first)
	}
	l.asking = first.Verb == Ask
	return l, err
}

// send reports whether the event was sent. The service keeps running without a harness.
func (l *link) send(e Event) bool { return l.events.Encode(&e) == nil }

func (l *link) sendUntraced(why error) { l.send(Event{Op: Untraced, Data: []byte(why.Error())}) }

// launch calls trace, which returns only if tracing is impossible, and then replaces this process
// with the service.
func launch(o Options, trace func(*link) error) error {
	l, err := dial(o)
	if err := changeUser(); err != nil {
		return err
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "pestle: %s is not traced, because the harness does not answer in %s: %v\n", o.Instance, o.Dir, err)
	} else {
		l.sendUntraced(trace(l))
	}
	return execute(o.Args)
}

// execute replaces this process with a command.
func execute(args []string) error {
	path, err := exec.LookPath(args[0])
	if err == nil {
		err = syscall.Exec(path, args, os.Environ())
	}
	return fmt.Errorf("start %s: %w; check the service's command", args[0], err)
}
