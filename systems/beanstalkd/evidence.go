package beanstalkd

import "pestle/systems"

// LogPatterns implements systems.LogClassifier. beanstalkd prints only warnings and errors,
// without a time stamp or level.
func (System) LogPatterns() systems.LogPatterns {
	return systems.LogPatterns{
		Serious: []string{`unexpected EOF`, `may be missing`, `errors reading`, `disabling (wal|binlog)`, `job \d+ .*(too big|invalid|bad)`, `unknown version`},
		Error:   []string{`beanstalkd: \S+\.c:\d+ in `},
	}
}
