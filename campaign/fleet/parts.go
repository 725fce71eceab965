package fleet

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"pestle/campaign/result"
	"pestle/campaign/stored"
	"pestle/internal/worlds"
	"pestle/reports"
)

// Part is one of the campaigns that are merged.
type Part struct {
	Dir string
	result.Campaign
}

// Parts are campaigns that together cover one range of seeds, without a gap, and
// were run by the same build with the same scenarios and settings.
type Parts struct {
	List  []Part
	Range result.Range

	id      stored.Identity
	records []result.Record
	leftOut map[string]bool // run directories to skip, because another campaign has the result of their seed
}

// ReadParts reads campaigns and checks that they can be merged into one.
func ReadParts(dirs []string) (*Parts, error) {
	if len(dirs) == 0 {
		return nil, errors.New("there is no campaign to merge")
	}
	p := &Parts{leftOut: map[string]bool{}}
	for i, dir := range dirs {
		c, err := stored.Read(dir)
		if err != nil {
			return nil, err
		}
		id, records, err := stored.AllRecords(dir)
		if err != nil {
			return nil, err
		}
		if i == 0 {
			p.id, p.Range = *id, c.WholeRange()
			p.id.Shard = nil
		} else if why := p.id.Differs(*id); why != "" {
			return nil, fmt.Errorf("%s does not belong to the same campaign as %s: %s", dir, dirs[0], why)
		} else if len(stored.LedgerOf(p.records).Records) == 0 { // a shard without runs has tested nothing
			p.id.Scenarios = id.Scenarios
		} else if why := id.With(records).SubjectDiffers(p.id.With(p.records)); why != "" && len(stored.LedgerOf(records).Records) > 0 {
			return nil, fmt.Errorf("%s cannot be merged with %s, because %s; run all shards on one subject", dir, dirs[0], why)
		}
		if err := p.add(Part{Dir: dir, Campaign: c}); err != nil {
			return nil, err
		}
		p.addRecords(dir, c.Range(), records, dirs)
	}
	if err := p.checkCovered(); err != nil {
		return nil, err
	}
	if p.Range.Seeds > MaxSeeds {
		return nil, fmt.Errorf("these campaigns have %d seeds in total, but a campaign is limited to %d: pass them to pestle gate without merging", p.Range.Seeds, MaxSeeds)
	}
	return p, nil
}

// addRecords adds the records of one of the campaigns in dirs. It skips the seeds that are left over
// from an earlier use of the directory, because another campaign covers them. A failure is never
// skipped, and its run takes the place of the other campaign's.
func (p *Parts) addRecords(dir string, own result.Range, records []result.Record, dirs []string) {
	for _, r := range slices.Concat(records, (Local{}).UnrecordedFailures(dir)) {
		kept := runDir(r.Scenario, r.Seed)
		leftOver := r.Seed < own.From || r.Seed-own.From >= own.Seeds
		if leftOver && r.Outcome != reports.Failed {
			p.leftOut[filepath.Join(dir, kept)] = true
			continue
		}
		if leftOver {
			for _, other := range dirs {
				p.leftOut[filepath.Join(other, kept)] = other != dir
			}
		}
		p.records = append(p.records, r)
	}
}

// add appends a campaign to the merge, or returns an error if its seeds overlap those of
// another. A partial overlap is allowed between simulated campaigns that are not shards,
// because their runs of the same seed are identical.
func (p *Parts) add(part Part) error {
	simulated := !slices.ContainsFunc(part.Scenarios, func(s result.Scenario) bool { return !worlds.IsSimulated(s.World) })
	for _, other := range p.List {
		both, overlap := other.Range().Overlap(part.Range())
		if overlap && (!simulated || part.Shard != nil || other.Shard != nil || other.Range() == part.Range()) {
			return fmt.Errorf("%s and %s both contain %s: list each shard once, and check that each machine used a different --shard", other.Dir, part.Dir, both)
		}
	}
	p.List, p.Range = append(p.List, part), p.Range.Span(part.WholeRange())
	return nil
}

// checkCovered returns an error that lists the seeds of the full range that none of the
// campaigns ran.
func (p *Parts) checkCovered() error {
	var have []result.Range
	for _, part := range p.List {
		have = append(have, part.Range())
	}
	gaps := p.Range.Without(have)
	if len(gaps) == 0 {
		return nil
	}
	var list []string
	for _, gap := range gaps {
		list = append(list, gap.String()+p.shardsOf(gap))
	}
	return fmt.Errorf("a shard is missing: none of these campaigns has %s; run the missing seeds and merge again", strings.Join(list, " or "))
}

// shardsOf names the shards that would have run these seeds, or returns "".
func (p *Parts) shardsOf(gap result.Range) string {
	i := slices.IndexFunc(p.List, func(part Part) bool { return part.Shard != nil && part.Shard.Count <= MaxSeeds })
	if i < 0 {
		return ""
	}
	var missing []result.Shard
	shard := *p.List[i].Shard
	for shard.Index = 1; shard.Index <= shard.Count; shard.Index++ {
		if _, overlap := shard.Range().Overlap(gap); overlap {
			missing = append(missing, shard)
		}
	}
	switch len(missing) {
	case 0:
		return ""
	case 1:
		return fmt.Sprintf(" (--shard %s)", missing[0])
	}
	return fmt.Sprintf(" (--shard %s to %s)", missing[0], missing[len(missing)-1])
}

// Differs describes how the build, scenarios or overrides of the campaigns being merged
// differ from those in o. It returns "" if they match.
func (p *Parts) Differs(o Options) (string, error) {
	id, err := o.identity()
	if label := p.Label(); label != o.Subject {
		return fmt.Sprintf("that campaign had the subject %q, not %q", label, o.Subject), err
	}
	return id.Differs(p.id), err
}

// Label returns the user's label for what the campaigns tested, or "".
func (p *Parts) Label() string {
	if len(p.id.Scenarios) == 0 || p.id.Scenarios[0].Subject == nil {
		return ""
	}
	return p.id.Scenarios[0].Subject.Label
}

// stopError returns the harness error that stopped one of the campaigns, or "".
func (p *Parts) stopError() string {
	for _, part := range p.List {
		if part.Error != "" {
			return part.Dir + ": " + part.Error
		}
	}
	return ""
}

// describe overwrites fields of the merged summary with values from the input campaigns,
// because the binary that merges them may be newer than the one that ran them.
func (p *Parts) describe(c *result.Campaign) {
	first := p.List[0]
	c.Environment = first.Environment
	for _, part := range p.List {
		c.Newest = max(c.Newest, part.Newest)
	}
	for i := range c.Scenarios {
		s, ran := &c.Scenarios[i], first.Scenarios[i]
		s.Unrecorded = ran.Unrecorded
		// Drop the properties that the release which ran the campaigns did not check. A
		// record lists only the properties that did not pass, so they would otherwise count
		// as passed.
		s.Properties = slices.DeleteFunc(s.Properties, func(now result.Property) bool {
			return !slices.ContainsFunc(ran.Properties, func(then result.Property) bool { return then.Slug == now.Slug })
		})
	}
}
