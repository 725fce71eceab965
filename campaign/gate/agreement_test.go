package gate

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pestle/campaign/archive"
	"pestle/campaign/internal/overview"
	"pestle/campaign/result"
	"pestle/campaign/stored"
	"pestle/checker"
	"pestle/internal/testsize"
	"pestle/reports"
)

// truth is what some drawn runs showed, worked out without the code under test.
type truth struct {
	records []result.Record
	runs    map[string]int64  // by fingerprint, the runs that show it
	hazards map[string]string // by name, the status
	policy  string
	open    map[string]bool // the fingerprints and properties that no waiver allows
}

var (
	drawnProperties = []string{checker.NoDataLoss, checker.MessageOrdering, checker.ConsumerProgress}
	drawnHazards    = []string{"node-crash", "partition", "lease-expiry", "read-error"}
)

func drawTruth(random *rand.Rand) truth {
	x := truth{runs: map[string]int64{}, hazards: map[string]string{}, open: map[string]bool{}}
	causes := slices.Concat(causesOf(drawnProperties[0])[:2], causesOf(drawnProperties[1])[:1], causesOf(drawnProperties[2])[:1])
	for range 4 + random.IntN(4) {
		shown := slices.DeleteFunc(slices.Clone(causes), func(checker.Cause) bool { return random.IntN(4) > 0 })
		r := runs(1, reports.Passed)[0]
		if len(shown) > 0 {
			r = violating(1, shown...)[0]
		}
		for _, c := range shown {
			x.runs[c.Fingerprint]++
		}
		x.drawHazards(random, &r)
		x.records = append(x.records, r)
	}
	x.policy = fmt.Sprintf("targets: [{kind: pestle, seeds: 4, properties: [%s]}]\n", strings.Join(drawnProperties, ", "))
	waived := causes[random.IntN(len(causes))]
	if x.runs[waived.Fingerprint] > 0 {
		x.policy += fmt.Sprintf("allowed: [{scenario: swarm, finding: %q, until: fixed, owner: jo, reason: known}]\n", waived.Fingerprint)
	}
	for _, c := range causes {
		if x.runs[c.Fingerprint] > 0 && c.Fingerprint != waived.Fingerprint {
			x.open[c.Fingerprint], x.open[c.Property] = true, true
		}
	}
	return x
}

func (x truth) drawHazards(random *rand.Rand, r *result.Record) {
	order := []string{"", "untested", "tested", "suspected", "failed"}
	var failures reports.HazardFailures
	r.Hazards = nil
	for _, name := range drawnHazards {
		h, status := checker.Hazard{Name: name}, "untested"
		if random.IntN(5) == 0 {
			h.Tested, h.Count, status = true, 1, "tested"
		}
		switch blame := random.IntN(8); {
		case r.Outcome != reports.Failed:
		case blame == 0:
			failures.Failed, status = append(failures.Failed, name), "failed"
		case blame == 1:
			failures.Suspected, status = append(failures.Suspected, name), "suspected"
		}
		r.Hazards = append(r.Hazards, h)
		x.hazards[name] = order[max(slices.Index(order, status), slices.Index(order, x.hazards[name]))]
	}
	if r.Outcome == reports.Failed {
		r.Violations[0].Explanation = &reports.Explanation{HazardFailures: failures}
	}
}

func TestEveryFormatGivesTheSameStatus(t *testing.T) {
	for seed := range testsize.Pick[uint64](5, 25) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			x := drawTruth(rand.New(rand.NewPCG(seed, 0)))
			c, records := summarized(x.records)
			dir := filepath.Join(t.TempDir(), "night")
			x.checkHistory(t, dir, records)
			x.checkCampaign(t, dir, c.Campaign)
			x.checkDecision(t, decided(t, x.policy, today, c))
		})
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (x truth) checkHistory(t *testing.T, dir string, records []result.Record) {
	lines, err := json.Marshal(stored.Identity{Schema: result.Schema, Scenarios: []stored.Scenario{{Name: "swarm", World: "sim"}}})
	must(t, err)
	lines = append(lines, '\n')
	for _, r := range records {
		r.PlanHash = fmt.Sprint(r.Seed)
		lines, err = result.AppendRecord(lines, r)
		must(t, err)
	}
	must(t, os.Mkdir(dir, 0o755))
	must(t, os.WriteFile(filepath.Join(dir, stored.ResultsName), lines, 0o644))
	a, err := archive.Open(filepath.Dir(dir))
	must(t, err)
	defer func() { must(t, a.Close()) }()
	must(t, a.Take(dir))
	series, err := a.Lines()
	must(t, err)
	got := map[string]int64{}
	for _, f := range series[0].Findings {
		got[f.Fingerprint] = f.Met
	}
	if fmt.Sprint(got) != fmt.Sprint(x.runs) {
		t.Errorf("the history has the findings %v, want %v", got, x.runs)
	}
}

