package model

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pestle/history/queue"
)

// Parts of scripts.
const (
	away     = "40 closed 1;"
	limits   = "100 set-retention t retention=1 "
	retained = limits + "max_age=3600s;"
	policy   = "200 set-policy t/c policy=1 retries=1 backoff=500ms max_backoff=4s multiplier=2000 max_retrying=1000 dead_letter_topic=dead "
	ordered  = "200 set-policy t/c policy=1 ordered=1;"
	fails    = "1000 pub 1; 1010 get 1 1; 1020 REQ 1 1;"
	dies     = policy + "max_attempts=1;" + fails
	death    = " dead_topic=t dead_channel=c dead_pos=@1 dead_reason=requeued dead_failures=1"
	letter   = " | listed message=1 pos=@@1" + death
	stats    = " stats t | counters messages=9 | counters/c "
	end      = "; 20000 final;"
)

// twoRedrives gives the channel d a redriven copy while c is being redriven too.
var twoRedrives = "50 create-channel t/d; 60 sub 2 t/d;" + strings.Replace(policy, "t/c", "t/d", 1) + "max_attempts=1;" + dies +
	"1010 get 2 1; 1020 REQ 2 1; 3000 redrive t/c rate=9; 3010 redrive t/d rate=9; 3100 get 2 1 pos=@2;"

// unseenRedrive redrives a message on the channel c, which never shows the copy. The channel d has finished the original.
var unseenRedrive = "50 create-channel t/d; 60 sub 2 t/d;" + strings.Replace(policy, "t/c", "t/d", 1) + "max_attempts=1;" + dies +
	"1030 done 2 1; 2000 closed 1; 3000 redrive t/c rate=9;"

// unwatchedRedrive is unseenRedrive without a consumer on the channel d, and with further steps before the redrive.
func unwatchedRedrive(before string) string {
	return strings.Replace(unseenRedrive, "2000 closed 1;", "1040 closed 2; 2000 closed 1;"+before, 1)
}

