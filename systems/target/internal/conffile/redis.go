package conffile

import (
	"fmt"
	"strings"

	"pestle/systems/target/maxmemory"
)

func redis() format {
	return format{
		kind: "redis", names: `redis|valkey|sentinel`, scan: scanRedis, finish: finishRedis,
		signs:   `(append(only|fsync|filename)|maxmemory[\w-]*|requirepass|daemonize|dbfilename|protected-mode|(replica|slave)of|save|bind|cluster-enabled|sentinel)[ \t]+[^=:\s]`,
		include: func(name string) string { return `include "` + DirMark + "/" + name + `"` },
		line:    `^["']?[A-Za-z][\w.-]*["']?[ \t]+([^=\s]|=\S)|^(?i:save)$`,
		usual:   `\w+-.*|(active|log|master|max|primary|rdb|unixsocket)\w*|aclfile|databases|dir|hz|include|loadmodule|pidfile|port|save|supervised|timeout|user`,
		rules: []rule{
			{addresses, `bind(-source-addr)?|port|tls-port|unixsocket\w*|protected-mode|(replica|slave|cluster)-announce-.*|rdma-.*`},
			{paths, `dir|pidfile|logfile|syslog-.*|loadmodule|cluster-config-file`},
			{peers, `(replica|slave)of`},
			{logins, `requirepass|(master|primary)(auth|user)|user|aclfile|rename-command|tls-.*`},
			{machine, `daemonize|supervised|socket-mark-id|.*[-_]cpulist`},
		},
	}
}

func scanRedis(text, _ string) ([]entry, error) {
	return scanLines(text, func(line string) (key, value string, length int) {
		if strings.HasPrefix(line, "#") {
			return "", "", 0
		}
		key, value = cutWord(line, "")
		return strings.ToLower(unquote(key)), value, len(line)
	}), nil
}

func finishRedis(c *copier) error {
	if s := c.last("sentinel"); s != nil {
		return fmt.Errorf("%s: this is the file of a sentinel, which stores no message; name the file of a server", s.where())
	}
	if c.value("cluster-enabled") == "yes" {
		return fmt.Errorf("%s: cluster-enabled makes a sharded Redis Cluster, which Pestle does not support; test one primary, with or without replicas", c.last("cluster-enabled").where())
	}
	if warning := maxmemory.Warning("Redis", c.value("maxmemory"), c.value("maxmemory-policy"), 0); warning != "" {
		c.note("%s", warning)
	}
	const primary, needed = `(replica|slave)of`, `min-(replicas|slaves)-to-write`
	switch {
	case c.last(primary) != nil && c.value(primary) != "no one":
		c.countNodes(c.last(primary))
	case c.value(needed) != "0":
		c.countNodes(c.last(needed))
	default:
		c.countNodes(nil)
	}
	return nil
}
