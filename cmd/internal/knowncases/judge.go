package main

import (
	"cmp"
	"fmt"

	"pestle/checker"
)

// outcome is the result of one version of a service.
type outcome struct {
	Status  checker.Status `json:"status"`             // empty if the run had no verdict
	Fault   string         `json:"fault,omitempty"`    // the fault that a violation blames
	Blamed  bool           `json:"blamed"`             // whether that violation is the one that the case asks for
	Refused bool           `json:"refused,omitempty"`  // whether the run ended with the error that the case is known to get
	ByStore bool           `json:"by_store,omitempty"` // whether the run failed, and each violation blames a store
	Seconds int            `json:"seconds"`
}

// result is the result of both versions.
type result struct {
	Name  string  `json:"name"`
	Buggy outcome `json:"buggy"`
	Fixed outcome `json:"fixed"`
}

// judge looks for the violation that the case asks for, and otherwise names the first one.
func (b blame) judge(verdict checker.Verdict) outcome {
	o := outcome{Status: verdict.Status, ByStore: blamesOnlyStores(verdict)}
	for _, p := range verdict.Properties {
		for _, v := range p.Violations {
			if p.Slug == b.Property && b.Fault.MatchString(v.Trial) {
				return outcome{Status: verdict.Status, Fault: v.Trial, Blamed: true}
			}
			o.Fault = cmp.Or(o.Fault, v.Trial)
		}
	}
	return o
}

func blamesOnlyStores(verdict checker.Verdict) bool {
	for _, p := range verdict.Properties {
		for _, v := range p.Violations {
			if v.Code != "input-lost-in-store" {
				return false
			}
		}
	}
	return verdict.Status == checker.Fail
}

func (r result) isCaught() bool { return r.Buggy.Status == checker.Fail && r.Buggy.Blamed }

// clearsFix reports whether the verdict holds nothing against the fixed service.
func (c knownCase) clearsFix(r result) bool {
	return r.Fixed.Status == checker.Pass || r.Fixed.ByStore && c.LossyStore != ""
}

// accepts reports whether a result is at least as good as the case is known to be.
func (c knownCase) accepts(r result) bool {
	hasVerdicts := r.Buggy.Status != "" && r.Fixed.Status != ""
	isRefused := c.Miss != "" && r.Buggy.Refused && r.Fixed.Refused
	return isRefused || hasVerdicts && (r.isCaught() || c.Miss != "") && c.clearsFix(r)
}

// describe returns Markdown for the outcomes of the two versions.
func (c knownCase) describe(r result) (buggy, fixed string) {
	var fixedCause string
	if r.Fixed.Refused {
		fixedCause = c.Miss
	}
	fixed = r.Fixed.describe(c.clearsFix(r), fixedCause)
	if r.Fixed.ByStore && c.clearsFix(r) {
		fixed += ", and blames the store. " + c.LossyStore
	}
	return r.Buggy.describe(r.isCaught(), c.Miss), fixed
}

func (o outcome) describe(isRight bool, knownCause string) string {
	words := map[checker.Status]string{checker.Pass: "passes", checker.Fail: "fails", checker.Inconclusive: "inconclusive"}
	text := cmp.Or(words[o.Status], "no verdict")
	if o.Fault != "" {
		text += " at `" + o.Fault + "`"
	}
	text = fmt.Sprintf("%s, %d s", text, o.Seconds)
	switch {
	case isRight:
		return text
	case knownCause == "" || o.Status == "" && !o.Refused:
		return "**Wrong:** " + text
	}
	return "**Known to be wrong:** " + text + ". " + knownCause
}
