package nsq

import "bytes"

// The time for which a PULL waits for messages, in milliseconds.
const (
	DefaultPullWaitMS = 5000
	MaxPullWaitMS     = 20_000
)

// pullEnd starts the response that ends a pull. The number of messages follows.
const pullEnd = "PULL_END "

// creditMode says how a consumer asks for messages. It cannot change between RDY and PULL.
type creditMode uint8

const (
	undecided creditMode = iota
	byRdy
	betweenPulls
	pulling
)

func mixedCredit() *refusal {
	return refuse(CodeInvalid, "cannot use both PULL and RDY on one connection")
}

func (s *Session) parsePull(params [][]byte) (Command, *refusal) {
	switch {
	case s.state == StateInit:
		return Command{}, wrongState("PULL")
	case len(params) < 1:
		return Command{}, tooFewParams("PULL")
	case s.credit == byRdy:
		return Command{}, mixedCredit()
	case s.identity.SampleRate != 0:
		return Command{}, refuse(CodeInvalid, "cannot PULL with a sample rate")
	}
	c := Command{Kind: CmdPull, DelayMS: DefaultPullWaitMS}
	var refused *refusal
	if c.Count, refused = numberUpTo("PULL count", params[0], s.limits.MaxReady); refused == nil && len(params) > 1 {
		c.DelayMS, refused = numberUpTo("PULL wait", params[1], MaxPullWaitMS)
	}
	if refused == nil && c.Count > 0 && s.credit == pulling {
		refused = refuse(CodeInvalid, "cannot PULL before the previous PULL has ended")
	}
	return c, refused
}

// numberUpTo parses the named parameter, which must be from 0 to most.
func numberUpTo(name string, word []byte, most int64) (int64, *refusal) {
	n, ok := number(word)
	if !ok || n > most {
		return 0, refuse(CodeInvalid, "%s %.64q is not a number from 0 to %d", name, word, most)
	}
	return n, nil
}

// noteCredit records how the consumer asks for messages, given its RDY or PULL.
func (s *Session) noteCredit(c *Command) {
	s.withdrawn = c.Count == 0
	switch {
	case c.Count == 0:
	case c.Kind == CmdRdy:
		s.credit = byRdy
	default:
		s.credit = pulling
	}
}

// Withdrawn reports whether the consumer has said that it wants no messages: it has sent CLS, or its
// latest RDY or PULL had the count 0.
func (s *Session) Withdrawn() bool { return s.withdrawn || s.state == StateClosing }

// EndPull ends the client's PULL, for which the given number of messages were sent.
func (s *Session) EndPull(messages int64) { s.endPull(FrameResponse, pullEnd+decimal(messages)) }

// RefusePull ends the client's PULL with an error.
func (s *Session) RefusePull(cause Code, text string) {
	s.endPull(FrameError, string(CodePullFailed+" "+cause)+" "+text)
}

func (s *Session) endPull(t FrameType, body string) {
	if s.credit = betweenPulls; !s.ended {
		out := s.subscriptionOutput()
		*out = AppendFrame(*out, t, []byte(body))
	}
}

// ParsePullEnd reports whether the body of a response ends a pull, and returns the number of
// messages that were sent for it.
func ParsePullEnd(body []byte) (messages int64, ok bool) {
	if count, found := bytes.CutPrefix(body, []byte(pullEnd)); found {
		return number(count)
	}
	return 0, false
}
