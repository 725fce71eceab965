package faults

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// TestStaticEveryKindHasItsFile checks that each fault kind has a source file named after it.
func TestStaticEveryKindHasItsFile(t *testing.T) {
	seen := map[Kind]bool{}
	for _, s := range Kinds() {
		if seen[s.Kind] {
			t.Errorf("%s is in the table twice", s.Kind)
		}
		seen[s.Kind] = true
		if _, err := os.Stat(strings.ReplaceAll(string(s.Kind), "-", "_") + ".go"); err != nil {
			t.Errorf("%s: %v", s.Kind, err)
		}
		if found, ok := Find(s.Kind); !ok || found.Does != s.Does {
			t.Errorf("%s is not found", s.Kind)
		}
		if s.Class == "" || s.Does == "" || s.Imitates == "" || s.Survives == "" || s.ForIs == "" ||
			s.MinFor > s.MaxFor || !s.In("sim") && !slices.Contains([]Kind{Upgrade, Command, FileDamage, FileError, CutConnection, Redeploy}, s.Kind) && !IsAdmin(s.Kind) || len(s.Roles) == 0 {
			t.Errorf("%s is incomplete: %+v", s.Kind, s)
		}
		for _, p := range s.Params {
			isNumber := slices.Contains(Numbers(), p.Name)
			if p.Name == "" || p.Is == "" || isNumber != (p.Unit != NoNumber) || p.Min > p.Max {
				t.Errorf("%s has an incomplete parameter: %+v", s.Kind, p)
			}
		}
	}
	if _, ok := Find("burn"); ok {
		t.Error("burn is no kind")
	}
}

func TestRoles(t *testing.T) {
	for name, want := range map[string]Role{
		"broker-1": Broker, "producer-2": Producer, "consumer-ordered-1": Consumer,
		"broker": "", "broker-": "", "brokers-1": "", "": "", "nsqd-1": "",
	} {
		if got, ok := RoleOf(name); got != want || ok != (want != "") {
			t.Errorf("%q: %q, %v", name, got, ok)
		}
	}
}

