package checker

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pestle/history"
	"pestle/internal/runnote"
)

// TransactionIsolation is the name (slug) of the property transaction-isolation.
const TransactionIsolation = "transaction-isolation"

const (
	causeReadBeforeCommit = "read-before-commit"
	causeOwnWriteRead     = "precommitted-read"
	causeCircularFlow     = "circular-information-flow"
)

func declareTransactionIsolation() declaration {
	return declaration{
		Entry: Entry{
			Slug: TransactionIsolation, Class: Safety,
			Statement:  "no consumer or transaction reads a message before its producer has asked to commit it, so no transactions read from each other in a cycle",
			Needs:      "a producer must report the commit of a transaction, and some transaction must read a message",
			Exemptions: "none; a message may be read before its commit is acked, and the writes of transactions may interleave",
			Headline:   "Message {id} was read while its transaction was still open",
		},
		causes: []Cause{
			{TransactionIsolation, causeReadBeforeCommit, "6724b42d", nil, "message read before its transaction was committed"},
			{TransactionIsolation, causeOwnWriteRead, "66f0f66b", nil, "transaction read its own uncommitted message"},
			{TransactionIsolation, causeCircularFlow, "e40fe7a1", nil, "transactions read each other's messages (G1c)"},
		},
		counters: []Counter{
			{TransactionIsolation, "writes-checked", "transactional writes checked", "transactional write checked"},
			{TransactionIsolation, "reads-in-transactions", "reads inside transactions", "read inside a transaction"},
		},
	}
}

// transactionIsolation checks that the first read of a message follows the request to commit it.
//
// That rule finds every cycle of write-read dependencies (Adya's G1c): the transaction of a cycle
// that asks to commit first has read from one that had not asked yet. The dependencies are
// therefore searched only after a violation, to name it. A message that is read and then aborted
// violates delivery-guarantee instead.
type transactionIsolation struct {
	run *run
	findings
	current       map[string]*transaction    // Each producer's latest transaction, by its name.
	copies, older map[storedCopy]*copyAccess // The latest copies that transactions touched, in two generations.
	writes, reads int64
}

const (
	rememberedCopies    = 1 << 13 // Size of one generation of transactionIsolation.copies.
	readsPerTransaction = 256     // Most reads of one transaction that the search for a cycle follows.
)

type transaction struct {
	producer string
	number   int
	reads    []storedCopy
}

func (t *transaction) String() string {
	return fmt.Sprintf("transaction %d of %s", t.number, t.producer)
}

// storedCopy is a message at one position.
type storedCopy struct{ id, pos string }

// copyAccess has the transaction that wrote a copy and the first one that read it, if known.
type copyAccess struct {
	writer, reader *transaction
	read           sighting
}

// transactionNote handles a producer's note about a step of its transaction.
func (c *Checker) transactionNote(by *producer, e *history.Event) error {
	if by == nil || e.ID == "" || e.Pos == "" {
		return fmt.Errorf("a note about a transaction must come from a producer, and have an id and a position")
	}
	if e.What == history.NoteCommitting {
		c.isolation.committing(by, c.sightInNote(fromWrite, e), e)
	} else {
		c.sightInNote(fromRead, e)
		c.isolation.read(by, e)
	}
	return nil
}

// lookUp returns the transaction and the copy that a note is about.
func (p *transactionIsolation) lookUp(by *producer, e *history.Event) (*transaction, *copyAccess) {
	if p.current == nil {
		p.current = map[string]*transaction{}
	}
	if t := p.current[by.name]; t == nil || t.number != e.Try {
		p.current[by.name] = &transaction{producer: by.name, number: e.Try}
	}
	if p.copies == nil || len(p.copies) == rememberedCopies {
		p.copies, p.older = map[storedCopy]*copyAccess{}, p.copies
	}
	key := storedCopy{e.ID, e.Pos}
	p.copies[key] = p.accessTo(key)
	return p.current[by.name], p.copies[key]
}

func (p *transactionIsolation) accessTo(key storedCopy) *copyAccess {
	return cmp.Or(p.copies[key], p.older[key], &copyAccess{})
}

func (p *transactionIsolation) read(by *producer, e *history.Event) {
	t, access := p.lookUp(by, e)
	if p.reads++; len(t.reads) < readsPerTransaction {
		t.reads = append(t.reads, storedCopy{e.ID, e.Pos})
	}
	if access.reader == nil {
		access.reader, access.read = t, sighting{at: e.T - runnote.Read[runnote.TransactionStep](e).Ago, consumer: t.String(), broker: e.Target, pos: e.Pos}
	}
}

// committing checks that nobody has read a message whose commit is about to be requested. m is
// nil if the history lacks its send.
func (p *transactionIsolation) committing(by *producer, m *message, e *history.Event) {
	if m == nil {
		return
	}
	t, access := p.lookUp(by, e)
	asked := e.T - runnote.Read[runnote.TransactionStep](e).Ago
	p.writes++
	access.writer, m.written = t, &sighting{at: asked, broker: e.Target, pos: e.Pos}
	read, code, anomaly, cycle := access.read, causeReadBeforeCommit, "dirty read", ""
	switch early := access.reader != nil && read.at < asked; {
	case early && access.reader == t:
		code, anomaly = causeOwnWriteRead, "precommitted read"
	case early:
		if steps := p.dependency(t, access.reader, new([]*transaction)); steps != nil {
			code, anomaly, cycle = causeCircularFlow, "circular information flow (G1c)", "; in turn, "+strings.Join(steps, ", and ")
		}
	case m.firstRead.pos == e.Pos && m.firstRead.at < asked:
		read = m.firstRead
	default:
		return
	}
	v := newViolation(e, code, "%s: %s served %s from offset %.80s to %s at %s, but %s asked to commit it only at %s%s%s",
		anomaly, cmp.Or(read.broker, "the target"), e.ID, e.Pos, read.consumer, p.run.at(read.at), t, p.run.at(asked), cycle, p.run.faultNear(m.firstAttempt(), read.at))
	v.Pos = e.Pos
	p.add(v)
}

// dependency describes a chain of reads by which the transaction t depends on another one. It
// returns nil if it finds none among a bounded number of transactions.
func (p *transactionIsolation) dependency(t, on *transaction, visited *[]*transaction) []string {
	const mostVisited = 64
	*visited = append(*visited, t)
	for _, key := range t.reads {
		writer := p.accessTo(key).writer
		var rest []string
		if writer != nil && writer != on && !slices.Contains(*visited, writer) && len(*visited) < mostVisited {
			rest = p.dependency(writer, on, visited)
		}
		if writer == on || rest != nil {
			return append([]string{fmt.Sprintf("%s read %s at offset %.80s from %s", t, key.id, key.pos, writer)}, rest...)
		}
	}
	return nil
}

func (p *transactionIsolation) result() rawResult {
	j := rawResult{findings: p.clone(), checked: p.writes, exposure: counts{"writes-checked": p.writes, "reads-in-transactions": p.reads}}
	switch {
	case p.writes == 0:
		p.run.markUncheckable(&j, "no producer reported the commit of a transaction")
	case p.reads == 0:
		j.missing = append(j.missing, "cycles could not be checked, because no transaction read a message")
	}
	return j
}
