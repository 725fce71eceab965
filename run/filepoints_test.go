package run

import (
	"testing"

	"pestle/faults"
)

func atRead(kind faults.Kind, target string) faults.Fault {
	trigger := &faults.Event{Point: "read *.log", Count: 1, Process: faults.AnyProcess}
	return faults.Fault{Kind: kind, Target: target, For: second, Away: 1, Anchor: faults.Anchor{After: trigger}}
}

func TestFaultAtAFileOperationOfARecovery(t *testing.T) {
	plan := planOf(atRead(faults.Kill, faults.Caller), atRead(faults.FileError, faults.Caller))
	play(t, bootedWith(t, Config{Plan: plan, Blind: true}), []script{
		{100, "calling broker-2 write 1.log", ""},
		{200, "calling broker-2 read 1.log", "impose kill"},
		{210, "exited broker-2 killed", ""},
		{1300, "calling broker-1 read 1.log", "restarted broker-2, start broker-2"}, // two would be away
		{1400, "calling broker-2 read 1.log", "impose file-error"},
	})
}

func TestFaultAtAFileOperationOfTheLeader(t *testing.T) {
	play(t, booted(t, planOf(atRead(faults.Pause, faults.Leader))), []script{
		{300, "calling broker-3 read 1.log", "look"},
		{310, "survey broker-3 0", ""},
		{320, "calling broker-1 read 1.log", ""},
		{330, "calling broker-3 read 1.log", "impose pause"},
		{2000, "-", ""},
	})
}

func TestNoFaultAtAFileOperationInARequestedQuietPeriod(t *testing.T) {
	play(t, booted(t, planOf(atRead(faults.Kill, "broker-1"))), []script{
		{100, "asked 2", ""},
		{200, "calling broker-1 read 1.log", ""},
	})
}

func TestTheHistorySaysWhenADiskFaultMeetsMessages(t *testing.T) {
	plan := planOf(faults.Fault{Kind: faults.DiskFull, Target: "broker-1", For: second, Anchor: faults.Anchor{At: second}})
	play(t, booted(t, plan), []script{
		{1500, "imposed 1", "impose disk-full"},
		{1510, "touched-log 1 broker-1", "disk-full on other files of broker-1"},
		{1520, "touched-log 1 broker-1", ""},
		{1530, "touched 1 broker-1", "met-messages broker-1"},
		{1540, "touched 1 broker-1", ""},
	})
	play(t, booted(t, plan), []script{
		{1500, "imposed 1", "impose disk-full"},
		{1510, "touched 1 broker-1", "disk-full effective of broker-1"},
		{1520, "touched 1 broker-1", ""},
	})
}
