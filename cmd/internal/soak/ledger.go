package main

import (
	"errors"
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"
	"sync"
	"time"
)

// ledger follows each message by the number at the start of its body.
type ledger struct {
	fail func(error)

	mu         sync.Mutex
	messages   []*message
	newest     map[string]int // the highest number that the ordered channel has delivered, by key
	deliveries int
}

type message struct {
	sum      uint32
	due      time.Time
	key      string
	channels []string // those that must handle it
	handled  map[string]bool
	id       string // the broker's
	acked    bool
}

func newLedger(fail func(error)) *ledger { return &ledger{fail: fail, newest: map[string]int{}} }

// add records a message that is about to be sent.
func (l *ledger) add(m message, size int) (number int, body []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	word := fmt.Sprint(len(l.messages), " ")
	body = []byte(strings.Repeat(word, 1+size/len(word)))
	m.sum, m.handled = crc32.ChecksumIEEE(body), map[string]bool{}
	l.messages = append(l.messages, &m)
	return len(l.messages) - 1, body
}

func (l *ledger) acked(number int, id string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.messages[number].acked = true
	l.identify(number, id)
}

func (l *ledger) identify(number int, id string) {
	if m := l.messages[number]; m.id == "" {
		m.id = id
	} else if m.id != id {
		l.fail(fmt.Errorf("message %d is stored twice, as %s and %s", number, m.id, id))
	}
}

// handle records a delivery that a consumer is about to finish.
func (l *ledger) handle(channel, id string, body []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	word, _, _ := strings.Cut(string(body), " ")
	number, err := strconv.Atoi(word)
	if err != nil || number < 0 || number >= len(l.messages) || l.messages[number].sum != crc32.ChecksumIEEE(body) {
		l.fail(fmt.Errorf("channel %s got the corrupt message %s: %.40q", channel, id, body))
		return
	}
	m := l.messages[number]
	switch {
	case time.Now().Before(m.due):
		l.fail(fmt.Errorf("channel %s got message %d early by %s", channel, number, time.Until(m.due)))
	case channel != ordered || m.handled[channel]:
	case number < l.newest[m.key]:
		l.fail(fmt.Errorf("message %d came after %d of the same key", number, l.newest[m.key]))
	default:
		l.newest[m.key] = number
	}
	if channel == dead { // a dead letter has an ID of its own
		channel = pushed
	} else {
		l.identify(number, id)
	}
	m.handled[channel] = true
	l.deliveries++
}

// missing returns an error unless all of its channels have handled each acknowledged message.
func (l *ledger) missing() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.deliveries == 0 {
		return errors.New("no message was delivered")
	}
	for number, m := range l.messages {
		for _, channel := range m.channels {
			if m.acked && !m.handled[channel] {
				return fmt.Errorf("message %d (%s) was acknowledged, but channel %s has not handled it", number, m.id, channel)
			}
		}
	}
	return nil
}

func (l *ledger) summary() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return fmt.Sprintf("%d messages were sent, and %d deliveries finished", len(l.messages), l.deliveries)
}
