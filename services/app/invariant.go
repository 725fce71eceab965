package app

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"pestle/internal/appnote"
)

// This file runs the command application.invariant.

// The history keeps this many lines of the command's output, and this many bytes of each.
const sampledLines, sampledBytes = 5, 200

// invariant is what the runs of the command have shown.
type invariant struct {
	worked  bool   // some run has succeeded
	failure string // why the latest run failed, or ""
}

// readInvariant runs the command, and notes its result.
// It blocks the run, which is harmless because no fault is active.
func (a *App) readInvariant() {
	var output []byte
	var err error
	a.Loop.Block(func() { output, err = a.runCommand(a.background, a.spec.Invariant, listWithin) })
	read := sampleOf(output, a.Runtime.Quoted)
	if err != nil {
		read.Failure = explainFailure(err)
	}
	a.invariant.worked = a.invariant.worked || err == nil
	a.invariant.failure = read.Failure
	a.note(read)
}

// observeInvariant ends the run if the first check of the invariant has ended, and the command never worked.
func (a *App) observeInvariant(note appnote.Note) {
	if _, ended := note.(appnote.InvariantAwaited); ended && !a.invariant.worked {
		a.Loop.Check(fmt.Errorf("application.invariant: %s", a.invariant.failure))
	}
}

// sampleOf counts the lines of an output that are not blank, and quotes the first ones without secrets.
func sampleOf(output []byte, redact func(string) string) (read appnote.InvariantRead) {
	var sample []string
	for line := range bytes.Lines(output) {
		line = bytes.TrimSpace(line)
		if len(line) == 0 {
			continue
		}
		read.Lines++
		if len(sample) == sampledLines {
			continue
		}
		text := redact(string(line)) // before the cut, which could leave half a secret
		if len(text) > sampledBytes {
			text = text[:sampledBytes] + "…"
		}
		sample = append(sample, strings.ToValidUTF8(text, ""))
	}
	read.Sample = strings.Join(sample, "\n")
	return read
}

// explainFailure returns the text of an error, with a hint if the command may use its exit code as its answer.
func explainFailure(err error) string {
	failed, ok := errors.AsType[*CommandError](err)
	isSilentOne := ok && len(bytes.TrimSpace(failed.complaint)) == 0 && strings.HasSuffix(failed.cause.Error(), "exit status 1")
	if !isSilentOne {
		return err.Error()
	}
	return err.Error() + "; the command must exit with 0 whether or not it finds something, so run a program such as grep or diff in a shell, followed by: || test $? = 1"
}