func TestValidate(t *testing.T) {
	kill := func(ref int) Fault { return Fault{Ref: ref, Kind: Kill, Target: "broker-1", For: second} }
	wait := func(ref int, e Event) Fault {
		return Fault{Ref: ref, Kind: Kill, Target: "producer-1", For: second, Anchor: Anchor{After: &e}}
	}
	edit := func(f Fault, change func(*Fault)) Fault { change(&f); return f }
	windows := func(w ...Window) []Window { return w }
	for _, c := range []struct {
		name   string
		faults []Fault
		quiet  []Window
		want   string // expected error text; "" if valid
	}{
		{"nothing", nil, nil, ""},
		{"all forms", []Fault{kill(1), wait(2, Event{Acks: 1}), wait(3, Event{Attempts: 1, Delay: 1}), wait(4, Event{Fault: 5}), kill(5)}, windows(Window{1, 2}, Window{2, 3}), ""},
		{"window upside down", nil, windows(Window{2, 2}), "quiet window 1 (a period without faults, 2..2 ns) must come after the previous window and within the chaos phase of 60000000000 ns"},
		{"windows overlap", nil, windows(Window{1, 5}, Window{4, 6}), "quiet window 2 (a period without faults, 4..6 ns) must come after the previous window and within the chaos phase of 60000000000 ns"},
		{"window beyond chaos", nil, windows(Window{1, minute + 1}), "quiet window 1 (a period without faults, 1..60000000001 ns) must come after the previous window and within the chaos phase of 60000000000 ns"},
		{"too many", make([]Fault, MaxFaults+1), nil, "there are 1001 faults; a plan can have at most 1000"},
		{"ref", []Fault{kill(2)}, nil, "fault 1 of the plan has the number (key \"ref\") 2; refs must count up from 1"},
		{"kind", []Fault{edit(kill(1), func(f *Fault) { f.Kind = "burn" })}, nil, `fault 1: unknown kind "burn"`},
		{"target", []Fault{edit(kill(1), func(f *Fault) { f.Target = "broker" })}, nil, `fault 1: target "broker" is not a process name such as broker-<n>, producer-<n> or consumer-<channel>-<n>`},
		{"too short", []Fault{edit(kill(1), func(f *Fault) { f.Kind, f.For = Pause, 1 })}, nil, "fault 1: the duration (key \"for\") is 1 ns; a pause fault allows 10000000..600000000000 ns"},
		{"before chaos", []Fault{edit(kill(1), func(f *Fault) { f.Anchor.At = -1 })}, nil, "fault 1: the start time (key \"at\") is -1 ns, outside the chaos phase of 60000000000 ns"},
		{"after chaos", []Fault{edit(kill(1), func(f *Fault) { f.Anchor.At = minute })}, nil, "fault 1: the start time (key \"at\") is 60000000000 ns, outside the chaos phase of 60000000000 ns"},
		{"no trigger", []Fault{wait(1, Event{Delay: 1})}, nil, "fault 1: the trigger (key \"after\") needs exactly one of the keys acks, attempts, fault and point, with a value greater than 0"},
		{"two triggers", []Fault{wait(1, Event{Acks: 1, Attempts: 1})}, nil, "fault 1: the trigger (key \"after\") needs exactly one of the keys acks, attempts, fault and point, with a value greater than 0"},
		{"negative trigger", []Fault{wait(1, Event{Acks: -1})}, nil, "fault 1: the trigger (key \"after\") needs exactly one of the keys acks, attempts, fault and point, with a value greater than 0"},
		{"delay", []Fault{wait(1, Event{Acks: 1, Delay: -1})}, nil, "fault 1: after.delay is -1 ns, outside the chaos phase of 60000000000 ns"},
		{"time and trigger", []Fault{edit(wait(1, Event{Acks: 1}), func(f *Fault) { f.Anchor.At = 1 })}, nil, "fault 1: the fault has both a start time (key \"at\") and a trigger (key \"after\"); set only one"},
		{"waits for itself", []Fault{wait(1, Event{Fault: 1})}, nil, "fault 1: the trigger (key \"after.fault\") names fault 1, but it must refer to another fault of the plan"},
		{"waits for nothing", []Fault{wait(1, Event{Fault: 2})}, nil, "fault 1: the trigger (key \"after.fault\") names fault 2, but it must refer to another fault of the plan"},
		{"count without point", []Fault{wait(1, Event{Acks: 1, Count: 1})}, nil, "fault 1: the keys after.count and after.process apply only to a trigger that sets after.point"},
		{"unknown point", []Fault{wait(1, Event{Point: "journal-sink", Count: 1, Process: "broker-1"})}, nil, `fault 1: after.point is "journal-sink", which is not a known point in the broker's code`},
		{"point without count", []Fault{wait(1, Event{Point: "ack", Process: "broker-1"})}, nil, "fault 1: after.count is 0; it must be at least 1"},
		{"point of a client", []Fault{wait(1, Event{Point: "ack", Count: 1, Process: "producer-1"})}, nil, `fault 1: after.process is "producer-1"; it must be a broker`},
		{"selector", []Fault{edit(kill(1), func(f *Fault) { f.Target, f.Away = Leader, 1 })}, nil, ""},
		{"peers by one leader", []Fault{edit(kill(1), func(f *Fault) { f.Kind, f.Target, f.Peer = Cut, Leader, Follower(2) })}, nil, ""},
		{"peers that may be one", []Fault{edit(kill(1), func(f *Fault) { f.Kind, f.Target, f.Peer = Cut, Leader, "broker-1" })}, nil, `fault 1: peer "broker-1" must name a process other than the target`},
		{"half a selector", []Fault{edit(kill(1), func(f *Fault) { f.Target = "follower" })}, nil, `fault 1: target "follower" is not a process name such as broker-<n>, producer-<n> or consumer-<channel>-<n>`},
		{"away without a broker", []Fault{edit(kill(1), func(f *Fault) { f.Target, f.Away = "producer-1", 1 })}, nil, "fault 1: the limit on unavailable brokers (key \"away\") is 1; it must not be negative, and applies only to faults that take a broker down"},
		{"away of who stays", []Fault{edit(kill(1), func(f *Fault) { f.Kind, f.Away = Silence, 1 })}, nil, "fault 1: the limit on unavailable brokers (key \"away\") is 1; it must not be negative, and applies only to faults that take a broker down"},
		{"negative away", []Fault{edit(kill(1), func(f *Fault) { f.Away = -1 })}, nil, "fault 1: the limit on unavailable brokers (key \"away\") is -1; it must not be negative, and applies only to faults that take a broker down"},
		{"among of a kill", []Fault{edit(kill(1), func(f *Fault) { f.Among = Broker })}, nil, "fault 1: the keys \"shape\", \"side\" and \"among\" apply only to a partition fault"},
		{"minority among all", []Fault{edit(kill(1), func(f *Fault) {
			f.Kind, f.Shape, f.Side = Partition, Minority, []string{"broker-1"}
		})}, nil, `fault 1: key "among" is "", which is not valid for the shape minority with the target broker-1; a partition splits either the brokers or all processes`},
		{"among consumers", []Fault{edit(kill(1), func(f *Fault) { f.Kind, f.Shape, f.Among = Partition, Isolate, Consumer })}, nil, `fault 1: key "among" is "consumer", which is not valid for the shape isolate with the target broker-1; a partition splits either the brokers or all processes`},
		{"a client on a brokers' side", []Fault{edit(kill(1), func(f *Fault) {
			f.Kind, f.Shape, f.Among, f.Side = Partition, Halves, Broker, []string{"broker-1", "producer-1"}
		})}, nil, "fault 1: side: producer-1 is not a broker, but this partition splits only brokers"},
		{"point of anybody", []Fault{wait(1, Event{Point: "ack", Count: 1, Process: AnyProcess})}, nil, ""},
		{"point", []Fault{wait(1, Event{Point: "ack", Count: 1, Process: "broker-1", Delay: 1})}, nil, ""},
		{"chain", []Fault{kill(1), wait(2, Event{Fault: 1}), wait(3, Event{Fault: 2})}, nil, "fault 3: this fault is triggered by fault 2, which is itself triggered by another fault; triggers cannot be chained"},
	} {
		t.Run(c.name, func(t *testing.T) {
			err := Validate(c.faults, c.quiet, minute)
			got := ""
			if err != nil {
				got = err.Error()
			}
			if got != c.want {
				t.Errorf("error\n got %s\nwant %s", got, c.want)
			}
		})
	}
}

