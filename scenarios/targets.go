//det:ring0

package scenarios

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/internal/form"
	"pestle/systems/target"
)

// Fault targets that refer to a group of processes rather than to one by name.
const (
	allBrokers   = faults.AllBrokers
	mostBrokers  = faults.MostBrokers
	anyFollower  = faults.AnyFollower
	allFollowers = faults.AllFollowers
	anyMetadata  = faults.AnyMetadataFollower
	anyBroker    = string(faults.Broker)
	anyProducer  = string(faults.Producer)
	anyConsumer  = string(faults.Consumer)
	ofOneChannel = "consumer-"
)

// brokersOf lists the names of the target's brokers.
func brokersOf(t Target) []string {
	var names []string
	for n := 1; n <= t.Size(); n++ {
		names = append(names, BrokerName(n))
	}
	return names
}

// clustered reports whether the target has several brokers.
func clustered(t Target) bool { return t.Size() > 1 }

// selectors returns one role-based name for each broker: leader, follower-1 and so on. If
// metadata is true, the names refer to roles in the metadata group.
func selectors(t Target, metadata bool) []string {
	lead, follower := faults.Leader, faults.Follower
	if metadata {
		lead, follower = faults.MetadataLeader, faults.MetadataFollower
	}
	words := []string{lead}
	for n := 1; n < t.Size(); n++ {
		words = append(words, follower(n))
	}
	return words
}

// brokersNamedLike lists all brokers in the naming scheme of the given fault target. The
// schemes are names (broker-1), roles in the topic's Raft group (leader, follower-1) and
// roles in the metadata group.
func brokersNamedLike(t Target, target string) []string {
	for _, metadata := range []bool{false, true} {
		if words := selectors(t, metadata); slices.Contains(words, target) {
			return words
		}
	}
	if words := callerSelectors(t); slices.Contains(words, target) {
		return words
	}
	return brokersOf(t)
}

// withNodes returns the scenario with the given number of brokers.
func (s Scenario) withNodes(nodes int64) Scenario {
	s.Target.Nodes = 0 // a single broker is always encoded as 0
	if nodes > 1 {
		s.Target.Nodes = int(nodes)
	}
	if s.Target.Image != "" {
		s.Target = s.Target.Complete()
	}
	return s
}

// withSettings returns the scenario with one value chosen for each setting of the system
// under test. The callback picks the value's index.
func (s Scenario) withSettings(nth func(setting string) int64) Scenario {
	chosen := map[string]string{}
	maps.Copy(chosen, s.Target.Settings) // start from the defaults
	for _, name := range slices.Sorted(maps.Keys(s.settings)) {
		list := s.settings[name]
		chosen[name] = list[min(nth(name), int64(len(list))-1)]
	}
	maps.Copy(chosen, s.avoided.settings)
	if len(chosen) > 0 {
		s.Target.Settings = chosen
	}
	return s.withKillsForPowerLosses()
}

// candidates returns the processes from which a fault's target or peer is picked. The
// argument can be a process name, a kind of process ("producer"), a channel's consumers
// ("consumer-ordered") or a Raft role ("leader"). For a target that means several brokers
// at once, all eligible brokers are returned. The result is empty if nothing matches.
func (s Scenario) candidates(target string) []string {
	t := s.Target
	switch {
	case !clustered(t):
	case target == allBrokers || target == mostBrokers:
		return brokersOf(t)
	case target == anyFollower, target == allFollowers:
		return selectors(t, false)[1:]
	case target == anyMetadata:
		return selectors(t, true)[1:]
	case slices.Contains(selectors(t, false), target) || slices.Contains(selectors(t, true), target):
		return []string{target}
	}
	if names := s.service().Targets(target); names != nil {
		return names
	}
	var out []string
	for _, name := range s.processes() {
		if name == target {
			return []string{name}
		}
		if roleOrChannel(name, s.most.Consumers, target) {
			out = append(out, name)
		}
	}
	return out
}

