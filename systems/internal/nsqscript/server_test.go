package nsqscript

import (
	"bufio"
	"strings"
	"testing"
)

func TestCommandReadsBodies(t *testing.T) {
	for _, line := range []string{"IDENTIFY", "PUB orders", "DPUB orders 5", "MPUB orders"} {
		c := &Conn{reader: bufio.NewReader(strings.NewReader("NOP\n" + line + "\n\x00\x00\x00\x03a\nbCLS\n"))}
		if command, body := c.Command(); command != line || string(body) != "a\nb" {
			t.Errorf("%s: read %q with the body %q", line, command, body)
		}
		if command, body := c.Command(); command != "CLS" || body != nil {
			t.Errorf("after %s: read %q with the body %q, want CLS", line, command, body)
		}
	}
}
