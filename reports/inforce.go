package reports

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"pestle/checker"
	"pestle/internal/format"
	"pestle/systems/target"
)

// This file words the settings that were in force, and the hints that follow from them.

// describeOrigin returns a phrase that says who decided a property.
func describeOrigin(p target.Property) string {
	switch {
	case p.Unknown != "":
		return p.Unknown
	case p.Origin == target.FromScenario:
		return "the scenario's " + p.Source
	case p.Policy:
		return "your policy " + p.Source
	case p.Origin == target.FromTopic:
		return "your " + p.Source
	case p.Origin == target.FromBroker && p.Key != "":
		return "the broker's " + p.Key
	case p.Origin == target.FromBroker:
		return "the broker"
	}
	return "Pestle's choice"
}

// describeKind returns a phrase for some of the owner's topics.
func describeKind(k target.TopicKind) string {
	if len(k.Topics) == 0 {
		if i := slices.IndexFunc(k.Properties, func(p target.Property) bool { return p.Policy }); i >= 0 {
			return "a new one under your policy " + k.Properties[i].Source
		}
		return "a new one with the broker's defaults"
	}
	text := "your " + strings.Join(k.Topics, ", ")
	if k.More > 0 {
		text += " and " + strconv.Itoa(k.More) + " more"
	}
	return text
}

// twinSentences says what the workload's topic was a twin of, and what it was not. s may be nil.
func twinSentences(s *target.Setup) (list []string) {
	if s == nil || s.Twin == nil {
		return nil
	}
	twin := s.Twin
	if len(twin.Properties) > 0 {
		recorded := ""
		if s.Replayed {
			recorded = ", as an earlier run recorded it"
		}
		list = append(list, "The topic is like "+describeKind(twin.TopicKind)+recorded+".")
	}
	switch {
	case twin.Unseen == "":
	case len(twin.Topics) == 0:
		list = append(list, "Your own topics were not seen: "+twin.Unseen+".")
	default:
		list = append(list, "Some of your settings were not seen: "+twin.Unseen+".")
	}
	for _, p := range twin.Uncopied {
		if own, has := twin.Properties.Find(p.Name); has {
			list = append(list, "It has "+p.Name+"="+own.Value+", because this workload cannot run with "+p.Value+".")
		}
	}
	return list
}

// untestedKinds returns a sentence about the owner's other kinds of topics, or "".
func untestedKinds(s *target.Setup) string {
	const named = 3
	if s == nil || s.Twin == nil || len(s.Twin.Untested) == 0 {
		return ""
	}
	var names []string
	for _, k := range s.Twin.Untested {
		names = append(names, describeKind(k))
	}
	if len(names) > named {
		names = append(names[:named], format.Counted(int64(len(names)-named), "more kind"))
	}
	text := "Not tested: " + strings.Join(names, "; ") + "."
	if slices.ContainsFunc(s.Twin.Untested, func(k target.TopicKind) bool { return k.Why == "" }) {
		text += " Consecutive seeds take the kinds in turn."
	}
	return text
}

// describeTwin says which of the owner's topics the run stands for. s may be nil.
func describeTwin(s *target.Setup) string {
	return strings.TrimSpace(strings.Join(twinSentences(s), " ") + " " + untestedKinds(s))
}

// describeMainSettings lists the settings that decide whether messages are safe. s may be nil.
func describeMainSettings(s *target.Setup) string {
	if s == nil {
		return ""
	}
	var main target.Properties
	for _, row := range s.Settings {
		if row.Matters {
			main = append(main, row.Property)
		}
	}
	return main.String()
}

// settingsInForce returns a line for each setting, with its origin.
func (s *summary) settingsInForce() (text string) {
	if s.run.Setup == nil {
		return ""
	}
	label := "settings"
	for _, row := range s.run.Setup.Settings {
		text += labelled(label, target.Properties{row.Property}.String()+onBrokers(row)+" ("+describeOrigin(row.Property)+")")
		label = ""
	}
	return text
}

func onBrokers(row target.InForce) string {
	if len(row.Brokers) == 0 {
		return ""
	}
	return " on " + strings.Join(row.Brokers, ", ")
}

// setupView is the page's section about the settings.
type setupView struct {
	Sentences []string
	Settings  []settingRow
	Uncopied  []settingRow
	Untested  []settingRow
}

