//det:ring0

package target

func beanstalkd() Kind {
	return Kind{
		Name: "beanstalkd", About: "Beanstalk, a work queue",
		Nodes:    []int{1},
		Versions: true,
		Settings: []Setting{
			{Name: "binlog", About: "when a server syncs its log of jobs: before each answer, or at most so often; none: it has no log", Choices: []string{"always", "50ms", "none"}, AtStart: true},
		},
		Can: []Capability{Defer, Lease, Requeue, RequeueDelay, Forget, Touch, Credit, LateSubscriber, LateChannel},
		Cannot: clientLibraryLimits().
			and("a tube takes one job at a time", Batch).
			and("a tube can be paused, but neither emptied nor deleted", Operate).
			and(oneBroker, Leader, MetadataLeader, PeerLinks, Wipe, Replace),
	}
}
