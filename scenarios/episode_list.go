//det:ring0

package scenarios

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"pestle/faults"
	"pestle/internal/form"
)

// This file handles a scenario that lists its episodes, instead of leaving them to the seed.

// listedEpisodesDefaults gives such a scenario no other faults, and no time for them.
const listedEpisodesDefaults = "faults: []\nphases: {chaos: 1s}\n"

func listedEpisodeKeys() []form.Key {
	choice := func(name string, choices []string, about string) form.Key {
		return form.Key{Path: episodesKey + "[]." + name, Shape: form.Choice, Choices: without(choices, ""), About: about}
	}
	blow := choice("blow", asWords(blows()), "The episode's main fault. With none, a disk error heals, connections break or a stale broker catches up, and nothing else happens. A partition strikes only a repair.")
	blow.Required = true
	queue := choice("queue", asWords(queueStates()), "The state of the messages at the main fault. If connections break, there is no main fault or the victim is member, the default is held.")
	queue.Default = string(faults.Waiting)
	onOrOff := []string{"off", "on"}
	return []form.Key{
		queue,
		{Path: episodesKey + "[].messages", Shape: form.Number, Lo: 1, Hi: maxLargeBacklog, About: "The size of a large backlog. A slow broker gets fewer. By default the seed draws it. With a stale broker, it is the number of messages of 32 KiB that it misses, by default 48."},
		choice("impairment", impairments(), "What hinders the brokers or breaks their clients' connections before the main fault. The default is nothing. A stale broker is away while the others write past it, and the main fault then strikes its repair."),
		blow,
		choice("moment", moments(), "When the main fault comes. With an impairment, the default is during, or restart-inside for failing-reads. Without one, only in-recovery is allowed, which repeats the fault. With a stale broker, a thin link stretches the repair (in-repair, the default), and a slow disk may do so too (in-slow-repair). With twice-in-repair, the fault comes again for whoever leads next, as soon as that is known."),
		choice("victim", victims(), "Who gets the main fault. In a cluster, the default is all. With each, the brokers are redeployed one at a time. With consumer, one that holds messages is paused, or in the last episode killed, and the others must take over. With member, a consumer that shares partitions is stopped, killed or paused until the others have its messages, and then joins again. In a repair, it is the broker that leads by then (leader, the default), the stale one, or another follower."),
		{Path: episodesKey + "[].channel", Shape: form.Name, About: "The channel whose messages wait or are held. The default is the channel with the fewest consumers, or with the most if the victim is consumer or member."},
		{Path: episodesKey + "[].broker", Shape: form.Number, Lo: 1, Hi: maxListedBroker, About: "The number of the victim one. By default the seed draws it."},
		choice("long", onOrOff, "Whether the partition, or else the outage, lasts beyond phases.recovery. The outage of one broker of a cluster lasts until the others serve every client, which they must. A stall of the connections, or the outage of a single broker, lasts beyond the lease."),
		choice("error", slices.Concat(writeErrors(), readErrors(), faults.Absences()), "How failing-writes or failing-reads fail, or how a broker becomes stale. The defaults are short-writes, all-reads and cut-off."),
		choice("all_files", onOrOff, "Whether failing reads, writes or syncs hit every file, and not only those that hold messages."),
		choice("model", []string{faults.ModelPOSIX, faults.ModelUntorn, faults.ModelTotal}, "The model of the episode's power losses. By default they have none."),
		choice("again", append(secondBlows(), waysToLead()...), "When the second fault of in-recovery comes: at a file operation on messages, just after the start, or once the victim is ready, which is the default. With reboot, it is a power loss at the start. With leads, a stale broker is made the leader after its repair, on request if the system allows that. With is-elected, partitions force an election that it wins."),
		choice("idle", onOrOff, "Whether the producers rest for 4 s before the main fault, so that the last finishes must be durable. It needs the queue empty or waiting, and no impairment."),
		choice("new_coordinator", onOrOff, "Whether the broker that coordinates the group of the victim member is paused first, so that the group rebalances with a new coordinator."),
		choice("chained", onOrOff, "Whether the next episode begins before this one's messages are settled."),
	}
}

// maxListedBroker bounds the key broker. The size of the cluster bounds it further.
const maxListedBroker = 99

// maxLargeBacklog bounds the key messages.
const maxLargeBacklog = 100_000

// mostMissed bounds that key for a stale broker, to 125 MiB.
const mostMissed = 4_000

