//det:ring0

package scenarios

import (
	"pestle/internal/form"
	"pestle/systems/target"
)

// This file handles the key phases.read_replicas.

const readReplicasKey = "phases.read_replicas"

func readReplicasKeys() []form.Key {
	return []form.Key{{
		Path: readReplicasKey, Shape: form.Choice, Choices: []string{"off", "on"},
		About: "Whether the run leaves a backlog after the faults, and reads it on each replica before the drain. A replica that is up to date and lacks an acknowledged, unfinished message violates no-data-loss. The default is on with faults: hazards or a listed episode with a stale broker, and otherwise off. The replicas are then also read after each such episode. It has no effect on a single broker.",
	}}
}

// asksToReadReplicas reports whether the plans read the replicas wherever they can.
func (s Scenario) asksToReadReplicas() bool {
	if s.hasKey(readReplicasKey) {
		return s.file.Text(readReplicasKey) == "on"
	}
	return s.hasHazardFaults() || s.listsRepair()
}

// whyNoReplicaRead returns a clause that says why the replicas of a cluster cannot be read, or "".
func whyNoReplicaRead(t Target, w Workload) string {
	switch r, refused := t.Refuses(w.Client, target.ReplicaRead); {
	case !testsBroker(t, w):
		return "the run tests an application, whose consumers Pestle cannot hold"
	case refused:
		return r.Why
	case w.AtMostOnce:
		return "at-most-once delivery removes a message before it is finished"
	}
	return ""
}

// checkReadReplicas returns an error if the scenario asks for a read that a seed cannot make, and
// may not leave it out.
func (s Scenario) checkReadReplicas() error {
	mayOmit := s.omitsUnsupported() && !s.fromCommandLine(readReplicasKey)
	if !s.hasKey(readReplicasKey) || !s.asksToReadReplicas() || mayOmit {
		return nil
	}
	for _, t := range s.variants() {
		if why := whyNoReplicaRead(t, s.most); why != "" && t.Size() > 1 {
			return s.contradiction(readReplicasKey, "is on, but %s; remove it", why)
		}
	}
	return nil
}

// addReplicaRead makes a plan read the replicas, if the scenario asks for that and the plan can.
func (s Scenario) addReplicaRead(p *Plan) {
	p.Phases.ReadReplicas = s.asksToReadReplicas() && p.Target.Size() > 1 && whyNoReplicaRead(p.Target, p.Workload) == ""
}
