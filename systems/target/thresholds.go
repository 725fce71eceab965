//det:ring0

package target

import (
	"maps"
	"strings"
)

// thresholds is the name of the setting that makes a broker reorganise its files within seconds.
const thresholds = "thresholds"

// thresholdsSetting returns that setting. low says what a broker does with low thresholds.
func thresholdsSetting(low string) Setting {
	return forInstalled(Setting{Name: thresholds, Choices: []string{"default", "low"}, About: "with low, " + low})
}

// exactThresholdsSetting is thresholdsSetting for a Kind that has a fileLayout.
func exactThresholdsSetting(low string) Setting {
	s := thresholdsSetting(low + "; exact is the same, and some messages end exactly at that size")
	s.Choices = append(s.Choices, "exact")
	return s
}

// logThresholdsSetting is thresholdsSetting for a system whose low thresholds shorten the logs from which
// replicas catch up. It also applies to an image.
func logThresholdsSetting(low string) Setting {
	const scope = "; on a cluster, even seeds of faults: hazards have low unless you set a value; " +
		"plans for a configuration file, a Compose project or an existing cluster leave this setting out"
	return Setting{Name: thresholds, Choices: []string{"default", "low"}, About: "with low, " + low + scope, Unlisted: true, shortensLogs: true}
}

// forInstalled marks a setting that applies only to the brokers of an installed release.
func forInstalled(s Setting) Setting {
	s.About += "; plans for an image, a configuration file, a Compose project or an existing cluster leave this setting out"
	s.Unlisted, s.installedOnly = true, true
	return s
}

// LowThresholds reports whether the brokers are to rewrite logs, take snapshots and roll segments
// much more often than by default.
func (t Target) LowThresholds() bool {
	return t.Settings[thresholds] == "low" || t.Settings[thresholds] == "exact"
}

// WithShortLogs returns the target with small segments and early snapshots. It changes nothing that the
// scenario or the brokers' owner has decided, and nothing in a system that has no such settings.
func (t Target) WithShortLogs() Target {
	k, _ := Find(t.Kind) // an unknown kind has no settings
	_, isGiven := t.Settings[thresholds]
	switch {
	case k.Own && t.Knobs == nil && len(t.Running) == 0:
		t.Knobs = &Knobs{FileSize: 256 << 10, Cache: 256 << 10, Log: 256 << 10}
	case !isGiven && t.canShortenLogs():
		t = t.with(thresholds, "low")
		t.ThresholdsDrawn = true
	}
	return t
}

// canShortenLogs reports whether Pestle can apply a logThresholdsSetting to these brokers.
func (t Target) canShortenLogs() bool {
	isRedpanda := strings.Contains(t.Image, "redpanda") // it has none of Kafka's properties
	return t.describeSetting(thresholds).shortensLogs && !t.ConfiguredByOwner() && !isRedpanda
}

// StatedSettings returns the settings without the one that WithShortLogs has added. No guarantee depends
// on that one, so it makes no other configuration of the system.
func (t Target) StatedSettings() map[string]string {
	stated := maps.Clone(t.Settings)
	if t.ThresholdsDrawn {
		delete(stated, thresholds)
	}
	return stated
}

// fileLayout describes the files of messages that a broker with low thresholds writes.
type fileLayout struct {
	size     int  // the bytes at which the broker starts a new file
	overhead int  // the fixed bytes of a record beside the body
	named    bool // whether a record also has the topic's name and the message's id
}

// FillingBody returns the size in bytes of a message body that fills one of the broker's files, and
// whether the length of the message's id must still be subtracted. The size is 0 unless the setting
// thresholds is exact.
func (t Target) FillingBody(topic string) (size int, withID bool) {
	if t.Settings[thresholds] != "exact" {
		return 0, false
	}
	k, _ := Find(t.Kind) // an unknown kind has no layout
	size = k.files.size - k.files.overhead
	if k.files.named {
		size -= len(topic)
	}
	return size, k.files.named
}

// Ignores reports whether plans leave a setting out because Pestle cannot apply it to these
// brokers. No guarantee depends on such a setting.
func (t Target) Ignores(setting string) bool {
	installed := len(t.Running) == 0 && t.Image == "" && t.Config == nil
	if installed || t.Description != nil {
		return false
	}
	if setting == thresholds {
		return !t.canShortenLogs()
	}
	return t.describeSetting(setting).installedOnly
}