func asWords[T ~string](list []T) (words []string) {
	for _, item := range list {
		words = append(words, string(item))
	}
	return words
}

func (s Scenario) listsEpisodes() bool {
	return s.file.Count(episodesKey) > 0 && s.hasEpisodes() && !s.hasHazardFaults()
}

// listsRepair reports whether a listed episode makes a broker stale.
func (s Scenario) listsRepair() bool {
	for i := range s.file.Count(episodesKey) {
		impairment := s.file.Text(form.Join(episodesKey, strconv.Itoa(i)) + ".impairment")
		if (Episode{Impairment: impairment}).Repairs() {
			return s.listsEpisodes()
		}
	}
	return false
}

// listedEpisode returns an item of the key episodes with its defaults.
func (s Scenario) listedEpisode(i int, load Workload) Episode {
	at := form.Join(episodesKey, strconv.Itoa(i)) + "."
	text := func(key string) string { return s.file.Text(at + key) }
	e := Episode{
		Queue: faults.Evidence(text("queue")), Impairment: text("impairment"), Blow: faults.Kind(text("blow")),
		Moment: text("moment"), Victim: text("victim"), Channel: text("channel"),
		Details: EpisodeDetails{Long: text("long") == "on", Error: text("error"), AllFiles: text("all_files") == "on", Model: text("model"), Again: text("again"), Idle: text("idle") == "on", Chained: text("chained") == "on"},
	}
	e.Details.NewCoordinator = text("new_coordinator") == "on"
	if s.hasKey(at + "broker") {
		e.Details.Broker = int(s.file.Number(at + "broker"))
	}
	if s.hasKey(at + "messages") {
		e.Details.Messages = int(s.file.Number(at + "messages"))
	}
	if e.Repairs() {
		e.Channel = cmp.Or(e.Channel, load.channelFor(handoverChannel, slices.MaxFunc))
		return e.withRepairDefaults()
	}
	if (e.KeepsConsumers() || e.Rebalances()) && !s.hasKey(at+"queue") {
		e.Queue = faults.Held
	}
	switch {
	case e.Impairment == faults.FailingReads:
		e.Moment = cmp.Or(e.Moment, faults.RestartInside)
	case e.Impairment != "" && e.Blow != faults.None:
		e.Moment = cmp.Or(e.Moment, faults.During)
	}
	if clustered(s.Target) && !e.onlyBreaksConnections() {
		e.Victim = cmp.Or(e.Victim, faults.VictimAll)
	}
	switch {
	case e.StrikesConsumer():
		e.Channel = cmp.Or(e.Channel, load.channelFor(handoverChannel, slices.MaxFunc))
	case e.hasChannel():
		e.Channel = cmp.Or(e.Channel, load.channelFor(heldChannel, slices.MinFunc))
	}
	if !clustered(s.Target) && e.Victim == faults.VictimAll {
		e.Victim = ""
	}
	return e
}

// writeListedEpisodes writes the faults of each item of the key episodes.
func (s Scenario) writeListedEpisodes(seed uint64, w *stepWriter) {
	for i := range s.file.Count(episodesKey) {
		e := s.listedEpisode(i, w.plan.Workload)
		if e.hasAnyOf(s.avoided.parts) {
			continue
		}
		switch {
		case (e.FreezesConsumer() || e.Rebalances()) && len(w.plan.Workload.consumersOf(e.Channel)) < 2: // the seed's features have taken the others
		case e.Rebalances():
			w.writeRebalance(e)
		case e.FreezesConsumer():
			w.writeFreeze(e.Channel)
		case e.Victim == faults.VictimConsumer:
			w.writeHandover(e.Channel, true)
		default:
			w.write(drawnEpisode{e, recipe{needed: true, listed: true}}, stream(seed, []string{episodesKey, strconv.Itoa(i)}, "details"))
		}
	}
}

