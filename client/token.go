package client

import (
	"errors"
	"strings"
)

// token is one value of the client's access token.
type token struct {
	secret   string
	replaced chan struct{} // closed when the client has another one
}

var errNewToken = errors.New("the token has changed")

// newToken ignores the line break with which a secret from a file ends.
func newToken(secret string) *token {
	return &token{strings.TrimRight(secret, "\r\n"), make(chan struct{})}
}

// SetToken replaces Config.Token. Later publishes use the new token. A subscription keeps its
// connection while the broker accepts the old token, and then reconnects with the new one.
func (c *Client) SetToken(secret string) {
	c.publisher.change(func() {
		if next := newToken(secret); next.secret != c.token.Load().secret {
			close(c.token.Swap(next).replaced)
			for _, r := range c.publisher.routes {
				r.denied = false
				r.leave(errNewToken)
			}
		}
	})
}
