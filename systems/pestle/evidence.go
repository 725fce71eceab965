package pestle

import "pestle/systems"

// LogPatterns implements systems.LogClassifier.
func (System) LogPatterns() systems.LogPatterns {
	return systems.LogPatterns{
		Ignore:   []string{`is not protected`, `was replaced or removed`, `group state changed.*state=(healthy|electing)\b.*previous`},
		Serious:  []string{`quarantin`, `damaged`},
		Expected: []string{`peer is unreachable`, `group state changed`, `lost contact with`, `disconnecting consumers`, `closing a client connection`, `not a member of this cluster`},
	}
}