// checkListedEpisodes returns an error if a listed episode cannot be carried out at some size of the cluster.
func (s Scenario) checkListedEpisodes() error {
	count := s.file.Count(episodesKey)
	if count > 0 && s.hasHazardFaults() && !s.fromCommandLine("faults") {
		return s.contradiction(episodesKey, "is a list, but faults: hazards draws the episodes; remove one of them")
	}
	if !s.listsEpisodes() {
		return nil
	}
	if len(s.most.durableChannels()) == 0 {
		return s.contradiction(episodesKey, "need a channel that keeps its messages; add one that is not ephemeral")
	}
	for _, nodes := range s.nodes {
		sized := s.withNodes(nodes)
		for i := range count {
			e := sized.listedEpisode(i, s.most)
			key, why := sized.whyNotListed(e, i == count-1)
			if why == "" {
				key, why = e.misplacedDetail(sized.Target.Size())
			}
			if why != "" {
				return s.contradiction(form.Join(episodesKey, strconv.Itoa(i))+"."+key, "%s", why)
			}
		}
	}
	return nil
}

// whyNotListed returns a key of an episode and what is wrong with it, or "".
func (s Scenario) whyNotListed(e Episode, isLast bool) (key, why string) {
	x := s.episodeSpace(s.most, nil)
	if e.Rebalances() {
		return s.whyNoRebalance(x, e)
	}
	if e.Repairs() || e.hasPartOfRepair() {
		return s.whyNoRepair(x, e)
	}
	allowed := append(x.victims(), faults.VictimConsumer)
	if clustered(s.Target) {
		allowed = append(allowed, faults.VictimOne, faults.VictimMajority, faults.VictimEach)
	}
	if e.onlyBreaksConnections() {
		allowed = []string{""}
	}
	handover, newContainer := handoverOn(e.Channel), e.Blow.Spec().NewContainer
	channels := s.most.durableChannels()
	switch {
	case e.onlyBreaksConnections() && e.Victim != "":
		return "victim", "is " + e.Victim + ", but the episode has blow: none; remove it"
	case newContainer && !testsProject(s.Target, s.most):
		return "blow", "is " + string(e.Blow) + ", which " + needsProject
	case newContainer && !e.makesSense():
		return "blow", "is " + string(e.Blow) + ", which takes no impairment and no moment"
	case e.Victim == faults.VictimEach && !newContainer:
		return "victim", "is each, which needs blow: redeploy"
	case e.Blow == faults.None && !e.makesSense():
		return "blow", "is none, which needs the queue publishing or held, no moment, and failing writes, failing syncs or an impairment of the connections"
	case e.breaksConnections() && !e.makesSense():
		return "impairment", "is " + e.Impairment + ", which needs the queue publishing or held, the moment during, and another main fault than a pause"
	case e.Impairment == faults.FailingReads && !e.makesSense():
		return "impairment", "is " + e.Impairment + ", which needs messages, the moment restart-inside, and another main fault than a pause"
	case !clustered(s.Target) && !slices.Contains(allowed, e.Victim):
		return "victim", "is " + e.Victim + ", but the target has one broker; remove it"
	case !slices.Contains(allowed, e.Victim):
		return "victim", "is " + e.Victim + ", but Pestle cannot see this system's leader; write one, majority or all"
	case e.Victim == faults.VictimConsumer && e != handover && e != freezeOn(e.Channel):
		return "victim", "is consumer; write {queue: held, blow: kill, victim: consumer} or the same with a pause, to which only a channel can be added"
	case e == handover && !isLast:
		return "victim", "is consumer, and that consumer may never return; make this the last episode"
	case e.Channel != "" && !e.hasChannel():
		return "channel", "does not apply to the queue " + string(e.Queue) + "; remove it"
	case e.Channel != "" && !slices.Contains(channels, e.Channel):
		return "channel", "is " + e.Channel + "; allowed: " + strings.Join(channels, ", ")
	case e.FreezesConsumer() && len(s.most.consumersOf(e.Channel)) < 2:
		return "victim", "is consumer, but the channel " + e.Channel + " has no other consumer that could take over; add one"
	case e.Queue == faults.Delayed && !s.most.delaysMessages():
		return "queue", "is delayed, but no message is delayed: " + s.delayAdvice()
	case e.cutsLinks() && !clustered(s.Target):
		return "impairment", "is " + e.Impairment + ", but the target has one broker; remove it"
	case e.Impairment == faults.LaggingReplica && !x.seesLeader():
		return "impairment", "is " + e.Impairment + ", but Pestle cannot see this system's leader; write partition"
	case !e.makesSense():
		return "blow", "is " + string(e.Blow) + ", and the parts do not fit together: a moment other than in-recovery needs an impairment, a pause cannot meet a disk error or a restart, and an empty queue meets an impairment only with restart-inside"
	}
	return "", ""
}

