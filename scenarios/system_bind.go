//det:ring0

package scenarios

import (
	"fmt"
	"slices"
	"strconv"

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
	r := newReader(v)
	promises, peers := root.At("promises"), root.At("peers")
	d := &target.Description{
		Name: v.Text("name"), About: v.Text("about"), Dir: dir, Nodes: []int{1},
		Start: r.Command("start", root.At("start")), Client: r.Command("client", root.At("client")), Prepare: r.Command("prepare", root.At("prepare")),
		Env: r.Mapping("env", root.At("env")), Files: r.Mapping("files", root.At("files")),
		Peers:       target.PeerList{Each: []string{"{peer}"}, Separator: ",", Self: r.Flag("peers.self", peers.At("self"))},
		StartWithin: v.Number("start_within"),
		StopCodes:   r.codes("stop_codes", root.At("stop_codes")),
		Promises: target.DescribedPromises{
			Order:             v.Text("promises.order"),
			Available:         r.Flag("promises.available", promises.At("available")),
			Punctual:          r.Flag("promises.punctual", promises.At("punctual")),
			CountsAttempts:    r.Flag("promises.counts_attempts", promises.At("counts_attempts")),
			AtomicBatches:     r.Flag("promises.atomic_batches", promises.At("atomic_batches")),
			UniquePositions:   r.Flag("promises.unique_positions", promises.At("unique_positions")),
			SurvivesPowerLoss: r.Flag("promises.survives_power_loss", promises.At("survives_power_loss")),
			Not:               r.Mapping("promises.not", promises.At("not")),
		},
	}
	phrases := func(name string) []string {
		if n := root.At("log").At(name); n != nil {
			return append([]string(nil), r.Words("log."+name, n)...) // nil if empty, as in a stored plan
		}
		return nil
	}
	d.Log = target.DescribedLog{Ignore: phrases("ignore"), Serious: phrases("serious"), Expected: phrases("expected"), Error: phrases("error")}
	if user := root.At("user"); user != nil {
		if d.User = r.Single("user", user); d.User == "" {
			r.Fail("user", "is empty; name a user, or remove the key")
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
		d.Peers.Each = r.Words("peers.each", peers.At("each"))
	} else if each := peers.At("each"); each != nil {
		d.Peers.Each = []string{r.Single("peers.each", each)}
	}
	if separator := peers.At("separator"); separator != nil {
		d.Peers.Separator = r.Single("peers.separator", separator)
	}
	for _, e := range settings {
		d.Settings = append(d.Settings, r.setting(e.Name, e.Value.At("choices")))
	}
	if r.Err != nil {
		return nil, r.Err
	}
	if key, why := systemContradiction(d); key != "" {
		return nil, v.Contradiction(key, "%s", why)
	}
	return d, nil
}

// systemReader reads the free-form values of a system file or a scenario.
type systemReader struct{ form.FreeReader }

func newReader(v form.Values) *systemReader { return &systemReader{form.FreeReader{Values: v}} }

// codes reads a list of exit codes.
func (r *systemReader) codes(path string, n *form.Node) (codes []int) {
	items, ok := n.Items()
	if n != nil && !ok {
		r.Fail(path, "must be a list of exit codes, such as [1]")
	}
	for i, item := range items {
		at := form.Join(path, strconv.Itoa(i))
		code, ok := form.ParseInt(r.Single(at, item))
		if !ok || code < 1 || code > 255 {
			r.Fail(at, "must be an exit code from 1 to 255")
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
		s.Choices = r.Words(path, choices)
	} else if !isMapping {
		r.Fail(path, "must be %s", r.Keys.Must(path).Wanted())
	}
	for _, e := range entries {
		if why := choiceRefusal(e.Name); why != "" {
			r.Fail(path, "%s", why)
			continue
		}
		s.Choices, s.Arguments = append(s.Choices, e.Name), append(s.Arguments, r.Words(form.Join(path, e.Name), e.Value))
	}
	return s
}
