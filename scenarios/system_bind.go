//det:ring0

package scenarios

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"pestle/internal/form"
	"pestle/systems/target"
)

// bindSystem builds a Description from the YAML tree of a system file in the directory dir.
// An error gives the position in the file.
func bindSystem(root *form.Node, dir string) (*target.Description, error) {
	var names []string
	settings, _ := root.At("settings").Entries()
	if len(settings) > maxSystemEntries {
		return nil, fmt.Errorf("%s: there are %d settings; at most %d are allowed", root.At("settings").Where(), len(settings), maxSystemEntries)
	}
	for _, e := range settings {
		if why := settingNameRefusal(e.Name); why != "" {
			return nil, fmt.Errorf("%s: the name of the setting %.64q %s", e.Where, e.Name, why)
		}
		if _, isMapping := e.Value.Entries(); !isMapping {
			return nil, fmt.Errorf("%s: settings.%s must be a mapping, such as {choices: [always, never]}", e.Where, e.Name)
		}
		names = append(names, e.Name)
	}
	v, err := form.Check(systemKeys(distinct(names)), root, "system file")
	if err != nil {
		return nil, err
	}
	r := &systemReader{Values: v}
	promises, peers := root.At("promises"), root.At("peers")
	d := &target.Description{
		Name: v.Text("name"), About: v.Text("about"), Dir: dir, Nodes: []int{1},
		Start: r.command("start", root.At("start")), Client: r.command("client", root.At("client")), Prepare: r.command("prepare", root.At("prepare")),
		Env: r.texts("env", root.At("env")), Files: r.texts("files", root.At("files")),
		Peers:       target.PeerList{Each: []string{"{peer}"}, Separator: ",", Self: r.flag("peers.self", peers.At("self"))},
		StartWithin: v.Number("start_within"),
		StopCodes:   r.codes("stop_codes", root.At("stop_codes")),
		Promises: target.DescribedPromises{
			Order:             v.Text("promises.order"),
			Available:         r.flag("promises.available", promises.At("available")),
			Punctual:          r.flag("promises.punctual", promises.At("punctual")),
			CountsAttempts:    r.flag("promises.counts_attempts", promises.At("counts_attempts")),
			AtomicBatches:     r.flag("promises.atomic_batches", promises.At("atomic_batches")),
			UniquePositions:   r.flag("promises.unique_positions", promises.At("unique_positions")),
			SurvivesPowerLoss: r.flag("promises.survives_power_loss", promises.At("survives_power_loss")),
			Not:               r.texts("promises.not", promises.At("not")),
		},
	}
	phrases := func(name string) []string {
		if n := root.At("log").At(name); n != nil {
			return append([]string(nil), r.words("log."+name, n)...) // nil if empty, as in a stored plan
		}
		return nil
	}
	d.Log = target.DescribedLog{Ignore: phrases("ignore"), Serious: phrases("serious"), Expected: phrases("expected"), Error: phrases("error")}
	if user := root.At("user"); user != nil {
		if d.User = r.text("user", user); d.User == "" {
			r.fail("user", "is empty; name a user, or remove the key")
		}
	}
	if v.Has("stop_signal") {
		d.StopSignal = v.Text("stop_signal")
	}
	if v.Has("nodes") {
		d.Nodes = nil
		for _, n := range slices.Sorted(slices.Values(v.Set("nodes"))) {
			d.Nodes = append(d.Nodes, int(n))
		}
	}
	for _, c := range v.List("can", nil) {
		d.Can = append(d.Can, target.Capability(c))
	}
	if _, isList := peers.At("each").Items(); isList {
		d.Peers.Each = r.words("peers.each", peers.At("each"))
	} else if each := peers.At("each"); each != nil {
		d.Peers.Each = []string{r.text("peers.each", each)}
	}
	if separator := peers.At("separator"); separator != nil {
		d.Peers.Separator = r.text("peers.separator", separator)
	}
	for _, e := range settings {
		d.Settings = append(d.Settings, r.setting(e.Name, e.Value.At("choices")))
	}
	if r.err != nil {
		return nil, r.err
	}
	if key, why := systemContradiction(d); key != "" {
		return nil, v.Contradiction(key, "%s", why)
	}
	return d, nil
}