// whyNoRepair is whyNotListed for an episode that has a part of a repair.
func (s Scenario) whyNoRepair(x episodeSpace, e Episode) (key, why string) {
	channels := s.most.durableChannels()
	switch {
	case !e.Repairs():
		return "impairment", "must be one of " + strings.Join(faults.StaleBrokers(), ", ") + " with blow: partition, victim: stale, or a moment in a repair"
	case s.Target.Size() < 3:
		return "impairment", "is " + e.Impairment + ", which needs at least three brokers"
	case !x.seesLeader():
		return "impairment", "is " + e.Impairment + ", but Pestle cannot see this system's leader; write partition"
	case !slices.Contains(channels, e.Channel):
		return "channel", "is " + e.Channel + "; allowed: " + strings.Join(channels, ", ")
	case !e.isWholeRepair():
		return "impairment", "is " + e.Impairment + ", which needs the queue waiting, the moment in-repair, in-slow-repair or twice-in-repair, no redeploy, and the victim leader, follower or stale; with the blow none, it has no victim and no second fault"
	case !slices.Contains(faults.Absences(), e.Details.Error):
		return "error", "is " + e.Details.Error + "; a broker becomes stale by " + strings.Join(faults.Absences(), ", ")
	case e.Details.Again != "" && !slices.Contains(waysToLead(), e.Details.Again):
		return "again", "is " + e.Details.Again + "; after a repair, write leads or is-elected"
	case e.Details.Messages > mostMissed:
		return "messages", "is " + strconv.Itoa(e.Details.Messages) + "; a stale broker can miss at most " + strconv.Itoa(mostMissed)
	}
	return "", ""
}

// misplacedDetail returns the key of a detail that the episode's parts have no use for, and why.
func (e Episode) misplacedDetail(brokers int) (key, why string) {
	d := e.Details
	cutsPower := e.Blow.Spec().CutsPower || d.Again == againReboot
	_, atFileOperation := fileOperationOf(d.Again)
	namesBrokers := slices.Contains([]string{"", faults.VictimOne, faults.VictimAll}, e.Victim)
	switch {
	case d.Broker != 0 && e.Victim != faults.VictimOne:
		return "broker", "applies only to victim: one"
	case d.NewCoordinator && !e.Rebalances():
		return "new_coordinator", "applies only to victim: member"
	case d.Broker > brokers:
		return "broker", "is " + strconv.Itoa(d.Broker) + ", but the cluster has " + counted(int64(brokers), "broker")
	case d.Long && e.Impairment != "" && e.Impairment != faults.Partitioned && e.Impairment != faults.StalledConnections:
		return "long", "applies only to a partition, to stalled connections, or to an episode without an impairment"
	case slices.Contains(writeErrors(), d.Error) && e.Impairment != faults.FailingWrites:
		return "error", "applies only to impairment: " + faults.FailingWrites
	case slices.Contains(readErrors(), d.Error) && e.Impairment != faults.FailingReads:
		return "error", "applies only to impairment: " + faults.FailingReads
	case slices.Contains(faults.Absences(), d.Error) && !e.Repairs():
		return "error", "is " + d.Error + ", which applies only to a stale broker"
	case slices.Contains(waysToLead(), d.Again) && !e.Repairs():
		return "again", "is " + d.Again + ", which applies only to a stale broker"
	case d.Messages != 0 && e.Queue != faults.Large && !e.Repairs():
		return "messages", "applies only to queue: " + string(faults.Large) + ", or to a stale broker"
	case d.Idle && (e.Impairment != "" || e.Queue != faults.Empty && e.Queue != faults.Waiting):
		return "idle", "applies only to the queue empty or waiting, without an impairment"
	case d.AllFiles && !e.hasDiskErrors() && e.Impairment != faults.FailingReads:
		return "all_files", "applies only to " + faults.FailingReads + ", " + faults.FailingWrites + " and " + faults.FailingSyncs
	case d.Model != "" && !cutsPower:
		return "model", "applies only to a power loss"
	case d.Again != "" && e.Moment != faults.InRecovery && !e.Repairs():
		return "again", "applies only to moment: " + faults.InRecovery
	case atFileOperation && !namesBrokers:
		return "again", "is " + d.Again + ", which needs the victim one or all"
	case d.Again == againAtStart && e.Blow.Spec().Graceful:
		return "again", "is " + d.Again + ", which needs a kill or a power loss"
	}
	return "", ""
}