type settingRow struct{ Name, Value, Origin string }

// newSetupView returns nil if no settings were read.
func newSetupView(s *target.Setup) *setupView {
	if s == nil {
		return nil
	}
	v := &setupView{Sentences: twinSentences(s)}
	for _, row := range s.Settings {
		origin := describeOrigin(row.Property)
		if strings.Contains(row.File, ":") {
			origin += ", " + row.File
		}
		v.Settings = append(v.Settings, settingRow{row.Name, cmp.Or(row.Value, "unknown") + onBrokers(row), origin})
	}
	if s.Twin == nil {
		return v
	}
	for _, p := range s.Twin.Uncopied {
		v.Uncopied = append(v.Uncopied, settingRow{p.Name, p.Value, describeOrigin(p)})
	}
	for _, k := range s.Twin.Untested {
		v.Untested = append(v.Untested, settingRow{describeKind(k), k.Properties.String(), cmp.Or(k.Why, "another seed tests it")})
	}
	return v
}

// explainingDangers returns the settings in force that may explain the failure. An eviction that was seen
// explains it alone. Those that follow from target.settings on Pestle's own brokers have hints of their own.
func (f *brokerFailure) explainingDangers() []target.Endangered {
	if f.setup == nil {
		return nil
	}
	t, outage := f.plan.Target, f.outage()
	return slices.DeleteFunc(t.DangersIn(f.setup), func(d target.Endangered) bool {
		isEviction := d.Danger.After == target.NoOutage
		return isEviction != f.evicted || d.Danger.After > outage || !t.ConfiguredByOwner() && d.Source != target.FlagsKey
	})
}

// hintAtLoss adds a hint for each setting that may explain a loss of messages.
func (f *brokerFailure) hintAtLoss(d *Diagnosis) {
	dangers := f.explainingDangers()
	if slices.ContainsFunc(dangers, func(e target.Endangered) bool { return e.Danger.LosesMessages() }) {
		d.hintAt(dangers) // all of them, so that the next run does not fail for the rest
	}
	switch t := f.plan.Target; {
	case f.evicted:
	case f.setup != nil && t.ConfiguredByOwner():
		d.Remedies = append(d.Remedies, t.LossyClientSettings(f.outage())...)
	default:
		d.Remedies = append(d.Remedies, t.LossySettings(f.outage())...)
	}
}

// hintAtStall adds a hint for each setting that may explain why a client was not served without one broker.
func (f *brokerFailure) hintAtStall(d *Diagnosis) {
	if f.setup != nil && checker.IsAboutFailover(f.first.Code) {
		d.hintAt(f.plan.Target.StallsIn(f.setup))
	}
}

// NeedsEveryBroker returns a warning for each setting that keeps clients waiting while one broker is down. A run
// can pass with it, if its outage hits another broker.
func NeedsEveryBroker(t target.Target, s *target.Setup) (warnings []string) {
	if s == nil || !t.ConfiguredByOwner() {
		return nil
	}
	for _, e := range t.StallsIn(s) {
		warnings = append(warnings, describeDanger(e))
	}
	return warnings
}

func (d *Diagnosis) hintAt(dangers []target.Endangered) {
	for _, e := range dangers {
		d.Remedies = append(d.Remedies, describeDanger(e))
		d.IsOwners = d.IsOwners || e.IsOwners()
	}
}

// describeDanger names a setting in its owner's words, with its place, its harm and its remedy.
func describeDanger(d target.Endangered) string {
	if d.Unknown != "" {
		return "The setting " + d.Name + onBrokers(*d.InForce) + " is unknown (" + d.Unknown + "). By default it " + d.Danger.Why + ". " + d.Danger.Remedy
	}
	var place []string
	if d.Origin != target.FromBroker || d.Policy {
		place = append(place, describeOrigin(d.Property))
	}
	switch {
	case strings.Contains(d.File, ":"):
		place = append(place, d.File)
	case d.File != "":
		place = append(place, "the broker reports it; no line of "+d.File+" or the brokers' other files sets it")
	case place == nil:
		place = append(place, "the broker reports it")
	}
	return "The setting " + d.OwnersKey() + "=" + d.Value + onBrokers(*d.InForce) + " (" + strings.Join(place, ", ") + ") " + d.Danger.Why + ". " + d.Danger.Remedy
}
