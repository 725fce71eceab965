//det:ring0

package target

import (
	"cmp"
	"slices"
	"strings"
)

// Outage is the worst that happened to the brokers of a run.
type Outage int

// Values of an Outage. Each includes the earlier ones.
const (
	NoOutage     Outage = iota
	BrokerEnded         // a broker was killed, stopped or cut off
	PowerWasLost        // a broker lost power
	Blackout            // all brokers were without power at the same time
)

// risk is a configuration that is known to lose acknowledged messages.
type risk struct {
	setting string
	values  []string
	after   Outage // the mildest outage that loses messages
	cluster bool   // it matters only with several brokers
	unless  string // a flag that removes the risk, or ""

	isReadBack bool // a Danger covers it, in the owner's words

	// remedy is a value of the setting, and why is then a clause whose subject is the setting.
	// Otherwise both are sentences.
	why, remedy string
	change      string // for a remedy that is a value: what an owner does to get it, as an imperative clause
}

// LossySettings returns a sentence or two for each setting that is known to lose acknowledged
// messages in an outage. They name the setting and its remedy.
func (t Target) LossySettings(outage Outage) []string { return t.describeRisks(outage, true) }

// LossyClientSettings is LossySettings without those that Target.Dangers covers.
func (t Target) LossyClientSettings(outage Outage) []string { return t.describeRisks(outage, false) }

// SaferSettings returns the remedies of LossySettings that are scenario keys, each as path=value.
func (t Target) SaferSettings(outage Outage) (list []string) {
	for _, r := range t.findRisks(outage, true) {
		if r.safer != "" {
			list = append(list, r.safer)
		}
	}
	return list
}

func (t Target) describeRisks(outage Outage, withReadBack bool) (list []string) {
	for _, r := range t.findRisks(outage, withReadBack) {
		if r.safer != "" {
			r.text += " To test that, use --set " + r.safer + "."
		}
		list = append(list, r.text)
	}
	return list
}

// takenRisk is a risk that a target has.
type takenRisk struct {
	text  string // sentences
	safer string // the remedy as path=value, or "" if the text has it
}

func (t Target) findRisks(outage Outage, withReadBack bool) (list []takenRisk) {
	k, _ := Find(t.Kind) // an unknown kind has no risks
	if t.Durability == "memory" && outage >= BrokerEnded {
		list = append(list, takenRisk{"The setting durability=memory acknowledges a message before it is on disk. In production, start the broker with --durability=fsync.", "target.durability=fsync"})
	}
	for _, r := range k.risks {
		if r.isReadBack && !withReadBack {
			continue
		}
		value := t.Settings[r.setting]
		at := slices.IndexFunc(k.Settings, func(s Setting) bool { return s.Name == r.setting })
		if value == "" {
			value = k.Settings[at].Choices[0]
		}
		unknown := (k.Settings[at].AtStart || r.unless != "") && t.ConfiguredByOwner()
		removed := r.unless != "" && strings.Contains(strings.Join(t.Flags, "="), r.unless)
		if !slices.Contains(r.values, cmp.Or(t.Choice(r.setting), value)) || outage < r.after || r.cluster && t.Size() == 1 || unknown || removed {
			continue
		}
		if slices.Contains(k.Settings[at].Choices, r.remedy) {
			list = append(list, takenRisk{"The setting " + r.setting + "=" + value + " " + r.why + ". In production, " + r.change + ".", "target.settings." + r.setting + "=" + r.remedy})
		} else {
			list = append(list, takenRisk{text: r.why + ". " + r.remedy})
		}
	}
	return list
}

// Product returns the system's name for use in a sentence, such as "Redis".
func (t Target) Product() string {
	k, _ := Find(t.Kind)
	if k.product != "" {
		return k.product
	}
	return strings.TrimPrefix(t.Kind, FilePrefix)
}
