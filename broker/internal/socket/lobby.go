package socket

import (
	"net"
	"slices"
	"sync"
	"time"
)

// lobbyGrace is the least time that a connection may stay in a full Lobby. It lets a client
// that is part of a burst send its first bytes and read a short response.
const lobbyGrace = 20 * time.Millisecond

// Lobby bounds the number of connections that should be short-lived, such as those in a
// handshake. When it is full, the oldest connection is closed, so idle connections cannot
// keep new ones out.
type Lobby struct {
	Size int // most connections; must be positive

	mu     sync.Mutex
	guests []guest // oldest first
}

type guest struct {
	sock  net.Conn
	since time.Time
	busy  bool
}

// Enter adds sock. If the lobby is full, Enter may block briefly, and closes the oldest
// connection, preferring one that is not busy.
func (l *Lobby) Enter(sock net.Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(l.guests) >= l.Size {
		i := max(0, slices.IndexFunc(l.guests, func(g guest) bool { return !g.busy }))
		if left := lobbyGrace - time.Since(l.guests[i].since); left > 0 {
			l.mu.Unlock()
			time.Sleep(left)
			l.mu.Lock()
			continue
		}
		l.guests[i].sock.Close()
		l.guests = slices.Delete(l.guests, i, i+1)
	}
	l.guests = append(l.guests, guest{sock: sock, since: time.Now()})
}

// Busy marks sock as being served, so that idle connections are closed before it.
func (l *Lobby) Busy(sock net.Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range l.guests {
		if l.guests[i].sock == sock {
			l.guests[i].busy = true
		}
	}
}

// Leave removes sock without closing it. It does nothing if sock is not in the lobby.
func (l *Lobby) Leave(sock net.Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.guests = slices.DeleteFunc(l.guests, func(g guest) bool { return g.sock == sock })
}
