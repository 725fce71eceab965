package run

import (
	"slices"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/scenarios"
	"pestle/services"
	"pestle/services/trials"
)

// callModel says how a serviceModel handles a failure of the call that is its step "store".
type callModel struct {
	timeout  int64 // after which it gives up on a silent connection; 0 is never
	drops    bool  // it acknowledges the input, and does nothing else
	spools   bool  // it acknowledges the input, and keeps it in a file that it reads at its next start
	requeues bool  // it acknowledges the input, and then publishes it again

	caller *modelInstance // the instance that waits for a reply or is held on the error path, or nil
	until  int64
}

func (s *serviceModel) failCall(c *trials.Command) {
	in := s.up[slices.IndexFunc(s.up, func(in *modelInstance) bool { return in.heldAt > 0 })]
	s.note(history.AppNote(appnote.Impaired{Instance: in.name, Count: 1}))
	s.calls.caller = in
	s.calls.until = never
	if c.Fault == history.AtStepSilence || c.Fault == history.AtStepLateReply {
		if s.calls.timeout > 0 {
			s.calls.until = s.now + s.calls.timeout
		}
		return
	}
	if s.calls.requeues && c.Count == 1 {
		in.acked = true
		s.calls.caller = nil
		s.note(history.AppNote(appnote.Restored{Instance: in.name}))
		s.note(history.AppNote(appnote.Held{Instance: in.name, Input: in.input, StepName: "the publish"}))
		return
	}
	if s.calls.requeues && c.Fault == history.AtStepReset {
		s.note(history.AppNote(appnote.ErrorStep{Number: 1, Name: "the publish", Keeps: true}))
	}
	s.endCall()
}

// endCall makes the call in progress return an error.
func (s *serviceModel) endCall() {
	if s.calls == nil || s.calls.caller == nil {
		return
	}
	in := s.calls.caller
	s.calls.caller = nil
	in.heldAt = 0
	if s.calls.requeues {
		s.queue = append(s.queue, in.input)
	}
	s.batches.fail(in)
	if s.calls.spools {
		s.spool = append(s.spool, in.input)
	}
	if s.calls.drops || s.calls.spools || s.calls.requeues {
		in.input = ""
	}
	s.note(history.AppNote(appnote.Restored{Instance: in.name}))
}

func callsOnly(only string) *scenarios.Standard {
	s := standard(only)
	s.Time = services.TimeSkipped
	s.Long = services.LongWaits{Recovery: 10 * minute}
	s.Skip = []string{services.StandardOutages, services.StandardSteps, services.StandardDeployments, services.StandardJoins, services.StandardRestarts, services.StandardInputs}
	s.Skip = append(s.Skip, services.StandardBacklogs, services.StandardPoison)
	return s
}

func TestFailedCalls(t *testing.T) {
	const lostOnErrorPath = "a crash before the publish that follows a reset of the connection before the store"
	for name, test := range map[string]struct {
		calls callModel
		clock modelClock
		only  string
		want  string // a part of the finding, or "" for none
	}{
		"retries":                            {callModel{timeout: 5 * minute}, allSkipped, "", ""},
		"takes an error for a success":       {callModel{timeout: minute, drops: true}, allSkipped, "http-503/store", "the answer 503 to the store"},
		"acknowledges before it republishes": {callModel{timeout: minute, requeues: true}, allSkipped, "", lostOnErrorPath},
		"the same, replayed":                 {callModel{timeout: minute, requeues: true}, allSkipped, "kill-error/reset/store/1", lostOnErrorPath},
		"has no timeout":                     {callModel{}, allSkipped, "", "a connection that goes silent at the store"},
		"outlasts a wait that is cut short":  {callModel{timeout: 5 * minute}, neverIdle, "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := serviceModel{steps: storeThenAck, calls: &test.calls, clock: test.clock}
			got := firstFinding(s.run(t, callsOnly(test.only)))
			if !strings.Contains(got, test.want) || test.want == "" && got != "" {
				t.Errorf("got the finding %q, want %q", got, test.want)
			}
		})
	}
}

func TestEachCallFailsInEveryWay(t *testing.T) {
	s := serviceModel{steps: storeThenAck, calls: &callModel{timeout: minute}, clock: allSkipped}
	s.run(t, callsOnly(""))
	want := []string{"reset/store", "lost-reply/store", "http-503/store", "http-429/store", "late-reply/store", "silence/store"}
	if got := slices.Compact(s.struck()); !slices.Equal(got, want) {
		t.Errorf("got the faults %q, want %q", got, want)
	}
}

func TestHangIsFoundAlthoughTheResetCostsTheInput(t *testing.T) {
	for name, test := range map[string]struct {
		timeout int64
		want    checker.CellStatus
	}{
		"no timeout": {0, checker.CellViolated},
		"a timeout":  {minute, checker.CellHeld},
	} {
		for _, instances := range []int{1, 2} {
			s := serviceModel{
				steps: storeThenAck, instances: instances, calls: &callModel{timeout: test.timeout, drops: true}, clock: allSkipped,
				promises: map[string][]string{string(appnote.SilentPeer): {string(appnote.Recovery)}},
			}
			rows := s.run(t, callsOnly("silence/store")).Classes
			if got := rows[slices.Index(appnote.Classes(), appnote.SilentPeer)].Recovery.Status; got != test.want {
				t.Errorf("%s, %d instances: the recovery is %s, want %s", name, instances, got, test.want)
			}
		}
	}
}

func TestFailedCallCountsIfItsErrorPathIsNotReached(t *testing.T) {
	s := serviceModel{
		steps: storeThenAck, calls: &callModel{timeout: minute, drops: true}, clock: allSkipped,
		promises: map[string][]string{string(appnote.FailedCall): {string(appnote.Recovery)}},
	}
	v := s.run(t, callsOnly("kill-error/reset/store/1"))
	if got := firstFinding(v); got != "" {
		t.Errorf("got the finding %q", got)
	}
	if got := v.Classes[slices.Index(appnote.Classes(), appnote.FailedCall)].NoLoss.Status; got != checker.CellNotPromised {
		t.Errorf("the loss after a failed call is %s", got)
	}
}

func TestWritesOfOneRequestShareFailedCallsAndHolds(t *testing.T) {
	for name, test := range map[string]struct {
		only, want string
	}{
		"all faults":         {"", "hold/parse kill-after/store kill/parse kill/store late-reply/parse lost-reply/store reset/parse silence/parse"},
		"the name of a call": {"reset/store", "reset/store"},
		"the name of a hold": {"hold/store", "hold/store"},
	} {
		t.Run(name, func(t *testing.T) {
			writes := []string{"parse", "store"}
			s := serviceModel{steps: writes, request: writes, oneThread: true, calls: &callModel{timeout: second}, clock: allSkipped}
			plan := callsOnly(test.only)
			plan.Skip = slices.DeleteFunc(plan.Skip, func(part string) bool { return part == services.StandardSteps })
			s.run(t, plan)
			names := slices.Compact(slices.Sorted(slices.Values(s.struck())))
			if got := strings.Join(names, " "); got != test.want {
				t.Errorf("got  %s\nwant %s", got, test.want)
			}
		})
	}
}
