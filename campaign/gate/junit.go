package gate

import (
	"encoding/xml"
	"fmt"
	"io"
	"strings"

	"pestle/reports"
)

// The elements of a JUnit XML report. A test case has at most one reason.
type (
	suites struct {
		XMLName xml.Name `xml:"testsuites"`
		Suites  []suite  `xml:"testsuite"`
	}
	suite struct {
		Name     string      `xml:"name,attr"`
		Tests    int         `xml:"tests,attr"`
		Failures int         `xml:"failures,attr"`
		Errors   int         `xml:"errors,attr"`
		Skipped  int         `xml:"skipped,attr,omitempty"`
		Cases    []junitCase `xml:"testcase"`
	}
	junitCase struct {
		Class   string  `xml:"classname,attr"`
		Name    string  `xml:"name,attr"`
		Failure *reason `xml:"failure"`
		Error   *reason `xml:"error"`
		Skipped *reason `xml:"skipped"`
		Output  string  `xml:"system-out,omitempty"`
	}
	reason struct {
		Message string `xml:"message,attr"`
		Text    string `xml:",chardata"`
	}
)

// JUnit writes a decision as a JUnit test suite. Inconclusive checks and harness errors
// become errors; failed checks become failures. Warnings and gaps become skipped tests, and
// the tested hazards are the output of a passed test.
func JUnit(w io.Writer, d Decision) error {
	s := suite{Name: strings.TrimSpace("pestle gate " + d.Policy), Tests: len(d.Results)}
	for _, r := range d.Results {
		c := junitCase{Class: r.Rule, Name: r.Subject}
		// GitLab shows only the body, other readers only the message.
		why := &reason{Message: r.Text, Text: r.withNext()}
		switch r.Status {
		case reports.Passed:
		case reports.Failed:
			s.Failures++
			c.Failure = why
		default:
			s.Errors++
			c.Error = why
		}
		s.Cases = append(s.Cases, c)
	}
	for _, r := range d.remarks() {
		s.Tests++
		if r.Rule == ruleHazard {
			s.Cases = append(s.Cases, junitCase{Class: r.Rule, Name: r.Subject, Output: r.Text})
			continue
		}
		s.Skipped++
		s.Cases = append(s.Cases, junitCase{Class: r.Rule, Name: r.Subject, Skipped: &reason{Message: r.Text, Text: r.withNext()}})
	}
	data, err := xml.MarshalIndent(suites{Suites: []suite{s}}, "", "  ")
	if err == nil {
		_, err = fmt.Fprintf(w, "%s%s\n", xml.Header, data)
	}
	if err != nil {
		return fmt.Errorf("write JUnit: %w", err)
	}
	return nil
}
