//det:ring0

package scenarios

import (
	"slices"
	"strings"

	"pestle/faults"
)

// This file describes the episodes with a repair. One broker becomes stale, the others write past it, and
// a fault strikes while it catches up. repair_draw.go chooses their parts, and repair_steps.go writes their faults.

// Repairs reports whether the episode makes a broker stale, so that it needs a repair.
func (e Episode) Repairs() bool { return slices.Contains(faults.StaleBrokers(), e.Impairment) }

// WatchedChannel returns the channel whose leader is the faults.ChannelLeader. Its consumers keep running in a
// repair, and in "faults: hazards" some of its messages come again.
func (p Plan) WatchedChannel() string {
	if len(p.Episodes) == 0 || len(p.Workload.durableChannels()) == 0 {
		return ""
	}
	return p.Workload.channelFor(heldChannel, slices.MinFunc)
}

func repairMoments() []string {
	return []string{faults.InRepair, faults.InSlowRepair, faults.TwiceInRepair}
}

func repairVictims() []string {
	return []string{faults.VictimStale, faults.VictimLeader, faults.VictimFollower}
}

func repairBlows() []faults.Kind {
	return []faults.Kind{faults.Kill, faults.Stop, faults.Pause, faults.Partition, faults.PowerLoss, faults.None}
}

func waysToLead() []string { return []string{faults.Leads, faults.IsElected} }

// hasPartOfRepair reports whether the episode has a part that only a repair can have.
func (e Episode) hasPartOfRepair() bool {
	return slices.Contains(repairMoments(), e.Moment) || e.Victim == faults.VictimStale || e.Blow == faults.Partition
}

// isWholeRepair reports whether each part of the episode fits a repair.
func (e Episode) isWholeRepair() bool {
	hasVictim := slices.Contains(repairVictims(), e.Victim)
	if e.Blow == faults.None {
		hasVictim = e.Victim == "" && e.Moment != faults.TwiceInRepair
	}
	return e.Repairs() && e.Queue == faults.Waiting && slices.Contains(repairMoments(), e.Moment) && slices.Contains(repairBlows(), e.Blow) && hasVictim
}

// faultOfAbsence returns the fault on the process of a stale broker, or faults.None if it is only cut off.
func faultOfAbsence(absence string) faults.Kind {
	switch absence {
	case faults.CutOffAndKilled, faults.Killed:
		return faults.Kill
	case faults.CutOffAndPaused, faults.Paused:
		return faults.Pause
	case faults.Stopped:
		return faults.Stop
	}
	return faults.None
}

// partsOfRepair lists the parts of other episodes that a repair includes, so that leaving one out affects both.
func (e Episode) partsOfRepair() (parts []string) {
	if !e.Repairs() {
		return nil
	}
	parts = []string{faults.LaggingReplica}
	if kind := faultOfAbsence(e.Details.Error); kind != faults.None {
		parts = append(parts, string(kind))
	}
	if faults.BeginsWithCut(e.Details.Error) || e.Details.Again == faults.IsElected {
		parts = append(parts, faults.Partitioned)
	}
	if e.Moment == faults.InSlowRepair {
		parts = append(parts, faults.SlowDisk)
	}
	return parts
}

// describeRepair returns a phrase such as "a kill of the leader while a follower that was stopped catches up".
func (e Episode) describeRepair() string {
	stale := map[string]string{
		faults.StaleLeader: "a former leader", faults.StaleFollower: "a follower",
		faults.StaleChannelLeader: "a former leader of consumers", faults.StaleMetadataLeader: "a former leader of the metadata",
	}[e.Impairment]
	if e.Details.Error != "" {
		stale += " that was " + strings.ReplaceAll(e.Details.Error, "-", " ")
	}
	phrase := stale + " catches up"
	if e.Moment == faults.InSlowRepair {
		phrase += " with a slow disk"
	}
	if e.Blow == faults.None {
		phrase = "no further fault while " + phrase
	} else {
		victim := map[string]string{faults.VictimStale: " of the stale broker", faults.VictimLeader: " of the leader", faults.VictimFollower: " of another follower"}[e.Victim]
		if e.Moment == faults.TwiceInRepair {
			victim += ", and another of whoever leads next,"
		}
		phrase = e.describeBlow() + victim + " while " + phrase
	}
	if e.Details.Again != "" {
		phrase += ", and then leads"
	}
	return phrase
}
