package redis

import (
	"cmp"
	"io"
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/gomodule/redigo/redis"
)

// These answers make a mock do something else than reply.
const (
	hangUp     = "hang up"
	staySilent = "stay silent"
)

// mock is a Redis server that looks up its answer by the whole command, or else by the command's
// name. It rejects unknown commands.
type mock struct {
	listener net.Listener
	answers  map[string]string
	silent   chan struct{} // gets an element for each command that is left unanswered

	mu       sync.Mutex
	sockets  []net.Conn
	commands []string
}

// serve starts a mock and returns its address.
func serve(t *testing.T, answers map[string]string) (address string) {
	return startMock(t, answers).address()
}

func startMock(t *testing.T, answers map[string]string) *mock {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	m := &mock{listener: l, answers: answers, silent: make(chan struct{}, 1)}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			socket, err := l.Accept()
			if err != nil {
				return
			}
			m.mu.Lock()
			m.sockets = append(m.sockets, socket)
			m.mu.Unlock()
			go m.answer(socket)
		}
	}()
	return m
}

func (m *mock) address() string { return m.listener.Addr().String() }

func (m *mock) answer(socket net.Conn) {
	defer socket.Close()
	for from := redis.NewConn(socket, 0, 0); ; {
		words, err := redis.Strings(from.Receive()) // a command has the form of a reply
		if err != nil {
			return
		}
		whole := strings.Join(words, " ")
		m.mu.Lock()
		m.commands = append(m.commands, whole)
		m.mu.Unlock()
		switch answer := cmp.Or(m.answers[whole], m.answers[words[0]], "-ERR unknown command\r\n"); answer {
		case hangUp:
			return
		case staySilent:
			m.silent <- struct{}{}
		default:
			_, _ = io.WriteString(socket, answer) // the next read fails too
		}
	}
}

// received returns the commands so far that start with the prefix.
func (m *mock) received(prefix string) (list []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, one := range m.commands {
		if strings.HasPrefix(one, prefix) {
			list = append(list, one)
		}
	}
	return list
}

func (m *mock) closeConnections() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, socket := range m.sockets {
		socket.Close()
	}
}
