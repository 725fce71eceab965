package lookupd

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"strings"
	"time"

	"pestle/broker/nsq"
)

const (
	// maxLine is the longest command line, in bytes.
	maxLine = 4096

	// maxField is the longest text in an IDENTIFY body, in bytes.
	maxField = 255

	// identifyTimeout is how long a connection may stay open without IDENTIFY.
	identifyTimeout = 30 * time.Second

	// missedPings is the number of its own ping intervals after which a broker that announced
	// one is not listed.
	missedPings = 5
)

// protocolError is an error response after which the connection is closed.
type protocolError string

func (e protocolError) Error() string { return string(e) }

// connection is the daemon's side of a broker's connection.
type connection struct {
	*Daemon
	sock   net.Conn
	in     *bufio.Reader
	broker *broker // nil before IDENTIFY
	warned bool    // it has been logged that the registry is full
}

// serveBroker handles a connection until it fails, and then removes its registrations.
func (d *Daemon) serveBroker(sock net.Conn) {
	c := &connection{Daemon: d, sock: sock, in: bufio.NewReaderSize(sock, maxLine)}
	err := c.serve()
	if c.broker != nil {
		d.registry.disconnect(c.broker)
		d.cfg.Log.Info("broker disconnected", "from", c.broker.RemoteAddress, "broadcast_address", c.broker.BroadcastAddress, "reason", err)
	}
	if refusal, ok := errors.AsType[protocolError](err); ok {
		d.cfg.Log.Warn("closed a connection after a protocol error", "from", sock.RemoteAddr().String(), "error", err)
		_ = c.respond(string(refusal)) // the connection is closed either way
	}
}

func (c *connection) serve() error {
	if err := c.sock.SetReadDeadline(time.Now().Add(identifyTimeout)); err != nil {
		return err
	}
	var version [len(magic)]byte
	if _, err := io.ReadFull(c.in, version[:]); err != nil {
		return err
	}
	if string(version[:]) != magic {
		return protocolError("E_BAD_PROTOCOL")
	}
	for {
		line, err := c.in.ReadSlice('\n')
		if errors.Is(err, bufio.ErrBufferFull) {
			return protocolError(fmt.Sprintf("E_INVALID command is longer than %d bytes", maxLine))
		} else if err != nil {
			return err
		}
		response, err := c.execute(strings.Split(strings.TrimSpace(string(line)), " "))
		if err != nil {
			return err
		}
		if err := c.respond(response); err != nil {
			return err
		}
	}
}

func (c *connection) respond(response string) error {
	if err := c.sock.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil {
		return err
	}
	_, err := c.sock.Write(appendSized(nil, []byte(response)))
	return err
}

// execute performs one command and returns its response. The error texts are nsqlookupd's.
func (c *connection) execute(words []string) (string, error) {
	verb := words[0]
	if c.broker != nil { // a broker that registers many names has no time to ping
		c.registry.ping(c.broker, c.now())
	}
	switch {
	case verb == "PING":
		return "OK", nil
	case verb == "IDENTIFY":
		return c.identify()
	case verb != "REGISTER" && verb != "UNREGISTER":
		return "", protocolError(fmt.Sprintf("E_INVALID invalid command %.100s", verb))
	case c.broker == nil:
		return "", protocolError("E_INVALID client must IDENTIFY")
	case len(words) < 2:
		return "", protocolError("E_INVALID " + verb + " insufficient number of params")
	case !nsq.ValidName(words[1]):
		return "", protocolError(fmt.Sprintf("E_BAD_TOPIC %s topic name '%.100s' is not valid", verb, words[1]))
	}
	name := Name{Topic: strings.Clone(words[1])} // a substring would keep the whole line in memory
	if len(words) > 2 && words[2] != "" {
		if name.Channel = strings.Clone(words[2]); !nsq.ValidName(name.Channel) {
			return "", protocolError(fmt.Sprintf("E_BAD_CHANNEL %s channel name '%.100s' is not valid", verb, name.Channel))
		}
	}
	c.cfg.Log.Debug("registration changed", "from", c.broker.RemoteAddress, "command", verb, "topic", name.Topic, "channel", name.Channel)
	if verb == "UNREGISTER" {
		c.registry.unregister(c.broker, name)
	} else if err := c.registry.add(c.broker, name); err != nil {
		if !c.warned {
			c.cfg.Log.Error("refused a registration", "from", c.broker.RemoteAddress, "topic", name.Topic, "error", err)
			c.warned = true
		}
		return "E_REGISTER_FAILED " + err.Error(), nil // the broker keeps its other registrations
	}
	return "OK", nil
}

func (c *connection) identify() (string, error) {
	if c.broker != nil {
		return "", protocolError("E_INVALID cannot IDENTIFY again")
	}
	body, err := readSized(c.in)
	if err != nil {
		return "", protocolError("E_BAD_BODY IDENTIFY failed to read body: " + err.Error())
	}
	var id identity
	if json.Unmarshal(body, &id) != nil {
		return "", protocolError("E_BAD_BODY IDENTIFY failed to decode JSON body")
	}
	if id.BroadcastAddress == "" || id.TCPPort == 0 || id.HTTPPort == 0 || id.Version == "" {
		return "", protocolError("E_BAD_BODY IDENTIFY missing fields")
	}
	if max(len(id.BroadcastAddress), len(id.Hostname), len(id.Version), len(id.TopologyZone), len(id.TopologyRegion)) > maxField {
		return "", protocolError(fmt.Sprintf("E_BAD_BODY IDENTIFY a field is longer than %d bytes", maxField))
	}
	if err := c.sock.SetReadDeadline(time.Time{}); err != nil {
		return "", err
	}
	id.RemoteAddress = c.sock.RemoteAddr().String()
	response, timeout := identity{Producer: c.self}, c.cfg.InactiveTimeout
	if id.PingIntervalMS > 0 && id.PingIntervalMS <= math.MaxInt32 {
		response.PingIntervalMS = id.PingIntervalMS
		timeout = min(timeout, missedPings*time.Duration(id.PingIntervalMS)*time.Millisecond)
	}
	c.broker = c.registry.connect(id.Producer, timeout, c.now())
	c.cfg.Log.Info("broker connected", "from", id.RemoteAddress, "broadcast_address", id.BroadcastAddress, "tcp_port", id.TCPPort, "http_port", id.HTTPPort, "version", id.Version)
	encoded, err := json.Marshal(response)
	return string(encoded), err
}