// Each case is two histories. The one with the steps that are marked "!" breaks the rule, and the one
// with the steps that are marked "?" is legal.
var cases = []struct {
	rule         Rule
	name, script string
}{
	{Unaccounted, "an acked message is lost", away + "!1000 pub 1; ?1000 pub 1 => outcome=unknown code=QUORUM_LOST" + end},
	{Unaccounted, "no fault excuses a loss", away + "1000 pub 1; 1000 stall 5000" + end + "?20010 peek t/c | listed message=1 pos=@1"},
	{Unaccounted, "an empty takes only earlier messages", away + "!900 empty-channel t/c; 1000 pub 1; ?1100 empty-channel t/c" + end},
	{Unaccounted, "an unanswered empty may be late", away + "900 empty-channel t/c => outcome=unknown; ?900 stall 4000; 5000 pub 1" + end},
	{Unaccounted, "a message ages from its due time", away + limits + "ttl=1s; !1000 pub 1 delay=60s; ?1000 pub 1" + end},
	{Unaccounted, "keep_unfinished", away + "!" + limits + "max_age=1s keep_unfinished=1; ?" + limits + "max_age=1s; 1000 pub 1" + end},
	{Unaccounted, "max_bytes", away + limits + "max_bytes=500; !1000 pub 1 size=10; ?1000 pub 1 size=600" + end},
	{Unaccounted, "drop_oldest keeps the newest", away + limits + "max_length=1 drop_oldest=1; 1000 pub 1; 1100 pub 2" + end + "!20010 peek t/c | listed message=1 pos=@1; ?20010 peek t/c | listed message=2 pos=@2"},
	{Unaccounted, "a seek backwards keeps a delayed message", "1000 pub 1 delay=60s; 1100 pub 2; 1110 done 1 2; !3000 seek t/c to=message value=@2; ?3000 seek t/c to=latest" + end},
	{Unaccounted, "a dead letter must exist", dies + end + "?20010 log dead" + letter},
	{Unaccounted, "a topic keeps messages for its first channel", away + "500 delete-channel t/c; 2000 pub 1; ?2500 empty-topic t; 3000 create-channel t/d" + end},
	{CountedTwice, "two dead letters", dies + "3000 log dead" + letter + "; !3010 log dead" + letter + " pos=@@2"},
	{CountedTwice, "redriven and still dead", dies + "3000 redrive t/c rate=9; !3100 done 1 1 pos=@2; 6000 sub 2 dead/d; 6010 done 2 1 pos=@@1 dead_topic=t dead_channel=c dead_pos=@1 dead_reason=requeued dead_failures=1"},
	{StoredTwice, "a retry within the window", away + "100 set-deduplication t window=2s max_keys=99; 1000 pub 1 idempotency_key==a; !2000 pub 1 idempotency_key==a => pos=@2; ?4000 pub 1 idempotency_key==a => pos=@2"},
	{StoredTwice, "a redrive moves no message twice", dies + "3000 redrive t/c rate=99; 3100 done 1 1 pos=@2; !3200 done 1 1 pos=@3" + end},
	{StoredTwice, "only a second death makes a second dead letter", "50 create-channel dead/e; 60 sub 2 dead/d; ?100 set-policy dead/d policy=1 retries=1 max_attempts=1 dead_letter_topic=deader;" + dies +
		"1100 get 2 1 pos=@@1" + death + "; 1110 REQ 2 1 pos=@@1; 1200 closed 2; 3000 redrive t/c rate=9; 3100 done 1 1 pos=@2; 4000 redrive dead/d rate=9; 5000 redrive t/c rate=9; 5100 done 1 1 pos=@3"},
	{NeverSent, "a refused publish stores nothing", "!1000 pub 1 => code=DISK_FULL; ?1000 pub 1 => outcome=unknown code=NO_ANSWER; 1010 done 1 1"},
	{NeverSettled, "a message stays to the end", "!1000 pub 1; ?1000 pub 1 delay=60s" + end + "20010 peek t/c | listed message=1 pos=@1 state=deferred"},
	{FinishedReturned, "only a recent FIN can be lost", "1000 pub 1; 1010 done 1 1; ?1100 crash 100; 3000 crash 100; 4000 done 1 1"},
	{FinishedReturned, "a replay needs retention", "?" + retained + "1000 pub 1; 1010 done 1 1; 3000 seek t/c to=earliest; 3010 done 1 1 attempts=1"},
	{FinishedReturned, "delayed messages are trimmed in turn", "2 level 4;" + limits + "max_age=1s keep_unfinished=1; 1000 pub 1 delay=100ms; 1110 done 1 1; ?1200 pub 2 delay=60s; 5300 seek t/c to=earliest; 5310 done 1 1 attempts=1"},
	{Altered, "headers", "1000 pub 1 headers=a; !1010 done 1 1; ?1010 done 1 1 headers=a"},
	{Altered, "two messages have one ID", "1000 pub 1; 1010 done 1 1; 1100 pub 2; !1110 done 1 2 pos=@1; ?1110 done 1 2"},
	{PassedOver, "a young message is skipped", "!1000 pub 1 own_ttl=5s; ?1000 pub 1 own_ttl=1ms; 1100 pub 2; 1110 done 1 2" + end},

	{RetriedEarly, "the backoff grows", policy + ";" + fails + "1530 get 1 1; 1540 REQ 1 1; !2100 done 1 1; ?2600 done 1 1" + end},
	{RetriedEarly, "a requeue delay survives a later crash", "1000 pub 1; 1010 get 1 1; 1020 REQ 1 1 delay=9s; ?1030 crash 1; 3000 crash 1; 4000 done 1 1"},
	{RetriedEarly, "TOUCH", "1000 pub 1; 1010 get 1 1; !2000 TOUCH 1 1; 3020 done 1 1"},
	{RetriedEarly, "a revived message has no backoff", "!" + policy + "max_attempts=2; ?" + policy + "max_attempts=1;" + fails + strings.Replace(policy, "200 ", "1021 ", 1) + "max_attempts=3; 1200 done 1 1"},
	{DiscardedDelivered, "a seek may skip what a concurrent one has replayed", retained + "1000 pub 1 delay=60s; 1100 pub 2; 1110 done 1 2; 2000 closed 1; 2500 pub 3;" +
		"3000 seek t/c to=message value=@3 => discarded=2; ?3000 seek t/c to=message value=@2; 5000 peek t/c state=deferred | listed message=1 pos=@1 state=deferred"},
	{RetriedTooOften, "attempts are used up", dies + "?1030 crash 1; 1600 done 1 1"},
	{RetriedTooOften, "a move waits for a deleted topic", "?100 delete-topic dead;" + dies + "3000 peek t/c | listed message=1 pos=@1"},
	{RetriedTooOften, "a move does not wait for long", "100 delete-topic dead;" + dies + "!4000 peek t/c | listed message=1 pos=@1"},
	{DeadTooSoon, "one failure of two", "!" + policy + "max_attempts=2; ?" + policy + "max_attempts=1;" + fails + "1200 log dead" + letter},
	{Unaccounted, "a SUB may meet a deleted channel", away + "50 create-channel t/d; !1000 delete-channel t/c; ?2900 delete-channel t/c; 3000 sub 2 t/c; 3050 closed 2; 4000 pub 1; 4500 empty-channel t/d" + end},
	{DeadTooSoon, "a TOUCH ends with its connection", policy + "max_attempts=1; 1000 pub 1; 1010 get 1 1; 1100 closed 1; 1500 sub 2 t/c; 1510 get 2 1; 2500 TOUCH 2 1; 2900 closed 2;" +
		"!3100 log dead" + letter + " dead_reason=timeout; ?3600 log dead" + letter + " dead_reason=timeout"},
	{WrongDeadLetter, "the reason", dies + "!3000 log dead" + letter + " dead_reason=timeout; ?3000 log dead" + letter},
	{WrongRedrive, "a later death waits for the next redrive", policy + "max_attempts=1; 300 redrive t/c rate=9;" + fails + "?3000 redrive t/c rate=9; 3100 done 1 1 pos=@2"},
	{WrongRedrive, "done means all", dies + "2000 log dead" + letter + "; 3000 redrive t/c rate=9; !4000 get-redrive t/c => done=1; 4500 cancel-redrive t/c" + end + "20010 log dead" + letter},
	{WrongRedrive, "a dead letter that has died again is out of reach", "50 create-channel dead/d; 60 sub 2 dead/d; ?100 set-policy dead/d policy=1 retries=1 max_attempts=1 dead_letter_topic=deader;" +
		dies + "1015 log t | listed message=1 pos=@1 timestamp=1s; ?1100 get 2 1 pos=@@1" + death + "; ?1110 REQ 2 1 pos=@@1;" +
		"!70 closed 2; !2000 log dead" + letter + "; 3000 redrive t/c rate=9; 4000 get-redrive t/c => done=1; 4100 cancel-redrive t/c;" +
		"?7000 redrive dead/d rate=9; ?7100 get 2 1 pos=@@2" + death + "; 8000 redrive t/c rate=9; 8100 done 1 1 pos=@2 timestamp=8100ms"},
	{WrongRedrive, "a redrive ends", dies + "2000 log dead" + letter + "; ?2500 pause-topic t; 3000 redrive t/c rate=9" + end + "20010 log dead" + letter},

	{KeyOutOfOrder, "a retry holds up its partition", "!" + ordered + fails + "1100 pub 2; 1110 done 1 2; 1200 done 1 1"},
	{KeyOutOfOrder, "offsets follow acks", "1000 pub 2; !1100 pub 1; ?1001 pub 1"},
	{KeySplit, "a key moves only with growth", away + "100 create-topic t partitions=2; 1000 pub 1 key=#a; ?1500 grow-topic t partitions=3; 2000 pub 2 key=#a => partition=2 pos=@@1"},
	{WrongPartition, "the manual's example", "100 create-topic t partitions=4; !1000 pub 1 key==customer-7; ?1000 pub 1 key==customer-7 => partition=4"},

	{TwoOwners, "one message in flight", ordered + "300 sub 2 t/c; 1000 pub 1 delay=1ms; 1010 get 1 1; ?1020 FIN 1 1; 1200 pub 2; 1210 done 2 2"},
	{OwnerChanged, "a move needs a reason", ordered + "300 sub 2 t/c; 5000 pub 1; 5010 done 1 1; ?5500 closed 1; 6000 pub 2; 6010 done 2 2" + end},
	{OwnerKept, "a timeout moves the partition", ordered + "300 sub 2 t/c; 5000 pub 1; 5010 get 1 1; !7020 get 1 1; ?7020 get 2 1"},
	{UnevenShares, "two partitions for two clients", "100 create-topic t partitions=2;" + ordered + "300 sub 2 t/c; 6000 pub 1; 6010 done 1 1; 6100 pub 2 => partition=2 pos=@@1; !6110 done 1 2 pos=@@1; ?6110 done 2 2 pos=@@1" + end},
	{UnevenShares, "two connections to one node are two clients", "100 create-topic t partitions=2;" + ordered + "300 sub 2 t/c; ?400 sub 3 t/c client=client1; 6000 pub 1; 6010 done 1 1; 6100 pub 2 => partition=2 pos=@@1; !6110 done 1 2 pos=@@1; ?6110 done 3 2 pos=@@1" + end},

	{ChannelSkipped, "every channel gets a copy", "!900 create-channel t/d; 1000 pub 1; ?1001 create-channel t/d; 1010 done 1 1" + end},
	{BeforeChannel, "a later channel does not", away + "1000 pub 1; ?2000 create-channel t/d to=earliest; 3000 sub 2 t/d; 3010 done 2 1"},
	{PrivateLeaked, "either of two redrives, at level 2", "?2 level 2;" + twoRedrives + "4000 seek t/c to=earliest; 4100 done 1 1 pos=@2"},
	{PrivateLeaked, "only by a seek, at level 2", "2 level 2;" + twoRedrives + "?4000 seek t/c to=earliest; 4100 done 1 1 pos=@2"},
	{StoredTwice, "a seek shows a copy to a channel without a redrive, at level 2", "?2 level 2;" + unwatchedRedrive("") + "3500 seek t/d to=earliest; 3600 sub 3 t/d; 3700 done 3 1 pos=@2"},
	{StoredTwice, "only a later seek shows that copy", "2 level 2;" + unwatchedRedrive("!2500 seek t/d to=earliest;") + "?3500 seek t/d to=earliest; 3600 sub 3 t/d; 3700 done 3 1 pos=@2"},
	{StoredTwice, "a seek shows no second copy, at level 2", "2 level 2;" + unseenRedrive + "3500 seek t/d to=earliest; 3700 done 2 1 pos=@2; !3710 done 2 1 pos=@3"},
	{StoredTwice, "a copy that its owner has not seen, at level 2", "?2 level 2;" + unseenRedrive + "?3500 seek t/d to=earliest; 3600 redrive t/d rate=9; 3700 done 2 1 pos=@2"},
	{PrivateLeaked, "by a seek to the future only if it is stored meanwhile, at level 2", "2 level 2; 100 create-channel t/d; !1000 publish t/d first=1 count=1;" +
		"1100 seek t/c to=time value=7fffffffffff; ?1102 publish t/d first=1 count=1; 1200 done 1 1 timestamp=1000000000"},
	{PrivateLeaked, "not even by a seek", "100 create-channel t/d; !1000 publish t/d first=1 count=1; ?1000 pub 1; 1100 seek t/c to=earliest; 1200 done 1 1"},
	{Stalled, "a delayed message ages from its due time", "!2 level 4;" + limits + "max_age=3s; 1000 pub 1 delay=4s; 5010 done 1 1; 6500 seek t/c to=earliest" + end},
	{NotReplayed, "a retained message", "!" + retained + "?" + limits + "max_age=1s; 1000 pub 1; 1010 done 1 1; 3000 seek t/c to=earliest" + end},

	{RemovedDelivered, "a cancelled message", "1000 pub 1 delay=2s; ?1400 stall 2000; 1500 cancel-message t pos=@1; 3010 done 1 1"},
	{DiscardedDelivered, "an emptied channel", "1000 pub 1 delay=2s; !1500 empty-channel t/c; ?1500 empty-topic t; 3010 done 1 1"},
	{ExpiredDelivered, "its own time to live", away + "1000 pub 1 own_ttl=1s; ?1500 clock 1; 3000 sub 2 t/c; 3010 done 2 1"},

	{BeforeDue, "a delay", "1000 pub 1 delay=2s; ?1500 clock 1; 2900 done 1 1"},
	{WhilePaused, "a channel", "500 pause-channel t/c; 1000 pub 1; ?1008 resume-channel t/c; 1010 done 1 1"},
	{WhilePaused, "a topic", "!500 pause-topic t; 1000 pub 1; ?1006 pause-topic t; 1200 done 1 1"},
	{WhilePaused, "a peek shows a held message as waiting", "500 pause-topic t; 1000 pub 1; !3000 peek t/c | listed message=1 pos=@1 state=in_flight; ?3000 peek t/c | listed message=1 pos=@1 state=waiting"},
	{WhilePaused, "pause_after_dead", policy + "max_attempts=1 pause_after_dead=1 pause_window=60s;" + fails + "2000 log dead" + letter + "; ?4000 resume-channel t/c; 5000 pub 2; 5010 done 1 2"},
	{OverLimit, "RDY", "100 ready 1 count=1; 1000 pub 1; 1010 get 1 1; ?1020 FIN 1 1; 1100 pub 2; 1110 get 1 2"},
	{OverLimit, "max_retrying", "!" + policy + "backoff=4s max_retrying=1; ?" + policy + "backoff=4s max_retrying=2;" + fails + "3000 pub 2; 3010 done 1 2; 5100 done 1 1"},
	{WrongAttempts, "max_reported_attempts", "?" + policy + "max_reported_attempts=1;" + fails + "1600 done 1 1 attempts=1"},
	{WrongAttempts, "a closed connection is read after the redelivery", "100 sub 2 t/c; ?500 reading 1 stopped=1; 1000 pub 1;" +
		"?1020 get 2 1 attempts=2; !1020 get 2 1 attempts=1; 1025 REQ 2 1; ?1040 reading 1; 1040 get 1 1 attempts=1; 1040 closed 1 by_broker=1; ?1050 done 2 1 attempts=3"},
	{WrongAttempts, "a seek that keeps a replayed message adds at most one", retained + "1000 pub 1; 1010 done 1 1; 1100 pub 2; 1110 done 1 2; 3000 seek t/c to=earliest;" +
		"3200 seek t/c to=message value=@2; !3210 done 1 1 attempts=3; ?3210 done 1 1 attempts=2; 3220 done 1 2 attempts=1" + end},
	{Stalled, "an early expiry", "!" + limits + "ttl=5s; ?" + limits + "ttl=5ms; 1000 pub 1" + end},
	{Stalled, "a policy ignores the delay of a REQ", "!" + policy + "; ?" + policy + "honor_requeue_delay=1; 1000 pub 1; 1010 get 1 1; 1020 REQ 1 1 delay=5s; 6030 done 1 1"},
	{Stalled, "a consumer that does not read", "?900 reading 1 stopped=1; 1000 pub 1; ?5000 reading 1; 5000 done 1 1"},
	{Stalled, "a pause in reading hides a dead connection", "500 crash 100; 4000 pub 1; ?9000 reading 1 stopped=1; ?9100 reading 1; 19000 closed 1"},
	{Stalled, "a frame that waited to be read is no sign of life", "!100 crash 10; 1900 reading 1 stopped=1; 2000 pub 1; ?2100 crash 10;" +
		"4000 reading 1; 4000 done 1 1; 8000 pub 2; 12000 closed 1"},
	{Stalled, "a connection dies only by a fault", "?500 crash 100; 4000 pub 1; 9000 reading 1 stopped=1; 9100 reading 1; 19000 closed 1"},

	{WronglyRefused, "TOPIC_FULL", limits + "max_length=1; 1000 pub 1; 1010 get 1 1; !1020 FIN 1 1; 2500 pub 2 => code=TOPIC_FULL"},
	{WronglyRefused, "a timely FIN", "1000 pub 1; 1010 get 1 1; ?1100 empty-channel t/c; 1500 FIN 1 1; 1505 rejected 1 verb=FIN pos=@1"},
	{WronglyRefused, "a late FIN", policy + "backoff=4s; 1000 pub 1; 1010 get 1 1; 4000 FIN 1 1; !4005 rejected 1 verb=FIN pos=@1; !7100 done 1 1"},
	{WronglyAccepted, "max_length", limits + "max_length=1; 1000 pub 1; ?1010 done 1 1; 1100 pub 2"},
	{WronglyAccepted, "a malformed request", "!1000 seek t/c invalid=1; ?1000 seek t/c invalid=1 => code=INVALID_POSITION"},
	{WrongDuplicate, "another key", "1000 pub 1 idempotency_key==a; !1100 pub 2 idempotency_key==b => duplicate=1; ?1100 pub 2 idempotency_key==a => duplicate=1 pos=@1"},
	{WrongSetting, "a policy is forgotten", ordered + "?300 get-policy t/c; !2000 get-policy t/c"},
	{WrongListing, "a message is missing", away + "1000 pub 1; !3000 peek t/c => done=1; ?3000 peek t/c"},
	{WrongCount, "only a copied dead letter returns twice", "50 create-channel dead/e; 60 sub 2 dead/d; 100 set-policy dead/d policy=1 retries=1 max_attempts=1 dead_letter_topic=deader;" + dies +
		"1100 get 2 1 pos=@@1" + death + "; 1110 REQ 2 1 pos=@@1; 1200 closed 2; 2000 closed 1; ?3000 redrive dead/d rate=9; 4000 redrive t/c rate=9; 5000" + stats + "dead=1 redriven=2"},
	{WrongCount, "nothing can have expired", away + "?" + limits + "ttl=1s; 1000 pub 1; 3000" + stats + "expired=1"},
	{WrongCount, "a message must have expired", away + limits + "ttl=1s; 1000 pub 1; !9000" + stats + "unfinished=1; ?9000" + stats + "expired=1"},
}

