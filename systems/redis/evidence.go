package redis

import "pestle/systems"

// LogPatterns implements systems.LogClassifier. Redis has no level for errors, and logs
// some routine events as warnings.
func (System) LogPatterns() systems.LogPatterns {
	return systems.LogPatterns{
		Ignore: []string{
			`Redis is starting`, `Redis version=`, `configuration loaded`, `server initialized`, `memory overcommit`, `transparent huge`, `TCP backlog`, `no config file specified`,
			`requested shutdown`, `ready to exit`, `received SIG(TERM|INT)`, `does not require authentication`, `sentinel ID is`, `\+monitor`,
		},
		Serious: []string{`bad file format`, `short read`, `truncating the aof`, `unexpected end of file`, `== CRITICAL ==`, `can.t recover from`, `wrong (RDB )?(checksum|signature)`},
		Expected: []string{
			`connection with (master|replica) .*lost`, `error condition on socket`, `timeout connecting`, `MASTER timeout`, `# [+-][a-z-]+ `, `unable to connect to MASTER`,
			`setting secondary replication ID`, `CONFIG REWRITE executed`, `master replication ID changed`, `disconnecting timedout replica`,
		},
		Error: []string{`# .*\b(error|failed|can.t)\b`},
	}
}
