package core

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/internal/testsize"
)

// salvage runs Salvage on the test node's disk. It returns the intact bodies of each topic,
// with those of no known topic under unknownTopic, and whether the user is warned of a
// loss.
func (r *rig) salvage() (left map[string][]string, found Salvaged, warned bool) {
	var s Salvage
	var salts []uint64
	for _, seq := range slices.Sorted(maps.Keys(r.disk)) {
		if salt, ok := journal.Salt(seq, r.disk[seq].cached); ok {
			salts = append(salts, salt)
		}
	}
	for _, seq := range slices.Sorted(maps.Keys(r.disk)) {
		if err := s.Feed(seq, salts, r.disk[seq].cached); err != nil {
			r.t.Fatal(err)
		}
	}
	found = s.Finish()
	left, warned = map[string][]string{}, isIncomplete(found)
	for _, t := range append(found.Topics, SalvagedTopic{Name: unknownTopic, Messages: found.Unknown}) {
		for _, m := range t.Messages {
			if body := r.disk[m.Where.File].cached[m.Where.Offset : m.Where.Offset+m.Size]; journal.Sum(body) == m.Sum {
				left[t.Name] = append(left[t.Name], string(body))
			} else {
				warned = true
			}
		}
	}
	return left, found, warned
}

func isIncomplete(found Salvaged) bool {
	return found.Uncertain || len(found.Unknown) > 0 || slices.ContainsFunc(found.Topics, func(t SalvagedTopic) bool { return t.Missing > 0 })
}

// salvageCase returns a stopped node whose journal has several files, topics and batch sizes,
// and the unfinished messages of each topic.
func salvageCase(t *testing.T, level uint8) (*rig, map[string][]string) {
	r := newRig(t, step.Config{FileSize: 16 << 10, DataGroups: 2, InitialLevel: level})
	want := map[string][]string{}
	for round := range 12 {
		topic := fmt.Sprint("t", round/3)
		r.consumer(topic, "ch", 0).hangUp()
		q := step.Request{Kind: step.ReqPublish, Topic: topic}
		for i := range 1 + round%3*20 {
			body := fmt.Sprintf("<%d %d %s>", round, i, strings.Repeat("x", 90))
			q.Bodies, want[topic] = append(q.Bodies, []byte(body)), append(want[topic], body)
		}
		r.request(q)
		r.dial().publish("done", "a")
		cl := r.consumer("done", "ch", 1)
		wantBodies(t, finishAll(cl), "a")
		cl.hangUp()
		r.pass(2 * second)
	}
	r.kill()
	return r, want
}

// Wherever a journal is damaged, every intact message is salvaged in order, and no loss goes
// unreported.
func TestSalvage(t *testing.T) {
	for name, test := range map[string]struct {
		stride  int
		damage  func(data []byte)
		unknown bool // The damage can make the topic of a message unknown.
	}{
		"one bit":       {113, func(data []byte) { data[0] ^= 4 }, false},
		"one byte":      {61, func(data []byte) { data[0] ^= 0xff }, true},
		"zeros":         {512, func(data []byte) { clear(data[:min(512, len(data))]) }, true},
		"noise":         {512, func(data []byte) { copy(data, bytes.Repeat([]byte{0xa5, 3, 0}, 1365)) }, true},
		"up to the end": {2048, func(data []byte) { clear(data) }, true},
	} {
		t.Run(name, func(t *testing.T) {
			r, want := salvageCase(t, uint8(1+test.stride%2))
			if left, found, warned := r.salvage(); !maps.EqualFunc(left, want, slices.Equal) || warned || len(found.Damages) > 0 {
				t.Fatalf("an intact journal yields %+v", found)
			}
			files := slices.Sorted(maps.Keys(r.disk))
			for _, seq := range files {
				f := r.disk[seq]
				original := f.cached
				if name == "up to the end" && seq >= files[len(files)-2] {
					continue // Skip: with the end of the journal gone, nothing reveals how long it was.
				}
				for at := 0; at < len(bytes.TrimRight(original, "\x00")); at += test.stride * testsize.Pick(5, 1) {
					f.cached = bytes.Clone(original)
					test.damage(f.cached[at:])
					checkSalvage(t, r, want, test.unknown, fmt.Sprintf("with damage at offset %d of file %d", at, seq))
				}
				f.cached = original
			}
		})
	}
}

