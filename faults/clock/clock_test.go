package clock

import (
	"strings"
	"testing"
	"time"

	"pestle/faults"
)

// between reads the clock twice with a pause. It returns how far both readings advanced,
// and bounds on the real time that passed, in ns.
func between(c *Clock) (mono, wall, least, most int64) {
	out := time.Now()
	m0, w0 := c.Read()
	in := time.Now()
	for time.Since(in) < 20*time.Millisecond {
		time.Sleep(time.Millisecond)
	}
	least = int64(time.Since(in))
	m1, w1 := c.Read()
	return m1 - m0, w1 - w0, least, int64(time.Since(out))
}

func impose(t *testing.T, c *Clock, f faults.Fault) {
	t.Helper()
	f.Ref = 1
	if err := c.Impose(f); err != nil {
		t.Fatal(err)
	}
}

// TestFaults checks the effect of each kind of clock fault on both clocks while it is
// active.
func TestFaults(t *testing.T) {
	const hour = int64(time.Hour)
	for _, test := range []struct {
		fault faults.Fault
		rate  int64 // expected clock ns per million real ns
		ahead int64 // expected immediate offset of the wall clock, in ns
	}{
		{faults.Fault{Kind: faults.ClockJump, Offset: -hour}, 1_000_000, -hour},
		{faults.Fault{Kind: faults.ClockDrift, Drift: 100_000}, 1_100_000, 0},
		{faults.Fault{Kind: faults.ClockDrift, Drift: -100_000}, 900_000, 0},
		{faults.Fault{Kind: faults.ClockFreeze}, 0, 0},
	} {
		c := New(func(int) {})
		_, before := c.Read()
		impose(t, c, test.fault)
		impose(t, c, test.fault) // injecting the same fault twice is not an error
		if _, wall := c.Read(); (wall-before-test.ahead)/int64(time.Minute) != 0 {
			t.Errorf("%s moves the wall clock by %d ns", test.fault.Kind, wall-before)
		}
		mono, wall, least, most := between(c)
		for _, ran := range []int64{mono, wall} {
			if ran < least*test.rate/1_000_000-1 || ran > most*test.rate/1_000_000+1 {
				t.Errorf("%s: a clock ran %d ns in %d to %d", test.fault.Kind, ran, least, most)
			}
		}
		c.Lift(1)
		mono, wall, least, most = between(c)
		if mono < least || mono > most || wall < least || wall > most {
			t.Errorf("%s healed: the clocks ran %d and %d ns in %d to %d", test.fault.Kind, mono, wall, least, most)
		}
		if s := c.State(); s.Drift != 0 || s.Frozen || test.ahead != 0 && s.Offset != 0 || s.Offset*(test.rate-1_000_000) < 0 {
			t.Errorf("%s healed: %+v", test.fault.Kind, s)
		}
	}
}

// TestState checks that State reports the clock's deviation from real time.
func TestState(t *testing.T) {
	c := New(func(int) {})
	if s := c.State(); s != (State{}) {
		t.Errorf("a new clock is wrong: %+v", s)
	}
	impose(t, c, faults.Fault{Kind: faults.ClockJump, Offset: 5_000_000_000})
	if s := c.State(); s != (State{Offset: 5_000_000_000}) {
		t.Errorf("after a jump of 5 s: %+v", s)
	}
	impose(t, c, faults.Fault{Kind: faults.ClockFreeze})
	if s := c.State(); !s.Frozen {
		t.Errorf("frozen: %+v", s)
	}
	if list := c.Faults(); len(list) != 2 || list[0].Kind != faults.ClockJump {
		t.Errorf("imposed are %+v", list)
	}
}

func TestRefusals(t *testing.T) {
	c := New(func(int) {})
	impose(t, c, faults.Fault{Kind: faults.ClockFreeze})
	for _, test := range []struct {
		fault faults.Fault
		why   string
	}{
		{faults.Fault{Ref: 2, Kind: faults.DiskFull}, "not a clock fault"},
		{faults.Fault{Ref: 2, Kind: faults.ClockDrift, Drift: 200_000}, "drift is 200000; it must be between -100000 and 100000"},
		{faults.Fault{Ref: 2, Kind: faults.ClockFreeze}, "another fault of the same kind is still active; heal fault 1 first"},
	} {
		if err := c.Impose(test.fault); err == nil || !strings.Contains(err.Error(), test.why) {
			t.Errorf("%+v: %v, want %q", test.fault, err, test.why)
		}
	}
}

// A clock fault takes effect when it first changes a reading, not when it is injected. The
// callback that reports this is called only once.
func TestFaultTakesEffectOnFirstRead(t *testing.T) {
	var felt []int
	c := New(func(ref int) { felt = append(felt, ref) })
	for ref, f := range []faults.Fault{{Kind: faults.ClockJump, Offset: -5}, {Kind: faults.ClockFreeze}, {Kind: faults.ClockDrift, Drift: 1000}} {
		f.Ref = ref + 1
		if err := c.Impose(f); err != nil {
			t.Fatal(err)
		}
		if len(felt) != ref || c.Bites(f.Ref) != 0 {
			t.Errorf("%s took effect before the clock was read: %v", f.Kind, felt)
		}
		for range 1_000_000 { // read until the fault changes a reading
			if c.Read(); len(felt) > ref {
				break
			}
		}
		c.Read()
		if len(felt) != ref+1 || c.Bites(f.Ref) != 1 {
			t.Errorf("%s is felt %v", f.Kind, felt)
		}
		c.Lift(f.Ref)
	}
}
