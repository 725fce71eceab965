package backup

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
)

func noProgress(int64, int64) {}

// stored returns a backup in format version 1, which every later release must read.
func stored(t testing.TB) []byte {
	data, err := os.ReadFile("testdata/version1.backup")
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func records(t testing.TB, data []byte) (list []record) {
	r, err := newReader(bytes.NewReader(data))
	for err == nil {
		var x record
		if x, err = r.next(); x.kind == kindTrailer {
			return list
		}
		list = append(list, x)
	}
	t.Fatal(err)
	return nil
}

// encode returns a backup of the given records, with valid checksums. It ignores errors,
// because writes to a buffer do not fail.
func encode(list []record) []byte {
	var out bytes.Buffer
	w, _ := newWriter(&out)
	for _, x := range list {
		_ = w.record(x.kind, x.group, x.payload)
	}
	_ = w.finish()
	return out.Bytes()
}

func refusal(t *testing.T, data []byte) *Error {
	t.Helper()
	_, err := Inspect(bytes.NewReader(data), noProgress)
	var refused *Error
	if !errors.As(err, &refused) {
		t.Fatalf("the verification returned %v", err)
	}
	return refused
}

func TestFormatVersion1(t *testing.T) {
	c, err := Inspect(bytes.NewReader(stored(t)), noProgress)
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(c.Summary().Topics); got != "[{orders false 4 [{billing false 4} {audit true 4}]} {idle false 1 []}]" {
		t.Errorf("the topics are %s", got)
	}
	if !bytes.Equal(encode(records(t, stored(t))), stored(t)) {
		t.Error("the encoding of records has changed")
	}
}

func TestEveryDamageIsRefused(t *testing.T) {
	data := stored(t)
	for at := range data {
		data[at] ^= 0x10
		if e := refusal(t, data); e.Offset > int64(at) || !strings.Contains(e.Reason, "damaged") {
			t.Errorf("with a flipped bit at offset %d: %v", at, e)
		}
		data[at] ^= 0x10
		if e := refusal(t, data[:at]); e.Offset != int64(at) || !strings.Contains(e.Reason, "truncated") {
			t.Errorf("with only %d bytes: %v", at, e)
		}
	}
	if e := refusal(t, append(data, 0)); e.Offset != int64(len(data)) {
		t.Errorf("with an additional byte: %v", e)
	}
	list := records(t, data)
	for i := range list[1:] {
		_ = refusal(t, slices.Delete(slices.Clone(data), int(list[i].offset), int(list[i+1].offset)))
		_ = refusal(t, encode(slices.Insert(slices.Clone(list), i, list[i])))
	}
}

func TestNewerBackupIsRefused(t *testing.T) {
	header := binary.LittleEndian.AppendUint32([]byte(magic), version+1)
	newerState := records(t, stored(t))
	newerState[len(newerState)-1].payload[0] = state.Version2 + 1
	for name, data := range map[string][]byte{
		"version": binary.LittleEndian.AppendUint32(header, journal.Sum(header)),
		"record":  encode(append(records(t, stored(t)), record{kind: kindFailure + 1})),
		"state":   encode(newerState),
	} {
		if e := refusal(t, data); !strings.Contains(e.Reason, "newer release") {
			t.Errorf("with a newer %s: %v", name, e)
		}
	}
}

func TestBackupThatChangesDuringTheRestore(t *testing.T) {
	c, err := Inspect(bytes.NewReader(stored(t)), noProgress)
	if err != nil {
		t.Fatal(err)
	}
	r, err := c.Restoration(step.Config{})
	if err != nil {
		t.Fatal(err)
	}
	other := slices.DeleteFunc(records(t, stored(t)), func(x record) bool { return x.kind == kindMessages })
	if err := r.Run(bytes.NewReader(encode(other)), func(journal.Position, []byte) error { return nil }, noProgress); err == nil {
		t.Error("the restore succeeded without the messages")
	}
}

// FuzzInspect reads arbitrary files, and backups in which one payload is arbitrary but has
// valid checksums. Whatever is accepted must be restorable.
func FuzzInspect(f *testing.F) {
	list := records(f, stored(f))
	for i, x := range list {
		f.Add(uint8(i), x.payload)
	}
	f.Add(uint8(len(list)), stored(f))
	f.Fuzz(func(t *testing.T, which uint8, data []byte) {
		if int(which) < len(list) {
			changed := slices.Clone(list)
			changed[which].payload = data
			data = encode(changed)
		}
		c, err := Inspect(bytes.NewReader(data), noProgress)
		if err != nil {
			return
		}
		r, err := c.Restoration(step.Config{FileSize: 1 << 10})
		if err == nil {
			err = r.Run(bytes.NewReader(data), func(journal.Position, []byte) error { return nil }, noProgress)
		}
		if err != nil {
			t.Fatal(err)
		}
	})
}
