package compat

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"strings"
	"testing"
)

// The suite compares the working tree with what a release found in its own files. That proves
// nothing about a feature that the recording lacks, or that the release itself lost.
func TestRecordingsShowEveryFeature(t *testing.T) {
	// The ends of keys, after the prefix of a topic, with a part of their value.
	features := map[string]string{
		"orders":                                  `"partition_count":3`,
		"orders/ordered .policy.max_attempts":     "7",
		"orders/ordered .policy.max_retrying":     "900",
		"orders/ordered .policy.pause_after_dead": "17",
		"orders/ordered .policy.ordered":          "true",
		"orders/billing":                          `"message_count":11`, // with the private message
		"orders/untouched unfinished":             "10 messages",
		"orders publish with the key used":        "Duplicate:true",
		"jobs/worker":                             `"dead_letter_count":6,"redriven_count":4`,
		"jobs/worker dead":                        "2 messages",
		"retries/failing":                         `"retrying_count":3`,
		"stalled/worker":                          `"paused":true`,
		"stalled/worker .redrive.state":           "running",
		"timers/alarm":                            `"removed_count":2`,
		"timers/alarm unfinished":                 "6 messages",
		"timers/alarm delivers":                   "4 messages", // two of them new
		"history .retention.max_bytes":            "1234567",
		"history history":                         "4 messages",
		"history/rewound unfinished":              "2 messages",
		"expiring/slow":                           `"expired_count":2`,
		"dropping/slow":                           `"expired_count":1`,
		"full publish with the key unused":        "TOPIC_FULL",
		"paused":                                  `"paused":true`,
	}
	level3 := map[string]string{
		"grown":                                `"partition_count":5`,
		"grown/held":                           `"paused":true`,
		"grown .deduplication.max_keys":        "5432",
		"grown publish with the key used":      "Duplicate:true",
		"forgetful idempotency keys":           "2",
		"forgetful publish with the key used":  "Duplicate:false",
		"pulled/worker removed":                `{"dead_letter":1,"finished":1}`,
		"pulled/worker":                        `"retrying_count":2`,
		"chosen/worker .redrive.chosen":        "2",
		"chosen/worker still dead":             "1 messages",
		"replayed/rewound unfinished":          "5 messages", // with the delayed one, without the private one
		"replayed/skipping removed":            `"skipped":5`,
		"replayed publish with the key unused": "200 ",
		"aged/slow removed":                    "max_age",
		"trimmed/slow removed":                 "max_bytes",
		"dropping/slow removed":                "max_length",
		"expiring/slow removed":                "ttl",
		"reborn removed":                       "channel_deleted",
		"unread created again":                 "200",
		"access rule .kind":                    "certificate",
		"access-kept":                          "200",
		"access-revoked":                       "401",
	}
	maps.Copy(level3, features)
	level4 := map[string]string{
		"positioned/earliest unfinished":   "6 messages",
		"positioned/latest unfinished":     "1 messages",
		"spared history":                   "1 messages",
		"spared/slow removed":              `{"max_age":2,"skipped":1}`,
		"shortened/rewound unfinished":     "2 messages", // the delayed one and the last
		"overtaken history":                "1 messages",
		"overtaken removed":                `{"expired":2}`,
		"shared idempotency keys":          "4",
		"shared publish with the key used": "Duplicate:true",
	}
	maps.Copy(level4, level3)
	levels := map[string]int{"0.3.0": 2, "0.4.0": 3}
	for _, each := range must(listReleases(source))(t) {
		release := each.Number
		f, err := recordingOf(testdata, release).readFacts(contentsPart)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		f = must(f, err)(t)
		level := cmp.Or(levels[release], recordedLevel)
		wanted, copies := features, []string{"cluster", "backup"}
		if level >= 3 {
			wanted, copies = level3, append(copies, "offline-backup")
			if got, want := f["cluster node 1 cluster"], `{"cluster_number":9,"Joining":[{"Node":7,"Replaces":4}]}`; got != want {
				t.Errorf("%s: the cluster is %s, want %s", release, got, want)
			}
		}
		if level >= 4 {
			wanted = level4
			if got := f["cluster node 1 members"]; !strings.Contains(got, `"Level":4`) {
				t.Errorf("%s: the cluster is not at level 4: %s", release, got)
			}
		}
		for _, reader := range copies {
			for _, prefix := range []string{"early-", "late-"} {
				for end, want := range wanted {
					if got := f[reader+" node 1 "+prefix+end] + f[reader+" "+prefix+end]; !strings.Contains(got, want) {
						t.Errorf("%s: %s %s%s is %q, want %s", release, reader, prefix, end, got, want)
					}
				}
			}
		}
		for _, op := range []string{
			"admin hello", "admin ready", "admin create", "admin survey", "producer-1 send", "consumer-shared-1 open",
			"consumer-shared-1 fetch", "consumer-shared-1 finish", "consumer-shared-1 requeue", "consumer-shared-1 touch",
		} {
			if f["system "+op+" .id"] == "" {
				t.Errorf("%s: the transcripts lack the request %s", release, op)
			}
		}
	}
}
