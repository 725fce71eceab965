package checker

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"pestle/history"
	"pestle/internal/runnote"
)

// LastValue is the name (slug) of the property last-value.
const LastValue = "last-value"

const (
	causeValueLost        = "value-lost"
	causeValueStale       = "value-stale"
	causeDeletedKeyBack   = "deleted-key-present"
	causeValueNotWritten  = "value-not-written"
	causeValuesDiffer     = "values-differ"
	causeConditionIgnored = "condition-ignored"
	causeValueMisplaced   = "value-misplaced"
	causeStoreStuck       = "store-stuck"
)

func declareLastValue() declaration {
	return declaration{
		Entry: Entry{
			Slug: LastValue, Class: Safety,
			Statement:  "at the end of the run, every replica holds the last acked value of each key, and no key whose last acked write deleted it; each write has a position of its own, above those that were acked before it began",
			Needs:      "the plan must have workload.values, a key must be overwritten or deleted, a fault must take effect, and every replica must be read",
			Exemptions: "a write with an unknown outcome may take effect at any later time at which its condition holds, but then on all replicas; damage to a broker's files excuses only that broker's replica",
			Headline:   "A replica's keys do not match the writes that were acknowledged",
		},
		causes: []Cause{
			{LastValue, causeValueLost, "54f96539", nil, "a replica lacks a key whose last write was acked"},
			{LastValue, causeValueStale, "5571f65a", nil, "a replica has an overwritten value of a key"},
			{LastValue, causeDeletedKeyBack, "7c896ffe", nil, "a replica has a key whose deletion was acked"},
			{LastValue, causeValueNotWritten, "beddd357", nil, "a replica has a value that was refused or never written"},
			{LastValue, causeValuesDiffer, "337885a6", nil, "two replicas have different last values of a key"},
			{LastValue, causeConditionIgnored, "a7feb6fe", nil, "a write with an outdated condition was acked"},
			{LastValue, causeValueMisplaced, "38b64581", nil, "the position of a write was reused, went back or changed"},
			{LastValue, causeStoreStuck, "3514cdae", nil, "a store or replica took no more writes after the faults"},
		},
		counters: []Counter{
			{LastValue, "keys-written", "keys written", "key written"},
			{LastValue, "replicas-read", "replicas read", "replica read"},
			{LastValue, "values-replaced", "values overwritten or deleted", "value overwritten or deleted"},
		},
	}
}

// lastValue checks keys that are overwritten and deleted. The writes of one key follow each
// other, so a replica that has applied the whole log must hold one of these:
//
//   - The result of the key's last acked write, or nothing if there was none.
//   - The result of a later write with an unknown outcome.
//   - The result of an earlier write with an unknown outcome, if that was delayed and has a later
//     position. A compacted deletion has no position, so any such deletion explains a missing key.
//
// A write whose condition names a position before the last acked write explains nothing.
//
// The replicas must also agree, except on a write that arrived while they were being read. Every
// write is kept until the end of the run.
type lastValue struct {
	run *run
	findings
	byName map[string]*valueKey
	keys   []*valueKey                       // In the order of their first mention.
	found  map[string]map[string]valueRecord // By broker and key, for the replicas that are being read.

	holders map[int64]keyValue // The write that was seen at each position.
	end     int64              // The position after the highest acked one.

	replicas, replaced, checked int64
}

// valueKey is the history of one key.
type valueKey struct {
	name     string
	writes   []valueWrite
	acked    int         // Number of the last acked write, from 1; 0 if there is none.
	agreed   valueRecord // The record on the first intact replica.
	agreedBy replicaRead // That replica; the zero value before one was read.
}

// valueRecord is a value at a position of the log. The value of a deletion is "".
type valueRecord struct {
	value    string
	position int64 // noPosition if there is no record.
}

const noPosition = -1

type valueWrite struct {
	valueRecord
	condition int64 // noPosition if the write is unconditional.
	lowest    int64 // The lowest position that the write can get.
	ackedAt   int64
	refused   bool
}

// replicaRead is a replica that has applied the log at least up to a final marker.
type replicaRead struct {
	broker string
	marker int64
}

func (r valueRecord) String() string {
	switch {
	case r.position == noPosition:
		return "nothing"
	case r.value == "":
		return fmt.Sprint("a deletion at position ", r.position)
	}
	return fmt.Sprintf("%.80q at position %d", r.value, r.position)
}

func (p *lastValue) key(name string) *valueKey {
	if p.byName == nil {
		p.byName, p.found = map[string]*valueKey{}, map[string]map[string]valueRecord{}
		p.holders = map[int64]keyValue{}
	}
	if p.byName[name] == nil {
		p.byName[name] = &valueKey{name: name}
		p.keys = append(p.keys, p.byName[name])
	}
	return p.byName[name]
}

