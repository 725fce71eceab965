package main

import (
	"fmt"
	"io"
	"time"

	"pestle/campaign/fleet"
	"pestle/campaign/shrink"
	"pestle/reports/page"
	"pestle/run/driver"
)

// display shows progress. On a terminal it redraws a single line in place; on other outputs
// it prints a new line periodically.
type display struct {
	out      io.Writer
	terminal bool
	shown    time.Time
	phase    string
	acks     int64 // ack count at the last update, used to compute the rate
	dirty    bool  // the terminal shows a progress line with no newline yet
}

// Intervals between progress updates, on a terminal and on other outputs.
const (
	terminalInterval = 250 * time.Millisecond
	plainInterval    = 5 * time.Second
)

func newDisplay(out io.Writer) *display {
	return &display{out: out, terminal: isTerminal(out)}
}

// line prints a permanent line below the current progress line.
func (d *display) line(format string, args ...any) {
	d.done()
	fmt.Fprintf(d.out, format+"\n", args...)
}

// progress shows a run's progress. Updates within one phase are rate-limited.
func (d *display) progress(p driver.Progress) {
	now := time.Now()
	since := now.Sub(d.shown)
	if since < d.interval() && p.Phase == d.phase {
		return
	}
	rate := int64(0)
	if since > 0 && !d.shown.IsZero() {
		rate = (p.Acks - d.acks) * int64(time.Second) / int64(since)
	}
	text := fmt.Sprintf("%-8s %3.0f/%.0f s  %d acks (%d/s), %d deliveries, faults %d/%d",
		p.Phase, p.Elapsed.Seconds(), p.Total.Seconds(), p.Acks, rate, p.Consumes, p.Faults, p.Planned)
	d.redraw(text)
	d.shown, d.phase, d.acks = now, p.Phase, p.Acks
}

// campaign shows a campaign's progress. Updates are rate-limited.
func (d *display) campaign(p fleet.Progress) {
	now := time.Now()
	if now.Sub(d.shown) < d.interval() && p.Doing == d.phase {
		return
	}
	d.shown, d.phase = now, p.Doing
	if p.Doing != "" {
		text := p.Doing
		if p.Detail != "" {
			text += ": " + p.Detail
		}
		d.redraw(text)
		return
	}
	text := fmt.Sprintf("%d/%d runs", p.Done, p.Total)
	if p.Now > 0 {
		perRun := p.Elapsed / time.Duration(p.Now)
		left := perRun * time.Duration(p.Total-p.Done)
		text += fmt.Sprintf("  %.1f/s, %v left", 1/perRun.Seconds(), left.Round(time.Second))
	}
	d.redraw(fmt.Sprintf("%s  %d failed, with %s", text, p.Failed, page.Counted(int64(p.Fingerprints), "fingerprint")))
}

// search shows the progress of shrinking a failing run. Updates are rate-limited.
func (d *display) search(p shrink.Progress) {
	now := time.Now()
	if now.Sub(d.shown) < d.interval() && (d.terminal || p.Step == d.phase) {
		return
	}
	d.shown, d.phase = now, p.Step
	d.redraw(fmt.Sprintf("%3d faults %5d messages  %5d runs %5.1f s of CPU  %s", p.Best.Faults, p.Best.Messages, p.Runs, p.CPU.Seconds(), p.Step))
}

// interval returns the minimum time between two progress updates.
func (d *display) interval() time.Duration {
	if d.terminal {
		return terminalInterval
	}
	return plainInterval
}

// redraw replaces the progress line with text on a terminal, and prints text as a new line
// otherwise.
func (d *display) redraw(text string) {
	if !d.terminal {
		fmt.Fprintln(d.out, text)
		return
	}
	fmt.Fprintf(d.out, "\r\x1b[K%s", text)
	d.dirty = true
}

// done ends the current progress line with a newline, so that later output does not
// overwrite it.
func (d *display) done() {
	if d.dirty {
		fmt.Fprintln(d.out)
		d.dirty = false
	}
}