func checkSalvage(t *testing.T, r *rig, want map[string][]string, unknown bool, where string) {
	t.Helper()
	left, found, warned := r.salvage()
	for topic, bodies := range want {
		var kept []string
		for _, body := range bodies {
			if slices.Contains(left[topic], body) {
				kept = append(kept, body)
				continue
			}
			if !warned || len(found.Damages) == 0 {
				t.Fatalf("%s, topic %s silently lacks %.8s", where, topic, body)
			}
			if r.holds(body) && !(unknown && slices.Contains(left[unknownTopic], body)) {
				t.Fatalf("%s, the intact message %.8s is lost: %q", where, body, found.Damages)
			}
		}
		if !slices.Equal(kept, left[topic]) {
			t.Fatalf("%s, topic %s has %.8q, want %.8q", where, topic, left[topic], kept)
		}
	}
	for _, topic := range found.Topics {
		if !unknown && !slices.Equal(topic.Channels, []string{"ch"}) {
			t.Fatalf("%s, topic %s has the channels %q", where, topic.Name, topic.Channels)
		}
	}
}

// holds reports whether the journal has a message with its size and checksum.
func (r *rig) holds(body string) bool {
	stored := state.AppendMessage(nil, []byte(body))
	return slices.ContainsFunc(slices.Collect(maps.Values(r.disk)), func(f *diskFile) bool { return bytes.Contains(f.cached, stored) })
}

// Salvage loses only the message whose body is damaged, and finished messages stay
// finished.
func TestSalvageOfOneDamagedBody(t *testing.T) {
	r := newRig(t, step.Config{})
	r.request(step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: bytes.Fields([]byte("first second-message-of-the-batch third-message-of-the-batch rotten last"))})
	cl := r.consumer("t", "ch", 1)
	cl.Finish(cl.deliveries()[0].ID)
	r.dial().publish("later", "a")
	r.pass(second)
	r.kill()
	file := r.disk[1].cached
	file[bytes.Index(file, []byte("rotten"))] ^= 1
	left, found, warned := r.salvage()
	wantBodies(t, left["t"], "second-message-of-the-batch", "third-message-of-the-batch", "last")
	wantBodies(t, left["later"], "a")
	if !warned || found.Uncertain {
		t.Errorf("the loss is not reported exactly: %+v", found)
	}
}

// Salvage ignores a deposed leader's uncommitted entries if a later leader replaced them.
func TestSalvageOfAReplacedLog(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	old := c.leader(1)
	c.cut = func(from, to uint64) bool { return from == old || to == old }
	c.publish(old, "", "never committed", "neither")
	c.pass(10 * second)
	c.publish(c.other(old), "OK", "b", "c")
	c.cut = nil
	c.pass(second)
	left, _, warned := c.nodes[old].salvage()
	if wantBodies(t, left["t"], "a", "b", "c"); warned {
		t.Error("an intact journal is reported as incomplete")
	}
}

// Salvage also finds the messages that a node received in a snapshot, without their publish
// entries.
func TestSalvageAfterASnapshot(t *testing.T) {
	c := newCluster(t, 3, step.Config{LogBytes: 1 << 10})
	want := c.fill(1, "t", 10, 0)
	c.kill(3)
	want = append(want, c.fill(1, "t", 200, 1000)...)
	c.start(3)
	c.pass(5 * second)
	left, _, warned := c.nodes[3].salvage()
	if wantBodies(t, left["t"], want...); warned {
		t.Error("an intact journal is reported as incomplete")
	}
}

func TestSalvageCountsTheMessagesOfAMissingFile(t *testing.T) {
	r, want := salvageCase(t, 2)
	delete(r.disk, 1)
	left, found, _ := r.salvage()
	for _, topic := range found.Topics {
		if lacks := len(want[topic.Name]) - len(left[topic.Name]); int(topic.Missing) != lacks || topic.Name == "t0" && lacks == 0 {
			t.Errorf("topic %s lacks %d messages, and %d are reported", topic.Name, lacks, topic.Missing)
		}
	}
}