func TestJournalLines(t *testing.T) {
	for _, c := range []struct {
		entry Entry
		line  string
	}{
		{
			Entry{Ref: 3, Kind: Kill, Target: "broker-1", Asked: 1, Effective: 2, Ended: 30, Lateness: 1},
			`{"ref":3,"kind":"kill","target":"broker-1","asked":1,"effective":2,"ended":30,"lateness":1}`,
		},
		{
			Entry{Ref: 1, Kind: Pause, Target: "producer-2", Asked: Never, Effective: Never, Ended: Never, Reason: ReasonTriggerNotReached, Note: ReasonTriggerNotReached.Sentence()},
			`{"ref":1,"kind":"pause","target":"producer-2","asked":-1,"effective":-1,"ended":-1,"lateness":0,"reason":"trigger-not-reached","note":"its trigger was never reached"}`,
		},
	} {
		if got := string(AppendEntry(nil, c.entry)); got != c.line+"\n" {
			t.Errorf("line\n got %swant %s", got, c.line)
		}
		for _, line := range []string{c.line, c.line + "\n"} {
			if got, err := ParseEntry([]byte(line)); err != nil || got != c.entry {
				t.Errorf("%s\n is %+v, error %v", line, got, err)
			}
		}
	}
}

func TestWrongJournalLines(t *testing.T) {
	const good = `{"ref":3,"kind":"kill","target":"broker-1","asked":1,"effective":2,"ended":30,"lateness":1}`
	for _, c := range []struct{ name, line, want string }{
		{"empty", "", "read a line of the fault log: EOF"},
		{"torn", good[:40], "read a line of the fault log: unexpected EOF"},
		{"two objects", good + good, "a line of the fault log has more than one object"},
		{"unknown key", strings.Replace(good, "ref", "rev", 1), `read a line of the fault log: json: unknown field "rev"`},
		{"no ref", strings.Replace(good, `"ref":3,`, "", 1), "the fault log's line for fault 0 (kill) has a value that is out of its range"},
		{"unknown kind", strings.Replace(good, `"kill"`, `"burn"`, 1), "the fault log's line for fault 3 (burn) has a value that is out of its range"},
		{"negative lateness", strings.Replace(good, `"lateness":1`, `"lateness":-1`, 1), "the fault log's line for fault 3 (kill) has a value that is out of its range"},
		{"too long", good + strings.Repeat(" ", MaxEntry), "a line of the fault log has 4187 bytes; at most 4096 are allowed"},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := ParseEntry([]byte(c.line))
			if err == nil || err.Error() != c.want {
				t.Errorf("error\n got %v\nwant %s", err, c.want)
			}
		})
	}
}

func FuzzParseEntry(f *testing.F) {
	f.Add([]byte(`{"ref":3,"kind":"kill","target":"broker-1","asked":1,"effective":2,"ended":30,"lateness":1}`))
	f.Add([]byte(`{"ref":1,"kind":"pause","target":"producer-2","note":"\u0000<&>"}`))
	f.Fuzz(func(t *testing.T, line []byte) {
		e, err := ParseEntry(line)
		if err != nil {
			return
		}
		written := AppendEntry(nil, e)
		if len(written) > MaxEntry {
			t.Errorf("line of %d bytes", len(written))
		}
		again, err := ParseEntry(written)
		if err != nil {
			t.Fatalf("%s: %v", written, err)
		}
		if len(e.Target) < 256 && len(e.Note) < 256 && again != e {
			t.Errorf("%+v became %+v", e, again)
		}
	})
}