// valueNote handles the notes about keys that are overwritten and deleted.
func (c *Checker) valueNote(e *history.Event) error {
	switch e.What {
	case history.NoteKeyPut, history.NoteKeyDelete, history.NoteKeyAcked, history.NoteKeyRefused,
		history.NoteKeyFound, history.NoteKeysRead, history.NoteKeysStuck, history.NoteKeysUnreadable:
		return c.values.note(e)
	}
	return nil
}

// note handles a note about keys.
func (p *lastValue) note(e *history.Event) (err error) {
	position := int64(noPosition)
	if e.Pos != "" || e.What == history.NoteKeyAcked || e.What == history.NoteKeyFound || e.What == history.NoteKeysRead {
		if position, err = strconv.ParseInt(e.Pos, 10, 64); err != nil || position < 0 {
			return fmt.Errorf("position %.80q must be a whole number", e.Pos)
		}
	}
	switch e.What {
	case history.NoteKeyPut, history.NoteKeyDelete:
		k := p.key(e.ID)
		if e.Try != len(k.writes)+1 || (e.Text == "") != (e.What == history.NoteKeyDelete) {
			return fmt.Errorf("the key's next write must have try %d, and a text unless it is a deletion", len(k.writes)+1)
		}
		k.writes = append(k.writes, valueWrite{valueRecord: valueRecord{value: e.Text}, condition: position, lowest: p.end})
	case history.NoteKeyAcked, history.NoteKeyRefused:
		return p.recordOutcome(p.key(e.ID), position, e)
	case history.NoteKeyFound:
		if p.key(e.ID); p.found[e.Target] == nil {
			p.found[e.Target] = map[string]valueRecord{}
		}
		p.found[e.Target][e.ID] = valueRecord{e.Text, position}
	case history.NoteKeysRead:
		p.checkReplica(replicaRead{e.Target, position})
	default:
		p.recordUnread(e)
	}
	return nil
}

func (p *lastValue) recordOutcome(k *valueKey, position int64, e *history.Event) error {
	if e.Try != len(k.writes) || e.Try == k.acked {
		return fmt.Errorf("write %d of the key is not waiting for an outcome", e.Try)
	}
	w := &k.writes[e.Try-1]
	if w.refused = e.What == history.NoteKeyRefused; w.refused {
		return nil
	}
	if k.acked > 0 {
		p.replaced++
		if last := k.writes[k.acked-1]; w.condition != noPosition && w.condition < last.position {
			p.add(Violation{T: e.T, Code: causeConditionIgnored, Detail: fmt.Sprintf(
				"a write of %s was acked at %s on the condition that the key was last written at position %d, but %s had been acked at %s",
				k.name, p.run.at(e.T), w.condition, last.valueRecord, p.run.at(last.ackedAt))})
		}
	}
	w.position, w.ackedAt, k.acked = position, e.T, e.Try
	if why := p.misplaced(k, w.valueRecord, k.writes[e.Try-1:]); why != "" {
		damage := p.run.onMajority(p.run.origin, dataDamaged) | p.run.onBrokers.any.since(p.run.origin, dataDamaged).when(p.run.clusterSize() == 1)
		p.addUnless(damage, Violation{T: e.T, Code: causeValueMisplaced, Detail: fmt.Sprintf("for %.80s, %s was acked at %s, but %s", k.name, w.valueRecord, p.run.at(e.T), why)})
	}
	p.holders[position], p.end = keyValue{k.name, w.value}, max(p.end, position+1)
	return nil
}

// keyValue is the content of a write.
type keyValue struct{ key, value string }

// misplaced checks the position of a record, from an ack or a replica, that one of the given writes
// has made. It returns a clause that says why the position is wrong, or "".
func (p *lastValue) misplaced(k *valueKey, r valueRecord, writes []valueWrite) (why string) {
	if r.position == noPosition {
		return ""
	}
	if other, taken := p.holders[r.position]; taken && other != (keyValue{k.name, r.value}) {
		return fmt.Sprintf("that position had held another write, of %.80s", other.key)
	}
	for _, w := range writes {
		switch {
		case w.value != r.value || w.refused:
		case w.ackedAt != 0 && w.position != r.position:
			why = fmt.Sprint("that write was acked at position ", w.position)
		case r.position < w.lowest:
			why = fmt.Sprintf("position %d had been acked before that write began", w.lowest-1)
		default:
			return ""
		}
	}
	return why
}

// damageTo returns the damage that excuses a broker's replica.
func (p *lastValue) damageTo(broker string) excuseCause {
	return p.run.onBrokers.since(p.run.brokers.of(broker), p.run.origin, dataDamaged).when(broker != "")
}