func roleOrChannel(process string, consumers []Consumer, target string) bool {
	switch target {
	case anyBroker, anyProducer, anyConsumer:
		return len(process) > len(target) && process[:len(target)+1] == target+"-"
	}
	return slices.ContainsFunc(consumers, func(c Consumer) bool {
		return c.Name == process && target == ofOneChannel+c.Channel
	})
}

// several reports whether a fault target means several brokers at once.
func several(target string) bool {
	return target == allBrokers || target == mostBrokers || target == allFollowers
}

// targetWords lists the valid fault targets of this scenario.
func (s Scenario) targetWords() []string {
	words := []string{anyBroker, anyProducer, anyConsumer}
	for _, name := range s.most.channels() {
		words = append(words, ofOneChannel+name)
	}
	words = append(words, s.most.demands().Targets...)
	if clustered(s.Target) {
		words = append(words, faults.ClusterWords()...)
		words = append(words, selectors(s.Target, false)[1:]...)
	}
	words = slices.DeleteFunc(words, func(word string) bool {
		c, selects := selectorNeed(word)
		return selects && !s.supports(c) || word == anyConsumer && len(s.most.Consumers) == 0 || word == anyBroker && s.Target.Absent()
	})
	return append(words, s.processes()...)
}

// checkFaultTargets checks that a fault's target and peer are processes to which this kind
// of fault applies.
func (s Scenario) checkFaultTargets(f faultLine, spec faults.Spec) error {
	path := f.path + ".target"
	if spec.Cluster && !clustered(s.Target) {
		return s.contradiction(f.path+".kind", "is %s, which needs a cluster of several brokers: %s", f.kind, s.moreBrokers())
	}
	if s.namesAddedBroker(f) {
		return nil
	}
	if err := s.checkProcess(path, f.target); err != nil {
		return err
	}
	for _, target := range s.candidates(f.target) {
		if role, _ := faults.TargetRole(target); !slices.Contains(spec.Roles, role) {
			return s.contradiction(path, "is %s, but a %s fault does not apply to a %s", f.target, f.kind, role)
		} else if spec.CutsPower && !canLosePower(role, s.compose != nil) {
			return s.contradiction(path, "is %s, but %s", f.target, whoLosesPower)
		}
	}
	if several(f.target) && (f.peer != "" || f.shape != "") {
		return s.contradiction(path, "is %s, but this network fault must target a single process", f.target)
	}
	if f.peer == "" {
		return nil
	}
	return s.checkPeer(f, spec)
}

const whoLosesPower = "only brokers and the services of a Compose project can lose power"

// canLosePower reports whether Pestle gives a process of this role a disk of its own.
func canLosePower(role faults.Role, inProject bool) bool { return role == faults.Broker || inProject }

func (s Scenario) checkPeer(f faultLine, spec faults.Spec) error {
	path := f.path + ".peer"
	if err := s.checkProcess(path, f.peer); err != nil {
		return err
	}
	if peer, _ := spec.Param("peer"); several(f.peer) && !peer.Optional {
		return s.contradiction(path, "is %s, but a %s fault has a single peer; name one, such as %s", f.peer, f.kind, s.onePeer(f))
	}
	if several(f.peer) {
		return s.contradiction(path, "is %s; to affect the links to all other processes, remove peer", f.peer)
	}
	for _, peer := range s.candidates(f.peer) {
		if role, _ := faults.TargetRole(peer); spec.Among != "" && role != spec.Among {
			return s.contradiction(path, "is %s, but a %s fault applies only between %ss", f.peer, f.kind, spec.Among)
		}
	}
	for _, target := range s.candidates(f.target) {
		switch peers := without(s.candidates(f.peer), target); {
		case len(peers) == 0:
			return s.contradiction(path, "is %s, which is also the target; name another process", target)
		case len(distinctPeers(peers, target)) == 0:
			return s.contradiction(path, "is %s and the target is %s, which could be the same broker; name two that always differ, such as %s and %s", f.peer, f.target, faults.Leader, anyFollower)
		}
	}
	return nil
}

