package main

import (
	"errors"
	"strings"

	"pestle/internal/format"
)

const subjectUsage = "`label` of what is tested, such as a commit; the gate can require it"

// subjectLabel is the value of --subject. It refuses an empty label, because an unset variable
// in a pipeline would otherwise turn the gate's check off.
type subjectLabel string

func (l *subjectLabel) String() string { return string(*l) }
func (l *subjectLabel) Type() string   { return "string" }

func (l *subjectLabel) Set(text string) error {
	if text = strings.TrimSpace(text); text == "" || len(text) > 200 || format.Printable(text) != text {
		return errors.New("must be one line of 1 to 200 bytes, such as a commit")
	}
	*l = subjectLabel(text)
	return nil
}
