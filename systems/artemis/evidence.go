package artemis

import "pestle/systems"

// LogPatterns implements systems.LogClassifier.
func (System) LogPatterns() systems.LogPatterns {
	return systems.LogPatterns{
		Serious:  []string{`critical IO error`, `critical analyzer`, `which does not exist`, `cannot find (message|record)`, `duplicate record`, `journal.*(damaged|invalid)`},
		Expected: []string{`client connection failed`, `cleared up resources`, `connection failure`, `did not receive data from`},
	}
}
