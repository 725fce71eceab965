//det:ring0

package target

// thresholds is the name of the setting that makes a broker reorganise its files within seconds.
const thresholds = "thresholds"

// thresholdsSetting returns that setting. low says what a broker does with low thresholds.
func thresholdsSetting(low string) Setting {
	return Setting{
		Name: thresholds, Choices: []string{"default", "low"}, Unlisted: true,
		About: "with low, " + low + "; plans for an image, a Compose project or an existing cluster leave this setting out",
	}
}

// LowThresholds reports whether the brokers are to rewrite logs, take snapshots and roll segments
// much more often than by default.
func (t Target) LowThresholds() bool { return t.Settings[thresholds] == "low" }

// Ignores reports whether plans leave a setting out because Pestle cannot apply it to these
// brokers. No guarantee depends on such a setting.
func (t Target) Ignores(setting string) bool {
	return setting == thresholds && t.Description == nil && (len(t.Running) > 0 || t.Address != "" || t.Image != "")
}
