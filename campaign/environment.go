package campaign

import "pestle/reports"

// Environment describes this build and the machine it runs on. The target version is left
// empty.
func Environment() reports.Environment { return environment("") }
