//det:ring0

package target

func beanstalkd() Kind {
	return Kind{
		Name: "beanstalkd", port: 11300, About: "beanstalkd, a work queue",
		product: "beanstalkd",
		risks: []risk{
			{setting: "binlog", values: []string{"none"}, after: BrokerEnded, why: "keeps jobs only in memory", remedy: "always", change: "start beanstalkd with -b DIR -f 0"},
			{setting: "binlog", values: []string{"50ms"}, after: PowerWasLost, why: "acknowledges a job before it is synced, so a power loss can lose it", remedy: "always", change: "start beanstalkd with -f 0"},
		},
		Logins:       Logins{Advice: "its protocol has no login, so only the TLS keys apply, for a tunnel in front of it"},
		Model:        "A single beanstalkd server. It has no topics, so each channel is a tube, and a producer puts every message into all tubes.",
		Installation: "`pestle systems install` unpacks the beanstalkd package from apt, so it requires Debian or Ubuntu. If no release is installed, Pestle uses the `beanstalkd` on `PATH`.",
		Nodes:        []int{1},
		Versions:     true,
		Settings: []Setting{
			{Name: "binlog", About: "when the server syncs its binlog: before every response (always) or at most every 50 ms (50ms); none disables the binlog", Choices: []string{"always", "50ms", "none"}, AtStart: true},
			thresholdsSetting("the binlog has files of 32 KiB"),
		},
		Can: []Capability{Defer, Lease, Requeue, RequeueDelay, Forget, Touch, Credit, LateSubscriber, LateChannel},
		Cannot: clientLibraryLimits().
			and("this system has no atomic batch publish", Batch).
			and("a tube can be paused, but neither emptied nor deleted", Operate).
			and(oneBroker, Leader, MetadataLeader, PeerLinks, Wipe, Replace),
	}
}
