package scenarios

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

// Each random choice uses a named PRNG stream, so renaming a stream would change the plans
// of existing seeds. These lists may grow, but no name in them may change.
const (
	pinnedFeatureStreams = `batches edges mistakes near-limits no-heartbeats other-topics tenants neighbours
		stalled-uploads unread-backlog large-messages huge-messages stragglers long-deferrals far-deferrals silence patience work
		touches late-answers again credit breaks hang-ups slow-readers absent-consumers backlog late-channels operators
		maintenance runbooks ephemeral small-files uneven-nodes slow-disks slow-reconnects
		bursts overload full-disks tiny-thresholds tiny-capacities old-cluster limits long-waits wrong-starts one-broker aimed-requests slow-reads peer-streams disk-throughput
		poison-messages mass-requeue redrive rebalance replay expiry side-topics drawn-topics`
	pinnedKeyStreams = `knobs.file_size=file_size knobs.cache=cache knobs.log=log network.latency=latency
		network.spread=spread network.asymmetry=asymmetry network.slower_by=slower_by producer.interval=rate
		producer.pending=pending workload.keys=message_keys workload.timeout=timeout workload.tries=tries workload.backoff=backoff
		producer.defer_permille=share consumer.in_flight=in_flight consumer.work_max=work consumer.requeue_permille=requeue
		consumer.requeue_delay=requeue_delay consumer.forget_permille=forget workload.msg_timeout=msg_timeout
		values.keys=keys values.interval=rate values.delete_permille=deletes`
)

func TestStreamKeysArePinned(t *testing.T) {
	var ofFeatures, ofKeys []string
	for _, f := range features() {
		ofFeatures = append(ofFeatures, f.stream)
	}
	if !slices.Equal(ofFeatures, strings.Fields(pinnedFeatureStreams)) || len(distinct(ofFeatures)) != len(ofFeatures) {
		t.Errorf("the streams of the features are %v", ofFeatures)
	}
	for _, k := range keys() {
		if k.To != "" && !strings.Contains(k.To, "..") && !strings.HasPrefix(k.To, "phases.") { // these keys are not drawn at random
			ofKeys = append(ofKeys, k.To+"="+streamOf(k.Path))
		}
	}
	if !slices.Equal(ofKeys, strings.Fields(pinnedKeyStreams)) || len(ofKeys) != len(keyStreams) {
		t.Errorf("the streams of the keys are %v, of %v", ofKeys, slices.Sorted(maps.Keys(keyStreams)))
	}
}

// Renaming a feature changes neither which seeds enable it nor the numbers that it draws.
func TestRenamedFeatureDrawsTheSame(t *testing.T) {
	s := mustParse(t, "features: {batches: 50%, edges: 50%}")
	renamed := features()[0]
	renamed.name = "edges" // the name of another feature that has the same chance in this scenario
	drawn := 0
	for seed := uint64(1); seed <= 10; seed++ {
		a, b := expand(t, mustParse(t, "about: x"), seed), expand(t, mustParse(t, "about: x"), seed)
		s.withFeatures(features()[:1], seed, &a)
		s.withFeatures([]feature{renamed}, seed, &b)
		drawn += len(a.Features)
		if a.Features, b.Features = nil, nil; a.Hash() != b.Hash() {
			t.Errorf("seed %d: the plans differ", seed)
		}
	}
	if drawn == 0 {
		t.Error("no seed has the feature")
	}
}
