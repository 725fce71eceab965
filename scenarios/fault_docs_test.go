package scenarios

import (
	"bytes"
	"fmt"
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

// kindSections renders the fault catalog as Markdown, one section per kind.
func kindSections() []byte {
	var b bytes.Buffer
	for _, k := range faults.Kinds() {
		fmt.Fprintf(&b, "\n### `%s`\n\n%s.\n\n", k.Kind, sentence(k.Does))
		fmt.Fprintf(&b, "- **Imitates:** %s.\n- **Expected behaviour:** %s.\n", k.Imitates, k.Survives)
		switch {
		case k.Class == faults.OfOperation:
			b.WriteString("- **Fault model:** it is an [operation](#operations).\n")
		case k.Cluster && !k.Loses():
			b.WriteString("- **Fault model:** only for clusters, and affects only traffic between brokers.\n")
		case k.Cluster:
			b.WriteString("- **Fault model:** only for clusters. Over a whole run, it may hit only a minority of the brokers.\n")
		case k.Loses():
			b.WriteString("- **Fault model:** it can destroy a broker's copy of a message, which limits [what can be required](#a-single-broker).\n")
		case k.TakesAway:
			b.WriteString("- **Fault model:** it takes a broker [away](#a-cluster).\n")
		}
		fmt.Fprintf(&b, "- **Worlds:** %s. **Targets:** %s.\n", strings.Join(k.Worlds, ", "), roleList(k.Roles))
		b.WriteString("\n| parameter | value | meaning |\n|---|---|---|\n")
		if k.MaxFor > 0 {
			fmt.Fprintf(&b, "| `for` | duration or range, %s | %s |\n", forBounds(k), k.ForIs)
		} else {
			fmt.Fprintf(&b, "| `for` | none | %s |\n", k.ForIs)
		}
		for _, p := range k.Params {
			fmt.Fprintf(&b, "| `%s` | %s | %s |\n", p.Name, paramValue(p), p.Is)
		}
	}
	b.WriteByte('\n')
	return b.Bytes()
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

func paramValue(p faults.Param) string {
	var value string
	switch {
	case noKey(p):
		return "only in plans, not a scenario key"
	case p.Name == "shape":
		value = "see the [shapes](#shapes-of-a-partition)"
	case p.Name == "program":
		value = "a path"
	case p.Name == "run", p.Name == "heal":
		value = "a list of words"
	case p.Name == "peer":
		value = "written like `target`"
	case p.Unit == faults.NoNumber:
		value = "a word"
	default:
		value = formtest.Briefly(form.Key{Shape: shapeOf(p), Lo: p.Min, Hi: p.Max})
	}
	if p.Optional {
		value += "; optional"
	}
	return value
}

func shapeTable() []byte {
	var b bytes.Buffer
	b.WriteString("\n| shape | what happens | `side` in the plan |\n|---|---|---|\n")
	for _, f := range faults.Shapes() {
		side := f.SideIs
		if side == "" {
			side = "none"
		}
		fmt.Fprintf(&b, "| `%s` | %s | %s |\n", f.Shape, f.Does, side)
	}
	b.WriteByte('\n')
	return b.Bytes()
}

func pointTable() []byte {
	var b bytes.Buffer
	b.WriteString("\n| point | passed when |\n|---|---|\n")
	for _, p := range faults.Points() {
		fmt.Fprintf(&b, "| `%s` | %s |\n", p.Name, p.When)
	}
	b.WriteByte('\n')
	return b.Bytes()
}