// FuzzSalvage runs Salvage on a journal in which arbitrary bytes are overwritten.
func FuzzSalvage(f *testing.F) {
	r := newRig(f, step.Config{FileSize: 4 << 10})
	r.consumer("t", "ch", 0)
	r.dial().publish("t", "a", "b", "c")
	original := r.disk[1].cached
	f.Add(uint16(600), []byte{1, 2, 3})
	f.Fuzz(func(t *testing.T, at uint16, noise []byte) {
		r.t, r.disk[1].cached = t, bytes.Clone(original)
		copy(r.disk[1].cached[int(at)%len(original):], noise)
		r.salvage()
	})
}

// Salvage works when the journal's only file has a damaged header, so that no other file
// can supply the salt of the checksums.
func TestSalvageOfTheOnlyFileWithoutItsHeader(t *testing.T) {
	r := newRig(t, step.Config{})
	r.consumer("t", "ch", 0)
	r.dial().publish("t", "a", "b")
	r.pass(second)
	r.kill()
	if len(r.disk) != 1 {
		t.Fatalf("there are %d files", len(r.disk))
	}
	r.disk[1].cached[20] ^= 1
	if r.tryStart() == nil {
		t.Fatal("the node starts without the header of its journal")
	}
	left, _, _ := r.salvage()
	wantBodies(t, left["t"], "a", "b")

	file := r.disk[1].cached
	for at := range 4 << 10 { // Destroy everything that could reveal the salt of the checksums.
		file[at] = 0xa5
	}
	for at := 4 << 10; at < len(file); at++ {
		file[at] ^= 0x5a
	}
	if _, found, warned := r.salvage(); len(found.Damages) == 0 || !warned {
		t.Error("nothing can be read, and nobody is told")
	}
}

// Salvage reports the loss of the newest used file if anything in the directory reveals it.
func TestSalvageWithoutTheNewestFile(t *testing.T) {
	blank := func() *diskFile { return &diskFile{cached: make([]byte, 16<<10)} }
	for name, damage := range map[string]func(r *rig, newest uint64){
		"deleted":   func(r *rig, newest uint64) { delete(r.disk, newest) },
		"zeroed":    func(r *rig, newest uint64) { r.disk[newest] = blank() },
		"truncated": func(r *rig, newest uint64) { r.disk[newest].cached = nil; delete(r.disk, newest+1) },
		"no data":   func(r *rig, _ uint64) { r.disk = map[uint64]*diskFile{1: blank()} },
	} {
		t.Run(name, func(t *testing.T) {
			r, _ := salvageCase(t, 2)
			var newest uint64
			for seq, f := range r.disk {
				if journal.Salvage(seq, nil, f.cached).End > 0 {
					newest = max(newest, seq)
				}
			}
			r.disk[newest+1] = blank()
			if _, found, warned := r.salvage(); warned {
				t.Fatalf("an unused next file counts as damage: %q", found.Damages)
			}
			damage(r, newest)
			if _, found, warned := r.salvage(); !warned || len(found.Damages) == 0 {
				t.Errorf("the loss is not reported: %q", found.Damages)
			}
		})
	}
}

// If no header is left in the last part of a file, only the next file shows that the part
// was used. Its intact messages are still found.
func TestSalvageOfAFileEndWithoutHeaders(t *testing.T) {
	r, want := salvageCase(t, 2)
	file := r.disk[1].cached
	remains := journal.Salvage(1, nil, file)
	var last journal.Part // The last record with several messages.
	for _, part := range remains.Parts {
		if bytes.Count(part.Payload, []byte("x>")) > 1 {
			last = part
		}
	}
	clear(file[last.From-journal.BatchHeaderSize : last.From+journal.RecordHeaderSize])
	clear(file[last.To:])
	checkSalvage(t, r, want, true, "without the last headers of file 1")
}
