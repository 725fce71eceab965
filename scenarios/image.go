//det:ring0

package scenarios

// OnRelease returns the scenario for the release that its target.image holds, so that seeds draw only
// the settings of that release. The error names a setting that the release lacks. It changes nothing
// in a scenario without an image, or if the release is "".
func (s Scenario) OnRelease(release string) (Scenario, error) {
	if s.Target.Image == "" || release == "" || s.mix != nil {
		return s, nil
	}
	s.Target.Version = release
	s.settings = settingsOf(s.file, s.Target)
	s.Target = s.withSettings(func(string) int64 { return 0 }).Target // each seed adapts the faults to its own settings
	return s, s.checkTarget()
}