func (x truth) checkCampaign(t *testing.T, dir string, c result.Campaign) {
	got := map[string]int64{}
	for _, f := range c.Findings {
		got[f.Fingerprint] = f.Rate.K
	}
	if fmt.Sprint(got) != fmt.Sprint(x.runs) {
		t.Errorf("campaign.json has the findings %v, want %v", got, x.runs)
	}
	var terminal strings.Builder
	must(t, result.VerboseSummary(&terminal, dir, c, false))
	for fingerprint, n := range x.runs {
		if !strings.Contains(terminal.String(), fmt.Sprintf("(fingerprint %s)\n  rate      %d of", fingerprint, n)) {
			t.Errorf("the terminal lacks %s in %d runs:\n%s", fingerprint, n, &terminal)
		}
	}
	_, hazards, _ := strings.Cut(terminal.String(), "hazards tested:")
	x.checkHazards(t, "the campaign's summary", func(name string) string { return statusInText(hazards, "hazards not tested:", name) })
	x.checkHazards(t, "campaign.json", func(name string) string { return statusInList(c.Scenarios[0].Hazards, name) })
	c.Scenarios[0].Subject = new(part{Scenario: &c.Scenarios[0]}.tested())
	must(t, overview.Write(dir, c))
	page, err := os.ReadFile(filepath.Join(dir, reports.ReportName))
	must(t, err)
	x.checkHazards(t, "the campaign's page", func(name string) string { return statusOnPage(string(page), name) })
}

func (x truth) checkDecision(t *testing.T, d Decision) {
	render := func(write func(io.Writer, Decision) error) string {
		var out bytes.Buffer
		must(t, write(&out, d))
		return out.String()
	}
	page := render(func(w io.Writer, d Decision) error { return HTML(w, d, func(string) string { return "" }) })
	_, untested, _ := strings.Cut(render(Summary), "\nnot tested ")
	_, markdown, _ := strings.Cut(strings.ReplaceAll(render(Markdown), `\`, ""), "**Hazards tested:**")
	x.checkHazards(t, "gate.json", func(name string) string { return statusInList(d.Hazards[0].Hazards, name) })
	x.checkHazards(t, "the gate's page", func(name string) string { return statusOnPage(page, name) })
	untested, _, _ = strings.Cut(untested, "\n")
	for name, status := range x.hazards {
		if strings.Contains(untested, name) != (status == "untested") {
			t.Errorf("%s is %s, and the gate's summary has not tested %q", name, status, untested)
		}
	}
	x.checkHazards(t, "Markdown", func(name string) string { return statusInText(markdown, "**Not tested:**", name) })

	failed := map[string][]string{"JUnit": failedInJUnit(t, render(JUnit)), "SARIF": failedInSARIF(t, render(SARIF))}
	failed["the page"] = regexp.MustCompile(`<tr class="fail">.*?<b class="slug">[^<]*`).FindAllString(page, -1)
	failed["Markdown"] = regexp.MustCompile(`\| ✕ \| [^|]*`).FindAllString(strings.ReplaceAll(render(Markdown), `\`, ""), -1)
	for _, r := range d.Results {
		if r.Status == reports.Failed {
			failed["JSON"] = append(failed["JSON"], r.Subject)
		}
	}
	want := map[string]bool{}
	for fingerprint := range x.runs {
		want[fingerprint] = x.open[fingerprint]
	}
	for _, slug := range drawnProperties {
		want["pestle "+slug] = x.open[slug]
	}
	for name, status := range x.hazards {
		want["hazard "+name] = status == "failed" && len(x.open) > 0
	}
	for _, format := range []string{"JSON", "JUnit", "SARIF", "Markdown", "the page"} {
		for item, fails := range want {
			if got := strings.Contains(strings.Join(failed[format], "\n"), item); got != fails {
				t.Errorf("%s: failed is %v for %s; the failures are %q", format, got, item, failed[format])
			}
		}
	}
}

func (x truth) checkHazards(t *testing.T, where string, statusOf func(name string) string) {
	t.Helper()
	for name, want := range x.hazards {
		if got := statusOf(name); got != want {
			t.Errorf("%s: %s is %q, want %s", where, name, got, want)
		}
	}
}

func statusInList(list []checker.Hazard, name string) string {
	return string(list[slices.IndexFunc(list, func(h checker.Hazard) bool { return h.Name == name })].Status)
}

// statusInText reads a text that begins with the tested hazards, and has the others after a label.
func statusInText(text, label, name string) string {
	tested, _, _ := strings.Cut(strings.ReplaceAll(text, "\n    ", " "), "\n")
	_, untested, _ := strings.Cut(text, label)
	switch match := regexp.MustCompile(name + `( \((\w+)\))?`).FindStringSubmatch(tested); {
	case match == nil && strings.Contains(untested, name):
		return "untested"
	case match == nil:
		return ""
	case match[2] == "":
		return "tested"
	default:
		return match[2]
	}
}

func statusOnPage(page, name string) string {
	match := regexp.MustCompile(`<b class="slug">` + name + `</b></td><td>.*?</span> (not tested|\w+)`).FindStringSubmatch(page)
	if match == nil {
		return ""
	}
	return strings.Replace(match[1], "not ", "un", 1)
}

func failedInJUnit(t *testing.T, text string) (names []string) {
	var report suites
	must(t, xml.Unmarshal([]byte(text), &report))
	for _, c := range report.Suites[0].Cases {
		if c.Failure != nil {
			names = append(names, c.Name)
		}
	}
	return names
}

func failedInSARIF(t *testing.T, text string) (names []string) {
	var report struct {
		Runs []struct {
			Results []struct {
				Level   string
				Message struct{ Text string }
			}
		}
	}
	must(t, json.Unmarshal([]byte(text), &report))
	for _, r := range report.Runs[0].Results {
		if name, _, _ := strings.Cut(r.Message.Text, ":"); r.Level == "error" {
			names = append(names, name)
		}
	}
	return names
}
