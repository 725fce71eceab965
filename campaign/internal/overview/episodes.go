package overview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pestle/campaign/result"
	"pestle/faults"
	"pestle/reports"
)

// episodeTable shows which combinations the episodes of a scenario have tested. A row is an impairment
// with a moment, and a column is a blow with a state of the queue.
type episodeTable struct {
	Scenario     string
	Times        int64
	Combinations int
	Blows        []blowColumns
	Rows         []episodeRow
	Suspects     []suspectedEpisode
}

// suspectedEpisode is the episode that most likely caused a finding in one run.
type suspectedEpisode struct {
	reports.NamedSuspect
	Seed     uint64
	Dir      string // of the run; "" if it was not kept
	Property string
}

func suspectedEpisodes(c result.Campaign, scenario string) (list []suspectedEpisode) {
	for _, f := range c.Findings {
		for _, e := range []result.Example{f.First, f.Shortest} {
			suspects := e.Explanation.Likeliest()
			if e.Scenario != scenario || len(suspects) == 0 || suspects[0].Episode == 0 {
				continue
			}
			isListed := func(s suspectedEpisode) bool { return s.Seed == e.Seed && s.Episode == suspects[0].Episode }
			if !slices.ContainsFunc(list, isListed) {
				list = append(list, suspectedEpisode{suspects[0], e.Seed, e.Dir, f.Property})
			}
		}
	}
	return list
}

// blowColumns is a blow with the states that it has met.
type blowColumns struct {
	Blow   faults.Kind
	Queues []faults.Evidence
}

type episodeColumn struct {
	blow  faults.Kind
	queue faults.Evidence
}

type episodeRow struct {
	Impairment, Moment string
	Cells              []episodeCell // one for each blow and state
}

type episodeCell struct {
	Victims string // the initials of the victims, or the number of episodes if there is one broker
	Details string // the same in words
}

func episodeTables(c result.Campaign) (tables []episodeTable) {
	for _, s := range c.Scenarios {
		onBrokers := slices.DeleteFunc(slices.Clone(s.Episodes), func(e result.EpisodeCount) bool {
			return e.Victim == faults.VictimConsumer || e.Victim == faults.VictimMember
		})
		table := newEpisodeTable(s.Name, onBrokers)
		table.Suspects = suspectedEpisodes(c, s.Name)
		if len(onBrokers)+len(table.Suspects) > 0 {
			tables = append(tables, table)
		}
	}
	return tables
}

func newEpisodeTable(scenario string, counts []result.EpisodeCount) episodeTable {
	t := episodeTable{Scenario: scenario, Combinations: len(counts)}
	columns := t.addColumns(counts)
	slices.SortFunc(counts, func(a, b result.EpisodeCount) int {
		return cmp.Or(cmp.Compare(a.Impairment, b.Impairment), cmp.Compare(a.Moment, b.Moment), cmp.Compare(a.Victim, b.Victim))
	})
	for i, e := range counts {
		t.Times += e.Times
		if i == 0 || e.Impairment != counts[i-1].Impairment || e.Moment != counts[i-1].Moment {
			row := episodeRow{Impairment: cmp.Or(e.Impairment, "none"), Moment: e.Moment, Cells: make([]episodeCell, len(columns))}
			t.Rows = append(t.Rows, row)
		}
		if column := slices.Index(columns, episodeColumn{e.Blow, e.Queue}); column >= 0 { // a later release may have other parts
			t.Rows[len(t.Rows)-1].Cells[column].add(e)
		}
	}
	return t
}

// addColumns gives the table the columns that have an episode, and returns them in order. All would not fit on a page.
func (t *episodeTable) addColumns(counts []result.EpisodeCount) (columns []episodeColumn) {
	blows := faults.MainFaults()
	for _, e := range counts {
		if !slices.Contains(blows, e.Blow) { // a repair has further ones
			blows = append(blows, e.Blow)
		}
	}
	for _, blow := range blows {
		var met []faults.Evidence
		for _, queue := range []faults.Evidence{faults.Empty, faults.Publishing, faults.Waiting, faults.Held, faults.Delayed, faults.Large} {
			if slices.ContainsFunc(counts, func(e result.EpisodeCount) bool { return e.Blow == blow && e.Queue == queue }) {
				met = append(met, queue)
				columns = append(columns, episodeColumn{blow, queue})
			}
		}
		if len(met) > 0 {
			t.Blows = append(t.Blows, blowColumns{blow, met})
		}
	}
	return columns
}

func (c *episodeCell) add(e result.EpisodeCount) {
	if e.Victim == "" {
		c.Victims = fmt.Sprint(e.Times)
	} else {
		c.Victims += strings.ToUpper(e.Victim[:1])
	}
	c.Details = strings.TrimSpace(fmt.Sprintf("%s\n%d × %s", c.Details, e.Times, e.Describe()))
}