func TestRules(t *testing.T) {
	for _, tc := range cases {
		t.Run(string(tc.rule)+"/"+tc.name, func(t *testing.T) {
			found, err := parse(t, tc.script, "?").violations()
			if len(found) == 0 || slices.ContainsFunc(found, func(f Finding) bool { return f.Rule != tc.rule }) {
				t.Errorf("the violating history gives %+v (error: %v)", found, err)
			}
			if found, err = parse(t, tc.script, "!").violations(); len(found) > 0 || err != nil {
				t.Errorf("the legal history gives %+v (error: %v)", found, err)
			}
		})
	}
}

// The checker drops the findings of a rule that no property declares. The page of codes is generated
// from the declarations.
func TestStaticEveryRuleIsTestedDeclaredAndDocumented(t *testing.T) {
	read := func(path string) string {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	tested := map[Rule]bool{}
	for _, tc := range cases {
		tested[tc.rule] = true
	}
	for _, rule := range regexp.MustCompile(`Rule = "(.*)"`).FindAllStringSubmatch(read("report.go"), -1) {
		if !tested[Rule(rule[1])] {
			t.Errorf("%s has no test case", rule[1])
		}
		if !regexp.MustCompile(`[( ]` + rule[1] + `[,)]`).MatchString(read("doc.go")) {
			t.Errorf("%s is not among the guarantees in doc.go", rule[1])
		}
		if !strings.Contains(read("../../../docs/reference/codes.md"), "`"+rule[1]+"`") {
			t.Errorf("%s is not in docs/reference/codes.md", rule[1])
		}
	}
}

func TestImpossibleRecordsAreRefused(t *testing.T) {
	for _, r := range []queue.Record{&queue.Request{N: 2}, &queue.Request{N: 1, Count: 1 << 30}, &queue.Result{N: 1}, &queue.Subscribe{Conn: 1}, &queue.Delivery{Conn: 1}} {
		if new(History).Add(1, r) == nil {
			t.Errorf("%T%+v is accepted as the first record", r, r)
		}
	}
}

// FuzzJudge replaces one record of a history. The model must refuse or judge the result, and judge it
// the same way again.
func FuzzJudge(f *testing.F) {
	for i, tc := range cases {
		records := parse(f, tc.script, "?").records
		at := (8 + i) % len(records)
		f.Add(uint(i), uint(at), queue.Encode(records[at].record).Text)
	}
	f.Fuzz(func(t *testing.T, which, at uint, text string) {
		s := parse(t, cases[which%uint(len(cases))].script, "?")
		r := &s.records[at%uint(len(s.records))]
		e := queue.Encode(r.record)
		e.Text = text
		var err error
		if r.record, err = queue.Decode(&e); err != nil {
			return
		}
		first, _ := s.violations()
		if again, _ := s.violations(); !slices.Equal(first, again) {
			t.Errorf("the findings are %+v, and then %+v", first, again)
		}
	})
}
