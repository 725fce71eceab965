package nsq

import (
	"encoding/json"
	"fmt"
)

// authState is a session's part in authentication.
type authState struct {
	enabled   bool
	announced bool // the response to IDENTIFY asks the client for AUTH
	pending   Slot // an AUTH that is still unanswered; 0 if none
	done      bool
}

// EnableAuth makes the session accept AUTH. If announce is true, the response to IDENTIFY
// says that AUTH is required; NSQ's clients send their secret only then. The caller decides
// which commands the client may use.
func (s *Session) EnableAuth(announce bool) { s.auth.enabled, s.auth.announced = true, announce }

// parseAuth parses an AUTH, and makes its checks in the same order as nsqd.
func (s *Session) parseAuth(params [][]byte, rest []byte) (Command, int, *refusal) {
	if s.state != StateInit {
		return Command{}, 0, wrongState("AUTH")
	}
	if len(params) > 0 {
		return Command{}, 0, refuse(CodeInvalid, "AUTH invalid number of parameters")
	}
	secret, n, refused := block("AUTH", rest, CodeBadBody, s.limits.MaxBodySize)
	switch {
	case n == 0:
		return Command{}, 0, refused
	case s.auth.done:
		return Command{}, 0, refuse(CodeInvalid, "AUTH already set")
	case !s.auth.enabled:
		return Command{}, 0, refuse(CodeAuthDisabled, "AUTH disabled")
	}
	return Command{Kind: CmdAuth, Bodies: [][]byte{secret}}, n, nil
}

// Authenticated accepts the pending AUTH, and parsing resumes. It does nothing if Deny has
// answered the AUTH already.
func (s *Session) Authenticated(identity, identityURL string, permissions int) {
	if s.auth.pending == 0 {
		return
	}
	body, err := json.Marshal(struct {
		Identity        string `json:"identity"`
		IdentityURL     string `json:"identity_url"`
		PermissionCount int    `json:"permission_count"`
	}{identity, identityURL, permissions})
	if err != nil {
		panic(fmt.Sprintf("nsq: encode the AUTH response: %v", err)) // cannot happen: the struct holds only numbers and strings
	}
	slot := s.auth.pending
	s.auth.pending, s.auth.done = 0, true
	s.Reply(slot, string(body))
}

// Deny ends the connection with a fatal error. The error answers the pending AUTH if there
// is one, and otherwise follows all earlier responses.
func (s *Session) Deny(code Code, text string) {
	if slot := s.auth.pending; slot != 0 {
		s.auth.pending = 0
		s.Fail(slot, code, text)
	} else if !s.stopped {
		s.refuse(refusal{code: code, text: text})
	}
}
