package client

import (
	"fmt"

	"pestle/broker/internal/consensus"
	"pestle/broker/internal/proposal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// responder receives the result of a request: an error code and message, or empty strings
// for success.
type responder func(code, text string, fx *step.Effects)

// replyTo returns a responder that sends the result to an HTTP client.
func replyTo(r *step.Request) responder {
	return func(code, text string, fx *step.Effects) { fx.Reply(r.ID, code, text) }
}

// fanOut is a request that consists of one operation for each of several partitions.
type fanOut struct {
	parts, left int
	failed      int
	code, text  string // the first error, or the first whose outcome is unknown
	done        responder
	applied     func(group uint32, done state.Applied) // receives the result of each seek entry; may be nil
}

// partDone records the result of one operation, and responds after the last.
func (f *fanOut) partDone(code, text string, fx *step.Effects) {
	if code != "" {
		if f.failed++; f.code == "" || code == consensus.CodeQuorumLost && f.code != code {
			f.code, f.text = code, text
		}
	}
	if f.left--; f.left > 0 {
		return
	}
	if f.failed > 0 && f.failed < f.parts { // the other codes promise that nothing was written
		f.code = consensus.CodeQuorumLost
		f.text = fmt.Sprintf("the request is confirmed on only %d of %d partitions, so repeat it; the first error was: %s", f.parts-f.failed, f.parts, f.text)
	}
	f.done(f.code, f.text, fx)
}

// proposeAll proposes entries, usually one for each partition of a topic, and calls done
// once all of them have been applied, have been refused or have timed out. The entries are
// not atomic: after an error, some of them may have been applied. The result is nil if there
// are no entries.
func (c *operations) proposeAll(now step.Time, entries []proposal.Proposal, done responder, fx *step.Effects) *fanOut {
	if len(entries) == 0 {
		done("", "", fx)
		return nil
	}
	c.Work.Add(len(entries))
	whole := &fanOut{parts: len(entries), left: len(entries), done: done}
	for _, p := range entries {
		c.startWithProposal(now, &operation{kind: opManage, http: true, whole: whole}, p, fx)
	}
	return whole
}
