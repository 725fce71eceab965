package checker

import (
	"strings"

	"pestle/history"
)

// NoDataCorruption is the name (slug) of the property no-data-corruption.
const NoDataCorruption = "no-data-corruption"

const (
	causeBodyDamaged      = "body-damaged"
	causeChecksumMismatch = "checksum-mismatch"
)

func declareNoDataCorruption() declaration {
	return declaration{
		Entry: Entry{
			Slug: NoDataCorruption, Class: Safety,
			Statement:  "a message is delivered with exactly the content that was sent",
			Needs:      "the run must deliver a message with a checksum; if payload sizes vary, it must deliver one near the smallest size and one near the largest",
			Exemptions: "none",
			Headline:   "Message {id} was delivered with different content than was sent",
		},
		causes: []Cause{
			{NoDataCorruption, causeBodyDamaged, "40139a84", nil, "message body does not match its own checksum"},
			{NoDataCorruption, causeChecksumMismatch, "8a989978", nil, "checksum or size differs from what was sent"},
		},
		counters: []Counter{
			{NoDataCorruption, "messages-checked", "messages checked", "message checked"},
			{NoDataCorruption, "messages-without-checksum", "messages without a checksum", "message without a checksum"},
			{NoDataCorruption, "smallest-messages", "near the minimum size", "near the minimum size"},
			{NoDataCorruption, "largest-messages", "near the maximum size", "near the maximum size"},
		},
	}
}

// noDataCorruption checks that a message is delivered exactly as it was published.
//
// The attempt event has the size and checksum of the sent payload, and the consume event
// has those of the received payload. A body that is not a valid envelope, or fails its own
// checksum, is recorded as a malformed note. It violates this property if its ID was
// attempted, and no-phantom-messages otherwise.
//
// An event recovered from a killed client's state file has no checksum and is counted as
// uncheckable.
type noDataCorruption struct {
	run *run
	findings
	checked, uncheckable int64
	small, large         int64 // Number of checked messages near the minimum and maximum payload size.
}

// sameContent reports whether an event has the checksum and size that m was sent with. The
// case of hexadecimal digits does not matter. A size of 0 means "not recorded" and matches
// any size.
func (m *message) sameContent(e *history.Event) bool {
	sameSum := m.sum == e.Sum || strings.EqualFold(m.sum, e.Sum)
	return sameSum && (m.size == e.Size || m.size == 0 || e.Size == 0)
}

// sumPrint returns a 32-bit hash of a checksum, for the compact summary of a finished
// message.
func sumPrint(sum string) uint32 { return uint32(fingerprint(strings.ToLower(sum))) }

func (p *noDataCorruption) consumed(m *message, e *history.Event) {
	sent := m.sum
	same := m.sameContent(e)
	if m.reopened {
		sent, same = "(not kept)", m.sumPrint == sumPrint(e.Sum)
	}
	if sent == "" || e.Sum == "" {
		p.uncheckable++
		return
	}
	p.checked++
	// Count the messages in the lowest and highest eighth of the size range, where
	// truncation and off-by-one bugs show up. An eighth is wide enough for random sizes to
	// fall in it often.
	band := (p.run.cfg.MaxSize - p.run.cfg.MinSize) / 8
	if e.Size <= p.run.cfg.MinSize+band {
		p.small++
	}
	if p.run.cfg.MaxSize > 0 && e.Size >= p.run.cfg.MaxSize-band {
		p.large++
	}
	if same {
		return
	}
	p.add(newViolation(e, causeChecksumMismatch,
		"%s was consumed from %s/%s at %s with %d bytes and checksum %.16q, but sent at %s with %d bytes and checksum %.16q",
		e.ID, e.Topic, e.Channel, p.run.at(e.T), e.Size, e.Sum, p.run.at(m.firstAttempt()), m.size, sent))
}

func (p *noDataCorruption) malformed(m *message, e *history.Event) {
	p.checked++
	p.add(newViolation(e, causeBodyDamaged,
		"%s was consumed from %s/%s at %s with a damaged body (%s); it was sent at %s",
		e.ID, e.Topic, e.Channel, p.run.at(e.T), e.Text, p.run.at(m.firstAttempt())))
}

func (p *noDataCorruption) result() rawResult {
	j := rawResult{findings: p.clone(), checked: p.checked, exposure: counts{
		"messages-checked":          p.checked,
		"messages-without-checksum": p.uncheckable,
		"smallest-messages":         p.small,
		"largest-messages":          p.large,
	}}
	switch {
	case p.checked == 0:
		j.missing = append(j.missing, "no message was consumed with a checksum")
	case p.run.cfg.MaxSize > 0 && p.small == 0:
		j.missing = append(j.missing, "small payloads were not checked: no message near the smallest size was consumed")
	case p.run.cfg.MaxSize > 0 && p.large == 0:
		j.missing = append(j.missing, "large payloads were not checked: no message near the largest size was consumed")
	}
	return j
}