// systemReader reads the values of a system file whose shapes package form does not check.
// It records their positions, and keeps the first error.
type systemReader struct {
	form.Values
	err error
}

func (r *systemReader) fail(path, format string, args ...any) {
	r.err = firstError(r.err, r.Contradiction(path, format, args...))
}

// text reads a single value. Numbers and booleans are taken as they are written.
func (r *systemReader) text(path string, n *form.Node) string {
	r.Where[path] = n.Where()
	text, ok := n.Scalar()
	if entries, _ := n.Entries(); len(entries) == 1 {
		r.fail(path, "is a mapping, because YAML reads braces that way; put a placeholder in quotes, as in %.70q", "{"+entries[0].Name+"}")
	} else if !ok {
		r.fail(path, `must be a single value; write "" for an empty one`)
	}
	return text
}

// words reads a list of single values.
func (r *systemReader) words(path string, n *form.Node) []string {
	r.Where[path] = n.Where()
	items, ok := n.Items()
	if !ok {
		r.fail(path, `must be a list with one item for each argument, such as [server, --port, "{port}"]; Pestle uses no shell, so it does not split a string at spaces`)
	}
	words := []string{}
	for i, item := range items {
		words = append(words, r.text(form.Join(path, strconv.Itoa(i)), item))
	}
	return words
}

// command reads a program and its arguments. It returns nil if the key is absent.
func (r *systemReader) command(path string, n *form.Node) []string {
	if n == nil {
		return nil
	}
	words := r.words(path, n)
	if len(words) == 0 {
		r.fail(path, "is empty; write the program and its arguments")
	}
	return words
}

// texts reads a mapping of names to single values. It returns nil if there are none.
func (r *systemReader) texts(path string, n *form.Node) map[string]string {
	entries, ok := n.Entries()
	if n != nil && !ok {
		r.fail(path, "must be %s", r.Keys.Must(form.Pattern(path)).Wanted())
	}
	if len(entries) == 0 {
		return nil
	}
	texts := map[string]string{}
	for _, e := range entries {
		if e.Name == "" || strings.ContainsFunc(e.Name, isControl) {
			r.fail(path, "has the invalid name %.64q", e.Name)
			continue
		}
		at := form.Join(path, e.Name)
		_, repeated := texts[e.Name]
		texts[e.Name] = r.text(at, e.Value)
		if r.Where[at] = e.Where; repeated {
			r.fail(at, "appears twice; remove one of them")
		}
	}
	return texts
}

// flag reads true or false, or returns the key's default.
func (r *systemReader) flag(path string, n *form.Node) bool {
	text := r.Keys.Must(form.Pattern(path)).Default
	if n != nil {
		text = strings.ToLower(r.text(path, n))
	}
	if text != "true" && text != "false" {
		r.fail(path, "is %.64q; write true or false", text)
	}
	return text == "true"
}

// codes reads a list of exit codes.
func (r *systemReader) codes(path string, n *form.Node) (codes []int) {
	items, ok := n.Items()
	if n != nil && !ok {
		r.fail(path, "must be a list of exit codes, such as [1]")
	}
	for i, item := range items {
		at := form.Join(path, strconv.Itoa(i))
		code, ok := form.ParseInt(r.text(at, item))
		if !ok || code < 1 || code > 255 {
			r.fail(at, "must be an exit code from 1 to 255")
		}
		codes = append(codes, int(code))
	}
	return codes
}

func (r *systemReader) setting(name string, choices *form.Node) target.DescribedSetting {
	s := target.DescribedSetting{Name: name, About: r.Text("settings." + name + ".about")}
	path := "settings." + name + ".choices"
	entries, isMapping := choices.Entries()
	if _, isList := choices.Items(); isList {
		s.Choices = r.words(path, choices)
	} else if !isMapping {
		r.fail(path, "must be %s", r.Keys.Must(path).Wanted())
	}
	for _, e := range entries {
		if why := choiceRefusal(e.Name); why != "" {
			r.fail(path, "%s", why)
			continue
		}
		s.Choices, s.Arguments = append(s.Choices, e.Name), append(s.Arguments, r.words(form.Join(path, e.Name), e.Value))
	}
	return s
}