// onePeer suggests a value for a fault's key "peer" that can never be the same process as
// the fault's target.
func (s Scenario) onePeer(f faultLine) string {
	if isBroker(f.target) {
		return anyProducer
	}
	return anyBroker
}

// distinctPeers returns the peers that can never be the same process as target.
func distinctPeers(peers []string, target string) []string {
	return slices.DeleteFunc(without(peers), func(peer string) bool { return !faults.Apart(peer, target) })
}

// checkProcess returns an error unless a fault's target or peer matches a process that runs
// while faults are injected.
func (s Scenario) checkProcess(path, word string) error {
	if !clustered(s.Target) && slices.Contains(faults.ClusterWords(), word) || faults.IsSelector(word) && !clustered(s.Target) {
		return s.contradiction(path, "is %s, but the target has one broker: %s", word, s.moreBrokers())
	}
	if len(s.candidates(word)) == 0 {
		words := s.targetWords()
		of := ""
		if role, _ := faults.TargetRole(word); role == faults.Broker && len(s.nodes) > 1 {
			of = fmt.Sprintf(" with %d brokers", s.Target.Size())
		}
		return s.contradiction(path, "is %q%s%s allowed: %s", word, of, form.OrSemicolon(form.DidYouMean(word, words)), strings.Join(words, ", "))
	}
	if s.most.ConsumeAfterChaos && strings.HasPrefix(word, anyConsumer) {
		return s.contradiction(path, "is %s, but with workload.consume: after-chaos no consumer runs while faults are active", word)
	}
	return nil
}

// checkShape rejects a network partition whose shape does not suit the fault's target or
// the cluster size.
func (s Scenario) checkShape(f faultLine) error {
	if f.shape == "" {
		return nil
	}
	form, _ := faults.FindShape(faults.Shape(f.shape)) // cannot fail: the shape was validated when the file was loaded
	path := f.path + ".shape"
	for _, target := range s.candidates(f.target) {
		among := s.among(form.Shape, target)
		switch {
		case form.Brokers && !clustered(s.Target):
			return s.contradiction(path, "is %s, but the target has one broker: %s", f.shape, s.moreBrokers())
		case form.Brokers && among == "":
			return s.contradiction(path, "is %s, which applies only to brokers, but the target is %s", f.shape, f.target)
		case form.Shape == faults.Ring && among != "" && s.Target.Size() < fewestInRing:
			return s.contradiction(path, "is %s, but in a ring of %d brokers all are neighbours, so no link is cut; it needs %d brokers%s", f.shape, s.Target.Size(), fewestInRing, s.beyondKind(fewestInRing))
		}
	}
	return nil
}

// fewestInRing is the fewest processes for a ring-shaped partition. In a smaller ring all
// members are adjacent, so no link would be cut.
const fewestInRing = 4

// beyondKind returns text to append to an error if the system does not support that many
// brokers, and "" otherwise.
func (s Scenario) beyondKind(brokers int) string {
	if kind, err := s.Target.Describe(); err == nil && slices.Max(kind.Nodes) < brokers {
		return fmt.Sprintf(", and %s supports at most %d; use another shape", kind.Name, slices.Max(kind.Nodes))
	}
	return ""
}

// checkSettingNames refuses a setting that no built-in system has. It must run before form.Check, whose
// error would list the settings of all systems.
func checkSettingNames(root *form.Node) error {
	t := root.At("target")
	name, _ := t.At("kind").Scalar()
	kind, err := target.Find(cmp.Or(name, target.Kinds()[0].Name))
	if err != nil || t.At("file") != nil {
		return nil //nolint:nilerr // form.Check reports the kind
	}
	given, _ := t.At("settings").Entries()
	for _, e := range given {
		has := func(k target.Kind) bool {
			return slices.ContainsFunc(k.Settings, func(s target.Setting) bool { return s.Name == e.Name })
		}
		if !has(kind) && !slices.ContainsFunc(target.Kinds(), has) {
			return fmt.Errorf("%s: %.100q in target.settings %s", e.Where, e.Name, kind.UnknownSetting(e.Name))
		}
	}
	return nil
}