// recordUnread handles a store or replica that is stuck or could not be read.
func (p *lastValue) recordUnread(e *history.Event) {
	what := "the store"
	if e.Target != "" {
		what = "the replica on " + e.Target
	}
	switch {
	case p.excuse(p.damageTo(e.Target)):
	case e.What == history.NoteKeysUnreadable:
		p.doubt = cmp.Or(p.doubt, what+" could not be read: "+e.Text)
	default:
		waited := runnote.Read[runnote.KeysStuck](e).Waited
		v := Violation{T: e.T, Code: causeStoreStuck, Detail: fmt.Sprintf("after the faults, %s did not take a write in the %s before %s: %s", what, duration(waited), p.run.at(e.T), e.Text)}
		p.run.unmet(&p.findings, p.run.timeout(e.T-min(waited, e.T), &p.run.onBrokers.any), always(v), p.run.excuseWithDoubt)
	}
}

// checkReplica checks every key of a replica that has been read to its end.
func (p *lastValue) checkReplica(r replicaRead) {
	p.replicas++
	damage := p.damageTo(r.broker)
	for _, k := range p.keys {
		got, has := p.found[r.broker][k.name]
		if !has {
			got.position = noPosition
		}
		code, why := k.judge(got), p.misplaced(k, got, k.writes)
		switch {
		case code != "":
			why = p.describeLastWrite(k, code, r.broker)
		case why != "":
			code = causeValueMisplaced
		case damage != 0:
		case k.agreedBy.broker == "":
			k.agreed, k.agreedBy, p.holders[got.position] = got, r, keyValue{k.name, got.value}
		case got != k.agreed && got.value+k.agreed.value != "" && max(got.position, k.agreed.position) < min(r.marker, k.agreedBy.marker):
			code, why = causeValuesDiffer, fmt.Sprintf("%s held %s", k.agreedBy.broker, k.agreed)
		}
		if p.checked++; code != "" {
			p.addUnless(damage, Violation{T: p.run.now, Code: code, Detail: fmt.Sprintf("for %.80s, the replica on %s held %s at %s, but %s", k.name, r.broker, got, p.run.at(p.run.now), why)})
		}
	}
	delete(p.found, r.broker)
}

// judge returns the cause of a violation if the key must not end with this record, or "".
func (k *valueKey) judge(got valueRecord) string {
	var last valueRecord
	if k.acked > 0 {
		last = k.writes[k.acked-1].valueRecord
	}
	written, outdated := false, false
	for i, w := range k.writes {
		if w.value != got.value || w.refused {
			continue
		}
		if w.ackedAt == 0 && (i >= k.acked || got.position == noPosition || got.position > last.position) {
			if outdated = w.condition != noPosition && w.condition < last.position; !outdated {
				return ""
			}
		}
		written = true
	}
	switch {
	case got.value == last.value:
		return ""
	case got.value == "":
		return causeValueLost
	case outdated:
		return causeConditionIgnored
	case !written:
		return causeValueNotWritten
	case last.value == "":
		return causeDeletedKeyBack
	}
	return causeValueStale
}

// describeLastWrite returns a clause about the write that a replica should reflect, and about the
// first fault that can have kept it from that broker.
func (p *lastValue) describeLastWrite(k *valueKey, code, broker string) string {
	if code == causeValueNotWritten {
		return "that value was refused or never written"
	}
	last := k.writes[k.acked-1]
	text := fmt.Sprintf("%s was acked last, at %s", last.valueRecord, p.run.at(last.ackedAt))
	if code == causeConditionIgnored {
		return "the condition of that write was outdated: " + text
	}
	if i := slices.IndexFunc(p.run.faults.recent, func(f *fault) bool { return (f.target == broker || f.peer == broker) && f.ended >= last.ackedAt }); i >= 0 {
		f := p.run.faults.recent[i]
		text += fmt.Sprintf("; a %s fault affected %s from %s to %s", f.kind, broker, p.run.at(f.began), p.run.at(f.ended))
	}
	return text
}

func (p *lastValue) result() rawResult {
	j := rawResult{findings: p.run.conclude(&p.findings), exposure: counts{"keys-written": int64(len(p.keys)), "replicas-read": p.replicas, "values-replaced": p.replaced}}
	j.checked = max(0, p.checked-j.findings.excused.total())
	switch {
	case len(p.keys) == 0:
		p.run.markUncheckable(&j, "the plan has no workload.values")
	case p.replaced == 0:
		j.missing = []string{"no key was overwritten or deleted"}
	case p.replicas == 0:
		j.missing = []string{"no replica was read"}
	case p.run.faults.effective == 0:
		j.missing = []string{"no fault took effect"}
	}
	return j
}
