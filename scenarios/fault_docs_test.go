package scenarios

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/internal/form"
	"pestle/internal/form/formtest"
)

// kindIndex renders the names of the fault catalog as a Markdown list, one item per class.
func kindIndex() []byte {
	var classes []faults.Class
	links := map[faults.Class][]string{}
	for _, k := range faults.Kinds() {
		if links[k.Class] == nil {
			classes = append(classes, k.Class)
		}
		links[k.Class] = append(links[k.Class], fmt.Sprintf("[`%s`](#%[1]s)", k.Kind))
	}
	b := bytes.NewBufferString("\n")
	for _, class := range classes {
		fmt.Fprintf(b, "- **%s:** %s\n", sentence(string(class)), strings.Join(links[class], ", "))
	}
	return b.Bytes()
}

// kindSections renders the fault catalog as Markdown, one section per kind. It leaves out what
// the page says once for all kinds.
func kindSections() []byte {
	const everyWorld, everyRole = "sim, process, docker, vm", "broker, producer, consumer, application, service"
	var b bytes.Buffer
	described := map[string]string{}
	for _, k := range faults.Kinds() {
		fmt.Fprintf(&b, "\n### `%s`\n\n%s. It imitates %s.", k.Kind, sentence(k.Does), k.Imitates)
		if expected := slices.DeleteFunc(strings.Split(k.Survives, "; "), isExpectedOfAll); len(expected) > 0 {
			fmt.Fprintf(&b, " Expected: %s.", strings.Join(expected, "; "))
		}
		if k.Cluster {
			b.WriteString(" Only for clusters.")
		}
		if worlds := strings.Join(k.Worlds, ", "); worlds != everyWorld {
			fmt.Fprintf(&b, " Worlds: %s.", worlds)
		}
		if roles := roleList(k.Roles); roles != everyRole {
			fmt.Fprintf(&b, " Targets: %s.", roles)
		}
		b.WriteByte('\n')
		if lines := paramLines(k, described); len(lines) > 0 {
			fmt.Fprintf(&b, "\n- %s\n", strings.Join(lines, "\n- "))
		}
	}
	b.WriteByte('\n')
	return b.Bytes()
}

// isExpectedOfAll reports whether the page says the clause once, for all kinds.
func isExpectedOfAll(clause string) bool {
	return slices.Contains([]string{
		"all properties hold", "no acknowledged message is lost",
		"sends may time out with an unknown outcome", "unanswered sends have an unknown outcome",
	}, clause)
}

// paramLines describes the scenario keys of a kind, and only names those that many kinds share.
// A long description appears once; described has the kind at which it did.
func paramLines(k faults.Spec, described map[string]string) (lines []string) {
	isDuration := k.ForIs == "the duration of the fault" || strings.HasPrefix(k.ForIs, "the time until") ||
		k.ForIs == "the time between the process's exit and its restart"
	switch {
	case k.MaxFor == 0:
		lines = append(lines, "It takes no `for`.")
	case !isDuration:
		lines = append(lines, fmt.Sprintf("`for` (%s): %s", forBounds(k), k.ForIs))
	}
	for _, p := range k.Params {
		isShared := p.Name == "peer" || strings.HasPrefix(p.Is, "with {messages}")
		switch {
		case noKey(p):
		case isShared:
			lines = append(lines, "`"+p.Name+"`")
		case described[p.Is] != "" && len(p.Is) > 50:
			lines = append(lines, fmt.Sprintf("`%s`%s: as for `%s`", p.Name, paramValue(p), described[p.Is]))
		default:
			described[p.Is] = string(k.Kind)
			lines = append(lines, fmt.Sprintf("`%s`%s: %s", p.Name, paramValue(p), p.Is))
		}
	}
	return lines
}

func sentence(s string) string { return strings.ToUpper(s[:1]) + s[1:] }

func roleList(roles []faults.Role) string {
	var out []string
	for _, r := range roles {
		out = append(out, string(r))
	}
	return strings.Join(out, ", ")
}

// noKey reports whether a parameter has no scenario key, because it is derived or drawn.
func noKey(p faults.Param) bool { return p.Name == "side" || p.Name == "among" }

// paramValue returns the bounds of a parameter and whether it is optional, in parentheses.
func paramValue(p faults.Param) string {
	var notes []string
	if p.Unit != faults.NoNumber {
		value := formtest.Briefly(form.Key{Shape: shapeOf(p), Lo: p.Min, Hi: p.Max})
		notes = append(notes, value[strings.LastIndex(value, " ")+1:])
	}
	if p.Optional {
		notes = append(notes, "optional")
	}
	if len(notes) == 0 {
		return ""
	}
	return " (" + strings.Join(notes, ", ") + ")"
}

func shapeTable() []byte {
	var b bytes.Buffer
	b.WriteString("\n| shape | what happens | `side` in the plan |\n|---|---|---|\n")
	for _, f := range faults.Shapes() {
		fmt.Fprintf(&b, "| `%s` | %s | %s |\n", f.Shape, f.Does, cmp.Or(f.SideIs, "none"))
	}
	b.WriteByte('\n')
	return b.Bytes()
}

func pointList() []byte {
	var names []string
	for _, p := range faults.Points() {
		names = append(names, fmt.Sprintf("`%s`", p.Name))
	}
	return []byte("\n" + strings.Join(names, ", ") + "\n\n")
}
