package app

import (
	"context"
	"errors"
	"strconv"
	"testing"

	"pestle/internal/processgroup"
	"pestle/services/internal/steps"
)

// scriptedRuntime answers each command with the next of its outputs. "!" stands for a failure.
type scriptedRuntime struct {
	Runtime
	outputs []string
}

func (*scriptedRuntime) Quoted(text string) string { return text }

func (r *scriptedRuntime) Exec(_ context.Context, _ string, c processgroup.Invocation) (stdout, complaint []byte, err error) {
	if c.Args[len(c.Args)-1] == "/proc/net/tcp6" {
		return nil, nil, errors.New("no IPv6")
	}
	output := r.outputs[0]
	r.outputs = r.outputs[1:]
	if output == "!" {
		return nil, nil, errors.New("exit status 1")
	}
	return []byte(output), nil, nil
}

func socketLine(state string, inode int) string {
	return "0: 0100007F:9C40 0100007F:1628 " + state + " 00000000:00000000 00:00000000 00000000 0 0 " + strconv.Itoa(inode) + " 1\n"
}

func TestAnInstanceIsCutOffOnlyIfItsConnectionWasSeenAndIsGone(t *testing.T) {
	open, closedByPeer, others := socketLine("01", 7), socketLine("08", 7), socketLine("01", 8)
	for name, test := range map[string]struct {
		tables []string
		want   bool
	}{
		"closed by the broker":    {[]string{open, closedByPeer, closedByPeer}, true},
		"reset":                   {[]string{open, others, others}, true},
		"still open":              {[]string{open, open}, false},
		"one reading lacks it":    {[]string{open, others, open}, false},
		"the table never had it":  {[]string{others, others, others, others}, false},
		"the table is unreadable": {[]string{open, "!"}, false},
	} {
		a := &App{background: t.Context()}
		a.Runtime = &scriptedRuntime{outputs: test.tables}
		a.Loop.Block = func(work func()) { work() }
		instance := steps.Bystanders{Instance: "application-1", Connections: []uint64{7}}
		if a.isCutOff(instance) {
			t.Errorf("%s: the first look finds the instance cut off", name)
		}
		if got := a.isCutOff(instance); got != test.want {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}
