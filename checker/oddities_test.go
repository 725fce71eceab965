package checker

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
)

// again lists edits that add a message and deliver it twice on the channel "shared". Test
// cases add the cause of the redelivery.
var again = []string{
	"+ 6100 p1 attempt 70", "+ 6101 p1 ack 70",
	"+ 6102 o1 consume p1-70 @50", "+ 6103 s1 consume p1-70 @50",
	"+ 6120 s2 consume p1-70 @50 attempts=2",
}

// oddities are histories that look like violations but are legal.
var oddities = []struct {
	name  string
	edits []string
}{
	{"a requeue explains a duplicate", append([]string{"+ 6104 s1 requeue p1-70 @50"}, again...)},
	{"an expired lease explains a duplicate", append([]string{
		"+ 6104 s1 forgot p1-70 @50", "- 6120 s2 consume p1-70 @50 attempts=2", "+ 11100 s2 consume p1-70 @50 attempts=2"}, again...)},
	{"a consumer that did not read gives back what has timed out already", append([]string{
		"+ 6099 s1 deaf defer=5900", "- 6103 s1 consume p1-70 @50", "- 6120 s2 consume p1-70 @50 attempts=2",
		"+ 12000 s1 consume p1-70 @50", "+ 12001 s1 requeue p1-70 @50 defer=700", // The message timed out before this requeue, so it is already in flight again.
		"+ 12002 s1 consume p1-70 @50 attempts=2", "+ 12003 s1 finish p1-70 @50", "+ 12703 s1 consume p1-70 @50 attempts=3"}, again...)},
	{"a consumer reads late what another one has got since, and that one finishes it", []string{ // found by seed 7200069 of scenario "everything"
		"+ 6099 s2 deaf defer=5900", "+ 6100 p1 attempt 70", "+ 6101 p1 ack 70", "+ 6102 o1 consume p1-70 @50", "+ 11110 s1 consume p1-70 @50 attempts=2",
		"+ 12000 s2 consume p1-70 @50", "+ 12001 s1 finish p1-70 @50", "+ 12002 s2 forgot p1-70 @50"}},
	{"a message is due while its consumer works on another one for long", []string{ // found by seed 3000306 of scenario "everything"
		"+ 6300 p1 attempt 70 defer=100", "+ 6301 p1 ack 70", "+ 6410 o1 consume p1-70 @50",
		"+ 6302 p1 attempt 71", "+ 6303 p1 ack 71", "+ 6304 o1 consume p1-71 @51", "+ 6304 s1 consume p1-71 @51",
		"+ 6800 s1 touch p1-71 @51", "+ 7595 s1 finish p1-71 @51", "+ 7600 s1 consume p1-70 @50"}},
	{"a message is due while its only consumer works on another one, within its lease", []string{
		"+ 6300 p1 attempt 70 defer=100", "+ 6301 p1 ack 70", "+ 6410 s1 consume p1-70 @50",
		"+ 6302 p1 attempt 71", "+ 6303 p1 ack 71", "+ 6304 s1 consume p1-71 @51", "+ 6304 o1 consume p1-71 @51",
		"+ 7595 o1 finish p1-71 @51", "+ 7600 o1 consume p1-70 @50"}},
	{"a message is due while nobody has room, until a consumer takes more at once", []string{ // found by seed 11000063 of scenario "everything"
		"+ 6300 p1 attempt 70 defer=100", "+ 6301 p1 ack 70", "+ 6410 s1 consume p1-70 @50",
		"+ 6302 p1 attempt 71", "+ 6303 p1 ack 71", "+ 6304 s1 consume p1-71 @51", "+ 6304 o1 consume p1-71 @51",
		"+ 7195 o1 credit size=2", "+ 7200 o1 consume p1-70 @50"}},
	{"a publish is refused while something is done to its topic", []string{ // found by seed 3000325 of scenario "everything"
		"+ 5400 p1 attempt 70", "+ 5401 p1 fail 70 what=error-code text=E_PUB_FAILED", "+ 5402 h emptied shared", "+ 5450 p1 attempt 70", "+ 5451 p1 ack 70",
		"+ 5452 o1 consume p1-70 @50", "+ 5452 s1 consume p1-70 @50"}},
	{"a message is sent while what is there is thrown away", []string{ // found by seed 3000558 of scenario "swarm"
		"+ 6516 p1 attempt 70", "+ 6517 p1 ack 70", "+ 6520 h emptied ordered", "+ 6520 h emptied shared", "+ 7530 o1 consume p1-70 @50", "+ 7530 s1 consume p1-70 @50"}},
	{"a producer ends before its history has its last send, and the next incarnation adds it", []string{ // found by seed 9100423 of scenario "everything"
		"+ 1500 p2 attempt 70", "+ 1500 p2 replayed", "+ 1500 p2 started 2"}},
	{"a message is due long after the run", []string{"+ 6300 p1 attempt 70 defer=1200000", "+ 6301 p1 ack 70",
		"- 8500 h drained ordered", "+ 8500 h drained ordered text=1", "- 8501 h drained shared", "+ 8501 h drained shared text=1"}},
	{"what was finished a moment ago is still in the files", []string{"- 6501 h storage broker-1 size=3000", "+ 6501 h storage broker-1 size=10500"}},
	{"what was thrown away a moment ago is still in the files", []string{"+ 6400 h emptied shared", "- 6501 h storage broker-1 size=3000", "+ 6501 h storage broker-1 size=30500"}},
	{"an answer is late, and the message was given back before", []string{
		"+ 6100 p1 attempt 70", "+ 6101 p1 ack 70", "+ 6102 o1 consume p1-70 @50", "+ 6103 s1 consume p1-70 @50", "+ 6104 s1 touch p1-70 @50", // The touch stops the script from adding an automatic finish.
		"+ 11110 s1 consume p1-70 @50 attempts=2", "+ 11111 s1 requeue p1-70 @50 defer=900", "+ 11600 s1 requeue p1-70 @50 defer=900",
		"+ 12012 s1 consume p1-70 @50 attempts=3"}},
	{"a message is given back twice, the second time when it was on its way again", []string{ // found by seed 8100535 of scenario "everything"
		"+ 6100 p1 attempt 70", "+ 6101 p1 ack 70", "+ 6102 o1 consume p1-70 @50", "+ 6103 s1 consume p1-70 @50",
		"+ 6110 s1 requeue p1-70 @50", "+ 6120 s1 requeue p1-70 @50 defer=1900", "+ 6121 s1 consume p1-70 @50 attempts=2", "+ 6122 s1 finish p1-70 @50",
		"+ 8021 s1 consume p1-70 @50 attempts=3"}},
	{"a consumer gives back what another one has had since, when it is on its way to it again", []string{ // found by seed 70 of scenario "everything", with longer batching of finishes
		"+ 6100 p1 attempt 70", "+ 6101 p1 ack 70", "+ 6102 o1 consume p1-70 @50", "+ 6103 s2 consume p1-70 @50", "+ 6104 s2 requeue p1-70 @50",
		"+ 6105 s1 consume p1-70 @50 attempts=2", "+ 6106 s1 requeue p1-70 @50", "+ 6107 s2 requeue p1-70 @50 defer=1900",
		"+ 6108 s2 consume p1-70 @50 attempts=3", "+ 6109 s2 finish p1-70 @50", "+ 8007 s2 consume p1-70 @50 attempts=4"}},
	{"a leader hands over, and the first delivery of the next one is read before its own", []string{ // found by seed 8100583 of scenario "everything"
		"+ 6000 o1 connected broker-2", "+ 6100 p1 attempt 70", "+ 6101 p1 ack 70", "+ 6102 s1 consume p1-70 @50",
		"+ 6110 o1 consume p1-70 @50 attempts=2 target=broker-2", "+ 6130 o1 consume p1-70 @50", "+ 6131 o1 disconnected"}},
	{"a touch goes to a broker that did not make the latest delivery", append([]string{
		"+ 6000 s1 connected broker-2", "- 6103 s1 consume p1-70 @50", "+ 6103 s1 consume p1-70 @50 target=broker-1",
		"+ 9000 s1 touch p1-70 @50 target=broker-2", "- 6120 s2 consume p1-70 @50 attempts=2", "+ 11200 s2 consume p1-70 @50 attempts=2"}, again...)},
	{"a touch comes too late", append([]string{
		"+ 6104 s1 touch p1-70 @50", "+ 10900 s1 touch p1-70 @50", "- 6120 s2 consume p1-70 @50 attempts=2", "+ 11200 s2 consume p1-70 @50 attempts=2"}, again...)},
	{"a consumer's disconnect explains a duplicate", append([]string{"+ 6110 s1 disconnected"}, again...)},
	{"a delivery is late after a cut, and its lease began when it was sent", []string{
		"+ 6000 h fault partition broker-1 effective 9", "+ 6090 h fault partition broker-1 ended 9",
		"+ 6100 p1 attempt 70", "+ 6101 p1 ack 70", "+ 6102 o1 consume p1-70 @50",
		"+ 6900 s1 consume p1-70 @50", "+ 6901 s1 forgot p1-70 @50", "+ 11102 s2 consume p1-70 @50 attempts=2"}},
	{"a finish is lost with its connection, and the message comes again long after", []string{
		"+ 6100 p1 attempt 70", "+ 6101 p1 ack 70", "+ 6102 o1 consume p1-70 @50", "+ 6103 o1 finish p1-70 @50",
		"+ 6103 s1 consume p1-70 @50", "+ 6104 s1 finish p1-70 @50", "+ 6110 s1 disconnected",
		"+ 14000 s1 connected broker-1", "+ 14001 s1 consume p1-70 @50 attempts=2"}},
	{"a consumer ends its connection itself", []string{
		"+ 7500 p1 attempt 70", "+ 7501 p1 ack 70", "+ 7502 o1 consume p1-70 @50", "+ 7502 s1 consume p1-70 @50", "+ 7503 s1 hung-up p1-70 @50",
		"+ 7503 s1 disconnected", "+ 7520 s2 consume p1-70 @50 attempts=2"}},
	{"a broker hears late that a connection has ended", []string{ // found by seed 500470 of scenario "everything"
		"+ 6300 p1 attempt 70", "+ 6301 p1 ack 70", "+ 6302 s1 consume p1-70 @50", "+ 6302 o1 consume p1-70 @50", "+ 6303 o1 hung-up p1-70 @50",
		"+ 6304 p1 attempt 71", "+ 6305 p1 ack 71", "+ 6306 s1 consume p1-71 @51", "+ 6310 o1 disconnected", "+ 6360 o1 connected",
		"+ 6362 o1 consume p1-71 @51", "+ 6400 o1 consume p1-70 @50 attempts=2"}},
	{"a consumer's restart explains a duplicate", append([]string{"+ 6110 s1 started 2"}, again...)},
	{"a consumer's orderly stop explains a duplicate", append([]string{"+ 6110 s1 stopped"}, again...)},
	{"a consumer's unasked exit explains a duplicate", append([]string{"+ 6110 h exited consumer-shared-1"}, again...)},
	{"a killed consumer explains a duplicate", append([]string{
		"+ 6110 h fault kill consumer-shared-1 effective 9", "+ 6150 h fault kill consumer-shared-1 ended 9"}, again...)},
	{"a paused consumer explains a duplicate", append([]string{
		"+ 6110 h fault pause consumer-shared-1 effective 9", "+ 6150 h fault pause consumer-shared-1 ended 9"}, again...)},
	{"a consumer paused since before the send explains a duplicate", append([]string{
		"+ 6090 h fault pause consumer-shared-2 effective 9", "+ 6119 h fault pause consumer-shared-2 ended 9"}, again...)},
	{"a killed broker explains a duplicate", append([]string{
		"+ 6110 h fault kill broker-1 effective 9", "+ 6119 h fault kill broker-1 ended 9", "+ 6120 h ready broker-1"}, again...)},
	{"a broker paused since before the send explains a duplicate", append([]string{
		"+ 6090 h fault pause broker-1 effective 9", "+ 6150 h fault pause broker-1 ended 9"}, again...)},
	{"a broker ends itself when a sync fails, which explains a duplicate", append([]string{"+ 6110 h fault fsync-error broker-1 effective 9",
		"+ 6110 h fault fsync-error broker-1 ended 9", "+ 6111 h exited broker-1", "+ 6115 h restarted broker-1", "+ 6118 h ready broker-1"}, again...)},
	{"a cause is recorded shortly after its consequence", append([]string{"+ 7100 s1 disconnected",
		"+ 7100 h fault reset consumer-shared-1 effective 9", "+ 7100 h fault reset consumer-shared-1 ended 9"}, again...)},
	{"one cause explains a duplicate of each of two messages", append([]string{
		"+ 6110 s1 disconnected", "+ 6100 p2 attempt 71", "+ 6101 p2 ack 71", "+ 6102 o1 consume p2-71 @51",
		"+ 6104 s1 consume p2-71 @51", "+ 6121 s2 consume p2-71 @51 attempts=2"}, again...)},

	{"a requeued message is passed by others", []string{
		"+ 2513 o1 requeue p1-6 @10", "+ 2700 o1 consume p1-6 @10 attempts=2"}},
	{"a message requeued three times comes four times", []string{
		"+ 2513 s1 requeue p1-6 @10", "+ 2520 s1 consume p1-6 @10 attempts=2",
		"+ 2521 s1 requeue p1-6 @10", "+ 2530 s2 consume p1-6 @10 attempts=3",
		"+ 2531 s2 requeue p1-6 @10", "+ 2540 s2 consume p1-6 @10 attempts=4"}},
	{"a consumer is killed after the handler and before the finish", []string{
		"+ 1050 o1 consume p2-5 @9", "- 1110 p2 attempt 5", "+ 1040 p2 attempt 5", "- 1210 o1 consume p2-5 @9",
		"+ 1210 o1 consume p2-5 @9 attempts=2"}},
	{"a consumer is killed between state line and history line", []string{
		"- 1210 o1 consume p2-5 @9", "+ 1202 o1 consume p2-5 @9 attempts=0 size=0 sum=", "+ 1203 o1 replayed",
		"+ 1210 o1 consume p2-5 @9 attempts=2"}},
	{"the other consumer has the message before its first consume is rebuilt", append([]string{
		"- 6103 s1 consume p1-70 @50", "+ 6105 h fault kill consumer-shared-1 effective 9",
		"+ 6150 h fault kill consumer-shared-1 ended 9", "+ 6151 s1 started 2",
		"+ 6152 s1 consume p1-70 @50 attempts=0 size=0 sum=", "+ 6153 s1 replayed"}, again...)},
	{"two consumers of one channel are out of order", []string{
		"- 2512 s1 consume p1-6 @10", "+ 2613 s1 consume p1-6 @10"}},
	{"a first delivery never reached a handler and the second comes late", []string{
		"- 1005 o1 consume p1-4 @6", "+ 1008 o1 consume p1-4 @6 attempts=2"}},
	{"two sends overlap and land the other way round", []string{
		"- 695 p1 ack 4", "+ 697 p1 ack 4", "- 1005 o1 consume p1-4 @6", "+ 1008 o1 consume p1-4 @6"}},
	{"an ack and the next send bear one time", []string{
		"- 695 p1 ack 4", "+ 696 p1 ack 4", "- 1005 o1 consume p1-4 @6", "+ 1008 o1 consume p1-4 @6"}},
	{"nor do they when a connection is lost", []string{
		"+ 6300 p1 attempt 70", "+ 6301 p1 ack 70", "+ 6302 s1 consume p1-70 @50", "+ 6302 o1 consume p1-70 @50", "+ 6303 o1 hung-up p1-70 @50",
		"+ 6304 p1 attempt 71", "+ 6305 p1 ack 71", "+ 6306 s1 consume p1-71 @2:51", "+ 6310 o1 disconnected", "+ 6360 o1 connected",
		"+ 6362 o1 consume p1-71 @2:51", "+ 6520 o1 consume p1-70 @50 attempts=2"}},
	{"two partitions keep no common order", []string{
		"- 1005 o1 consume p1-4 @6", "+ 1008 o1 consume p1-4 @2:6", "- 1006 s1 consume p1-4 @6", "+ 1006 s1 consume p1-4 @2:6"}},

	{"an unknown send lands late", []string{
		"- 620 o1 consume p2-2 @4", "+ 7100 o1 consume p2-2 @44", "- 621 s2 consume p2-2 @4", "+ 7101 s2 consume p2-2 @44"}},
	{"an unknown send is retried and both copies are seen, the first one late", []string{
		"+ 395 p2 attempt 2", "+ 396 p2 fail 2", "+ 610 p2 attempt 2", "+ 612 p2 ack 2",
		"+ 7100 o1 consume p2-2 @44", "+ 7101 s2 consume p2-2 @44"}},
	{"an unknown send is retried, acked, and only the late copy is first on one channel", []string{
		"+ 601 p2 attempt 2", "+ 602 p2 ack 2", "- 620 o1 consume p2-2 @4",
		"+ 7100 o1 consume p2-2 @44", "+ 7101 s2 consume p2-2 @44", "+ 7102 o1 consume p2-2 @4 attempts=2"}},
	{"an unknown send was given up and is seen later", []string{
		"+ 395 p2 gave-up 2"}},
	{"an unknown send turns out acked", []string{"+ 630 p2 ack 2"}},
	{"an unknown send turns out refused and is never seen", []string{
		"+ 6100 p2 attempt 70", "+ 6200 p2 unknown 70", "+ 6300 p2 fail 70"}},
	{"a send cut short by a kill is never seen", []string{
		"- 1009 o1 consume p1-5 @8", "- 1010 s1 consume p1-5 @8"}},
	{"a consume is stamped before the ack", []string{
		"- 2510 p1 ack 6", "+ 2600 p1 ack 6"}},
	{"an acked message is still stored for a channel at the end", []string{
		"- 1006 s1 consume p1-4 @6", "+ 8600 h stored shared p1-4"}},
	{"a message that was given back is still stored at the end", []string{
		"+ 2513 s1 requeue p1-6 @10", "+ 8600 h stored shared p1-6"}},
	{"finishes are repeated", []string{"+ 8700 s1 finish p1-1 @1"}},

	{"a producer comes back to a connection that broke long ago", []string{
		"+ 90 p1 connected target=broker-2", "+ 91 p1 connected target=broker-1",
		"+ 7400 p1 attempt 70", "+ 7401 p1 ack 70", "+ 7402 o1 consume p1-70 @50", "+ 7402 s1 consume p1-70 @50",
		"+ 7500 p1 disconnected target=broker-2"}},
	{"a producer has made a mistake", []string{"+ 7500 p1 mistake", "+ 7501 p1 disconnected text=E_BAD_TOPIC"}},
	{"a producer reads the end of its connection instead of an answer", []string{"+ 5400 p1 attempt 70", "+ 5401 p1 unknown 70 text=EOF"}},
	{"a pause ends before that is noted", []string{"+ 6010 h paused shared", "+ 7010 p1 attempt 70", "+ 7011 p1 ack 70",
		"+ 7012 o1 consume p1-70 @50", "+ 7013 s1 consume p1-70 @50", "+ 7900 h resumed shared"}},
	{"a delivery was on its way when its channel was paused", []string{
		"+ 6005 h fault clog broker-1 effective 9", "+ 6010 h paused shared", "+ 6900 h fault clog broker-1 ended 9",
		"+ 6001 p1 attempt 70", "+ 6002 p1 ack 70", "+ 6003 o1 consume p1-70 @50", "+ 7013 s1 consume p1-70 @50", "+ 8020 h resumed shared"}},
	{"consumers still work on what was thrown away, and get more", []string{"+ 6400 p1 attempt 70", "+ 6401 p1 ack 70", "+ 6402 o1 consume p1-70 @50",
		"+ 6410 s1 overrun p1-70 @50", "+ 6410 s1 consume p1-70 @50", "+ 6420 h emptied shared"}},

	{"a fault ends only inside the quiet window", []string{
		"+ 1900 h fault pause broker-1 effective 9", "+ 3500 h fault pause broker-1 ended 9",
		"- 2510 p1 ack 6", "+ 3600 p1 ack 6",
		"+ 4000 p1 attempt 60", "+ 4001 p1 ack 60", "+ 4002 o1 consume p1-60 @60", "+ 4003 s1 consume p1-60 @60",
		"+ 4000 p2 attempt 60", "+ 4001 p2 ack 60", "+ 4004 o1 consume p2-60 @61", "+ 4005 s1 consume p2-60 @61"}},
	{"a connection ends, and its cause is noted in the same moment", []string{
		"+ 8300 s1 connected", "+ 8950 s1 disconnected", "+ 8950 h fault reset broker-1 effective 9", "+ 8950 h fault reset broker-1 ended 9"}},
	{"a send starts too late in the window to need an ack in it", []string{
		"+ 5500 p1 attempt 60", "+ 6390 p1 unknown 60"}},
	{"a send of the window fails at first and succeeds within the bound", []string{
		"- 2610 p2 ack 6", "+ 2610 p2 fail 6", "+ 3500 p2 attempt 6", "+ 3590 p2 ack 6",
		"- 2611 o1 consume p2-6 @11", "- 2612 s2 consume p2-6 @11", "+ 3591 o1 consume p2-6 @11", "+ 3592 s2 consume p2-6 @11",
		"- 3000 p1 attempt 7", "+ 3560 p1 attempt 7", "- 3010 p1 ack 7", "+ 3561 p1 ack 7",
		"- 3011 o1 consume p1-7 @12", "+ 3593 o1 consume p1-7 @12", "- 3012 s1 consume p1-7 @12", "+ 3593 s1 consume p1-7 @12"}},
	{"a backlog goes before the window's own messages", []string{
		"- 1006 s1 consume p1-4 @6", "+ 3400 s1 consume p1-4 @6", "- 2512 s1 consume p1-6 @10", "+ 4300 s1 consume p1-6 @10"}},
	{"an older message follows a late one of the window", []string{
		"- 1006 s1 consume p1-4 @6", "+ 3700 s1 consume p1-4 @6", "- 2512 s1 consume p1-6 @10", "+ 3600 s1 consume p1-6 @10"}},
	{"a backlog outlasts the window and is worked off steadily", []string{
		"- 104 s1 consume p1-1 @1", "- 605 s2 consume p1-1 @1 attempts=2", "- 606 s2 finish p1-1 @1", "+ 3100 s1 consume p1-1 @1 attempts=2",
		"- 611 s1 consume p1-2 @3", "- 612 s1 finish p1-2 @3", "+ 4100 s1 consume p1-2 @3",
		"- 1006 s1 consume p1-4 @6", "+ 5500 s1 consume p1-4 @6",
		"- 2512 s1 consume p1-6 @10", "+ 6300 s1 consume p1-6 @10"}},
}

// additionsFirst sorts additions before removals, so that one edit can remove a line that
// another adds.
func additionsFirst(edits []string) []string {
	return slices.SortedStableFunc(slices.Values(edits), func(a, b string) int { return cmp.Compare(a[0], b[0]) }) // '+' is less than '-'
}

func TestLegalAnomaliesPass(t *testing.T) {
	for _, test := range oddities {
		t.Run(test.name, func(t *testing.T) {
			v := verdictOf(t, testConfig(), clean.edit(t, additionsFirst(test.edits)...).events(t))
			for _, p := range v.Properties {
				onlyExcused := p.Status == Inconclusive && p.Obligations.Checked == 0 && p.Obligations.TotalExcused() == 1 // The anomaly was its only obligation.
				if p.Status != wanted(p, "") && !onlyExcused {
					t.Errorf("%s: %s", p.Slug, p.Status)
				}
			}
			if t.Failed() {
				t.Log(explain(v))
			}
		})
	}
}

// A duplicate without a cause is a violation. A cause does not count if it ended before the
// send, came too late, or affected another channel.
func TestAnomaliesWithoutACauseFail(t *testing.T) {
	for name, edits := range map[string][]string{
		"no cause":                          nil,
		"requeue on another channel":        {"+ 6104 o1 requeue p1-70 @50"},
		"disconnect on another channel":     {"+ 6110 o1 disconnected"},
		"disconnect of a producer":          {"+ 6110 p1 disconnected"},
		"disconnect over before the send":   {"+ 6099 s1 disconnected"},
		"disconnect long after the consume": {"+ 7121 s1 disconnected"},
		"broker fault over before the send": {"+ 6050 h fault kill broker-1 effective 9", "+ 6099 h fault kill broker-1 ended 9"},
		"fault on a producer":               {"+ 6110 h fault kill producer-2 effective 9", "+ 6150 h fault kill producer-2 ended 9"},
		"first start of a consumer":         {"+ 6110 s1 started 1"},
	} {
		v := verdictOf(t, testConfig(), clean.edit(t, append(edits, again...)...).events(t))
		if p := v.property(t, DeliveryGuarantee); p.Total != 1 {
			t.Errorf("%s: want one violation, got %s", name, explain(v))
		}
	}
}

// With real processes, a message may seem to time out slightly early, because the broker
// starts the timeout before the delivery arrives. In simulation, a delivery is not delayed
// without a cause, so an early timeout is a violation.
func TestLeaseMayStartBeforeTheDeliveryArrives(t *testing.T) {
	for _, c := range []struct {
		exact bool
		again int // time of the redelivery in ms; the 5 s message timeout started at 6103
		want  int64
	}{{true, 10_500, 1}, {false, 10_500, 0}, {false, 9_500, 1}} {
		cfg := testConfig()
		cfg.Exact = c.exact
		edits := append([]string{"+ 6104 s1 forgot p1-70 @50", "- 6120 s2 consume p1-70 @50 attempts=2", fmt.Sprintf("+ %d s2 consume p1-70 @50 attempts=2", c.again)}, again...)
		v := verdictOf(t, cfg, clean.edit(t, additionsFirst(edits)...).events(t))
		if p := v.property(t, DeliveryGuarantee); p.Total != c.want {
			t.Errorf("%+v: %s", c, explain(v))
		}
	}
}

// A consumer that reconnects immediately may get new messages first, because the broker may
// see the new connection before it notices that the old one closed.
func TestAConsumerConnectsAgainAtOnce(t *testing.T) {
	for again, want := range map[int]int64{6306: 0, 6520: 1} {
		cfg := testConfig()
		cfg.Exact = false
		v := verdictOf(t, cfg, clean.edit(t, "+ 6300 p1 attempt 70", "+ 6301 p1 ack 70", "+ 6302 s1 consume p1-70 @50", "+ 6302 o1 consume p1-70 @50",
			"+ 6303 p1 attempt 71", "+ 6303 p1 ack 71", "+ 6303 s1 consume p1-71 @51",
			"+ 6304 o1 hung-up p1-70 @50", "+ 6304 o1 disconnected", "+ 6305 o1 connected", "+ 6305 o1 consume p1-71 @51",
			fmt.Sprintf("+ %d o1 consume p1-70 @50 attempts=2", again)).events(t))
		if p := v.property(t, MessageOrdering); p.Total != want {
			t.Errorf("again at %d: %s", again, explain(v))
		}
	}
}

// A client reads two deliveries of a message in reverse order. The older one must not
// change the message timeout of the newer one (found by seed 70 of scenario swarm, with
// timers firing in another order).
func TestOlderDeliveryReadLateKeepsTheNewerLease(t *testing.T) {
	cfg := testConfig()
	cfg.Exact = true
	v := verdictOf(t, cfg, clean.edit(t, "+ 1600 s2 deaf defer=6000", "+ 1700 p1 attempt 70", "+ 1701 p1 ack 70", "+ 1702 o1 consume p1-70 @50",
		"+ 6802 s1 consume p1-70 @50 attempts=2", "+ 6803 s1 forgot p1-70 @50", "+ 7600 s2 consume p1-70 @50", "+ 7600 s2 finish p1-70 @50",
		"+ 11810 s2 consume p1-70 @50 attempts=3").events(t))
	if p := v.property(t, DeliveryGuarantee); p.Total != 0 {
		t.Error(explain(v))
	}
}

// A connection-reset fault explains a disconnect even if the fault is recorded just after
// it (found by seed 29001646 of scenario swarm). A disconnect is not explained by another
// disconnect that follows it.
func TestResetRecordedAfterItsDisconnect(t *testing.T) {
	for want, next := range [][]string{
		{"+ 9000 h fault reset consumer-shared-1 effective 9 peer=broker-1", "+ 9000 h fault reset consumer-shared-1 ended 9"},
		{"+ 9010 s1 connected target=broker-1", "+ 9020 s1 disconnected target=broker-1"},
	} {
		cfg := testConfig()
		cfg.Exact = true
		v := verdictOf(t, cfg, script("0 h phase boot").edit(t, append(next,
			"+ 10 s1 connected target=broker-1", "+ 9000 s1 disconnected target=broker-1", "+ 20000 h tick")...).events(t))
		if p := v.property(t, Refusals); p.Total != int64(want) {
			t.Errorf("after %q: %s", next, explain(v))
		}
	}
}

// A consumer finishes the old leader's delivery and leaves the new leader's delivery of the
// same message unanswered (found by seed 29000049 of scenario "everything").
func TestAFinishAtTheOldLeader(t *testing.T) {
	for at, want := range map[string]int64{"broker-1": 0, "broker-2": 1} {
		v := verdictOf(t, testConfig(), script("0 h phase boot").edit(t, "+ 10 s1 connected target=broker-1", "+ 10 s1 connected target=broker-2",
			"+ 100 p1 attempt 70", "+ 101 p1 ack 70", "+ 103 s1 consume p1-70 @50 target=broker-1", "+ 103 s1 lost p1-70 @50",
			"+ 5104 s1 consume p1-70 @50 attempts=2 target=broker-2", "+ 5104 s1 forgot p1-70 @50 target=broker-2", "+ 5200 s1 finish p1-70 @50 target="+at,
			"+ 10105 s1 consume p1-70 @50 attempts=3 target=broker-2").events(t))
		if p := v.property(t, DeliveryGuarantee); p.Total != want {
			t.Errorf("finished at %s: %s", at, explain(v))
		}
	}
}

// A consumer's late FIN may apply to a redelivery of the message that the consumer has not
// read yet (found by seed 70 of scenario "everything", with one log entry per publish).
func TestLateFinishAppliesToAnUnreadRedelivery(t *testing.T) {
	for reader, want := range map[string]int64{"s2": 0, "s1": 1} {
		cfg := testConfig()
		cfg.Exact = true
		v := verdictOf(t, cfg, clean.edit(t, "+ 100 p1 attempt 70", "+ 101 p1 ack 70", "+ 102 o1 consume p1-70 @50", "+ 102 o1 finish p1-70 @50",
			"+ 103 s2 consume p1-70 @50", "+ 5104 s1 consume p1-70 @50 attempts=2", "+ 5104 s1 requeue p1-70 @50", "+ 5400 s2 finish p1-70 @50",
			"+ 5600 "+reader+" consume p1-70 @50 attempts=3", "+ 5900 "+reader+" requeue p1-70 @50").events(t))
		if p := v.property(t, NoDataLoss); p.Total != want {
			t.Errorf("%s has it at last: %s", reader, explain(v))
		}
	}
}

// The consumer s2 reads two delayed deliveries in a row, while s1 holds the latest. The finish of s1 counts.
// If s2 reads the second one much later, it is a new delivery, which a finish of s1 does not answer.
func TestAFinishAfterSeveralOldDeliveries(t *testing.T) {
	for readAt, want := range map[string]int64{"4001": 0, "5800": 1} {
		cfg := testConfig()
		cfg.Exact = true
		v := verdictOf(t, cfg, clean.edit(t, "+ 100 p1 attempt 70", "+ 101 p1 ack 70", "+ 102 o1 consume p1-70 @50", "+ 102 o1 finish p1-70 @50",
			"+ 3000 h fault latency broker-1 effective 90", "+ 3990 h fault latency broker-1 ended 90",
			"+ 3900 s1 consume p1-70 @50 attempts=3", "+ 3900 s1 lost p1-70 @50", "+ 4000 s2 consume p1-70 @50", "+ 4000 s2 lost p1-70 @50", "+ "+readAt+" s2 consume p1-70 @50 attempts=2",
			"+ 5801 s1 finish p1-70 @50", "+ 5802 s2 requeue p1-70 @50").events(t))
		if p := v.property(t, NoDataLoss); p.Total != want {
			t.Errorf("read at %s: %s", readAt, explain(v))
		}
	}
}

// A consumer reads the new leader's delivery before the old leader's, requeues the old one
// and finishes the new one (found by seed 26100387 of scenario "everything").
func TestAFinishAtAnotherBrokerThanTheRequeue(t *testing.T) {
	for at, want := range map[string]int64{"broker-2": 0, "broker-1": 1} {
		cfg := testConfig()
		cfg.Exact = true
		v := verdictOf(t, cfg, clean.edit(t, "+ 100 p1 attempt 70", "+ 101 p1 ack 70", "+ 102 o1 consume p1-70 @50", "+ 102 o1 finish p1-70 @50",
			"+ 5103 s1 consume p1-70 @50 attempts=2 target=broker-2", "+ 5103 s1 lost p1-70 @50", "+ 5104 s1 consume p1-70 @50 target=broker-1",
			"+ 5105 s1 requeue p1-70 @50 target=broker-1", "+ 5106 s1 finish p1-70 @50 target="+at).events(t))
		if p := v.property(t, NoDataLoss); p.Total != want {
			t.Errorf("finished at %s: %s", at, explain(v))
		}
	}
}

// A consumer receives a message twice. It requeues the second delivery and then finishes
// the first, while a third is in transit to it. The broker applies the FIN to the third
// delivery (found by seed 27100097 of scenario "everything").
func TestLateFinishAppliesAfterARequeue(t *testing.T) {
	for next, want := range map[string]int64{"s1": 0, "s2": 1} {
		cfg := testConfig()
		cfg.Exact = true
		v := verdictOf(t, cfg, clean.edit(t, "+ 100 p1 attempt 70", "+ 101 p1 ack 70", "+ 102 o1 consume p1-70 @50", "+ 102 o1 finish p1-70 @50",
			"+ 103 s1 consume p1-70 @50", "+ 103 s1 lost p1-70 @50", "+ 5104 s1 consume p1-70 @50 attempts=2", "+ 5105 s1 requeue p1-70 @50",
			"+ 5106 s1 finish p1-70 @50", "+ 5107 "+next+" consume p1-70 @50 attempts=3", "+ 5107 "+next+" lost p1-70 @50").events(t))
		if p := v.property(t, NoDataLoss); p.Total != want {
			t.Errorf("it comes to %s next: %s", next, explain(v))
		}
	}
}

// A consumer holds two deliveries of a message. It requeues one and finishes the other, and the message
// never returns. That is right only if the requeue came too late (found by seed 26 of scenario "hazards").
func TestAFinishAfterARequeueThatCameTooLate(t *testing.T) {
	paused := []string{"+ 5200 h fault pause broker-1 effective 90", "+ 5900 h fault pause broker-1 ended 90"}
	for want, edits := range [][]string{paused, nil} {
		cfg := testConfig()
		cfg.Exact = true
		v := verdictOf(t, cfg, clean.edit(t, append(edits, "+ 100 p1 attempt 70", "+ 101 p1 ack 70", "+ 102 o1 consume p1-70 @50", "+ 102 o1 finish p1-70 @50",
			"+ 103 s1 consume p1-70 @50", "+ 103 s1 lost p1-70 @50", "+ 5104 s1 consume p1-70 @50 attempts=2", "+ 5205 s1 requeue p1-70 @50",
			"+ 5206 s1 finish p1-70 @50")...).events(t))
		if p := v.property(t, NoDataLoss); p.Total != int64(want) {
			t.Errorf("%d faults: %s", len(edits)/2, explain(v))
		}
	}
}

// A paused leader resumes and delivers a message that the new leader has delivered too. The
// answer to the former leader does not change when the new leader delivers it again.
func TestAnswerAtAFormerLeader(t *testing.T) {
	for _, c := range []struct {
		atNew, atFormer, property string
		due                       int
	}{
		{"forgot p1-70 @50", "finish p1-70 @50", DeliveryGuarantee, 9000},
		{"requeue p1-70 @50 defer=2000", "finish p1-70 @50", DeliveryGuarantee, 8000},
		{"requeue p1-70 @50 defer=2000", "requeue p1-70 @50 defer=2500", NotEarly, 8000},
	} {
		for at, want := range map[int]int64{c.due: 0, c.due - 500: 1} {
			cfg := testConfig()
			cfg.Exact, cfg.MsgTimeout = true, 3e9
			v := verdictOf(t, cfg, clean.edit(t, "+ 5500 p1 attempt 70", "+ 5501 p1 ack 70", "+ 5502 o1 consume p1-70 @50",
				"+ 5600 h fault pause broker-1 effective 9", "+ 6500 h fault pause broker-1 ended 9",
				"+ 6000 s1 consume p1-70 @50 target=broker-2", "+ 6000 s1 "+c.atNew+" target=broker-2",
				"+ 6502 s2 consume p1-70 @50 target=broker-1", "+ 6502 s2 "+c.atFormer+" target=broker-1", "+ 7000 s1 connected target=broker-1",
				fmt.Sprintf("+ %d s1 consume p1-70 @50 attempts=2 target=broker-1", at)).events(t))
			if p := v.property(t, c.property); p.Total != want {
				t.Errorf("%+v, delivered again at %d ms: %s", c, at, explain(v))
			}
		}
	}
}

// A message timeout that started during a clock fault may expire early, even if the fault
// ended before the client read the delivery (found by seed 110 of scenario targets/redis).
func TestLeaseStartedDuringAClockFault(t *testing.T) {
	for ended, want := range map[string]int64{"7002": 0, "6999": 1} {
		cfg := testConfig()
		cfg.Exact = false
		v := verdictOf(t, cfg, clean.edit(t, "+ 6950 h fault clock-jump broker-1 effective 9", "+ "+ended+" h fault clock-jump broker-1 ended 9",
			"+ 7000 p1 attempt 70", "+ 7001 p1 ack 70", "+ 7003 o1 consume p1-70 @50",
			"+ 7003 s1 consume p1-70 @50", "+ 7020 s1 consume p1-70 @50 attempts=2").events(t))
		if p := v.property(t, DeliveryGuarantee); p.Total != want {
			t.Errorf("the clock is right from %s ms on: %s", ended, explain(v))
		}
	}
}

// Pestle's broker uses 16-character message IDs that start with the partition. A Redis
// entry ID can have the same length, but must not be parsed that way (found by seed 103 of
// scenario targets/redis).
func TestWhichPositionsNameAPartition(t *testing.T) {
	for pos, want := range map[string]string{"000a100000000010": "000a1", "3/17": "3", "1798257026540-9": "", "1798257026540-10": ""} {
		if got := partitionOf(pos); got != want {
			t.Errorf("%s is in partition %q, want %q", pos, got, want)
		}
	}
}

// A message in transit to a killed consumer may be redelivered out of order, and some
// brokers do not mark it as a redelivery (found by seed 2 of scenario targets/activemq).
func TestUnmarkedRedeliveryMayBeOutOfOrder(t *testing.T) {
	gone := []string{"+ 7850 h fault kill consumer-ordered-1 effective 9", "+ 7905 h fault kill consumer-ordered-1 ended 9", "+ 7910 o1 started 2"}
	for _, c := range []struct {
		order Order
		fault []string
		want  int64
	}{{OrderPartition, gone, 1}, {OrderUndisturbed, gone, 0}, {OrderUndisturbed, nil, 1}, {OrderNone, nil, 0}} {
		cfg := testConfig()
		cfg.Order = c.order
		edits := append([]string{"+ 7900 p1 attempt 70", "+ 7901 p1 ack 70", "+ 7902 p1 attempt 71", "+ 7903 p1 ack 71",
			"+ 7912 o1 consume p1-71 @51", "+ 7913 o1 consume p1-70 @50", "+ 7912 s1 consume p1-71 @51", "+ 7913 s1 consume p1-70 @50"}, c.fault...)
		v := verdictOf(t, cfg, clean.edit(t, additionsFirst(edits)...).events(t))
		if p := v.property(t, MessageOrdering); p.Total != c.want {
			t.Errorf("%+v: %s", c, explain(v))
		}
	}
}

// A requeue still explains a redelivery if the consumer reads an older delivery in between
// (found by seed 3000040 of scenario swarm).
func TestAnEarlierDeliveryIsReadLate(t *testing.T) {
	for attempts, want := range map[int]int64{1: 0, 2: 1} {
		v := verdictOf(t, testConfig(), clean.edit(t, "+ 6100 p1 attempt 70", "+ 6101 p1 ack 70", "+ 6102 o1 consume p1-70 @50",
			"+ 6103 s2 consume p1-70 @50 attempts=2", "+ 6104 s2 requeue p1-70 @50",
			fmt.Sprintf("+ 6105 s1 consume p1-70 @50 attempts=%d", attempts), "+ 6106 s1 finish p1-70 @50",
			"+ 6120 s2 consume p1-70 @50 attempts=3").events(t))
		if p := v.property(t, DeliveryGuarantee); p.Total != want {
			t.Errorf("attempts %d: %s", attempts, explain(v))
		}
	}
}

// Deleting and recreating a paused channel unpauses it, so its progress is checked in the
// next fault-free window.
func TestRecreatedChannelIsNotPaused(t *testing.T) {
	v := verdictOf(t, testConfig(), clean.edit(t, "+ 1500 h paused shared", "+ 1990 h deleted shared", "+ 1991 h created shared").events(t))
	if p := v.property(t, ConsumerProgress); p.Status != Pass {
		t.Errorf("%s: %s", p.Status, p.Reason)
	}
}

// With 17 channels, the last may receive a message long after the others have finished it.
// The compact summary of a message has room for only 16 channels.
func TestManyChannels(t *testing.T) {
	cfg, s := Config{Producers: []string{"producer-1"}}, "100 p1 attempt 1\n101 p1 ack 1"
	for n := range 17 {
		channel := fmt.Sprintf("c%d", n)
		cfg.Streams = append(cfg.Streams, Stream{Topic: testTopic, Channel: channel, Consumers: []string{"o1", "consumer-ordered-1"}, Since: int64(n/16) * 9e9})
		s += fmt.Sprintf("\n%d o1 consume p1-1 @1 channel=%s", 102+n/16*9000, channel)
	}
	if v := verdictOf(t, cfg, script(s).events(t)); v.property(t, DeliveryGuarantee).Total != 0 {
		t.Error(explain(v))
	}
}

// A single high memory sample is not a violation if the broker was replaced before it could
// be sampled again (found by seed 10100269 of scenario "everything").
func TestHighMemorySampleOfAReplacedBroker(t *testing.T) {
	for later, want := range map[string]int64{"+ 7900 h memory broker-2 size=1900": 1, "+ 9100 h memory broker-2 size=1900": 0} {
		v := verdictOf(t, testConfig(), clean.edit(t, "- 7900 h memory broker-1 size=1900", "+ 7900 h memory broker-1 size=100000000", later).events(t))
		if p := v.property(t, BoundedMemory); p.Total != want {
			t.Errorf("%s: %s", later, explain(v))
		}
	}
}

// A leader that temporarily lost its majority counts a message's delivery attempts from the
// start again. The checker must not mistake the lower count for an older delivery (found by
// seed 10100431 of scenario "everything").
func TestAttemptsRestartAfterALostMajority(t *testing.T) {
	cfg := testConfig()
	cfg.Exact = true
	v := verdictOf(t, cfg, clean.edit(t, "+ 6700 p1 attempt 70", "+ 6701 p1 ack 70", "+ 6702 o1 consume p1-70 @50", "+ 6702 o1 finish p1-70 @50",
		"+ 6800 s1 consume p1-70 @50 target=broker-1", "+ 6801 s1 requeue p1-70 @50", "+ 6802 s1 consume p1-70 @50 attempts=2 target=broker-1",
		"+ 6803 s1 requeue p1-70 @50", "+ 6804 s1 consume p1-70 @50 attempts=3 target=broker-1", "+ 6805 s1 requeue p1-70 @50", "+ 6000 h fault kill broker-2 effective 9", "+ 7300 h fault kill broker-2 ended 9",
		"+ 7000 s2 consume p1-70 @50 attempts=2 target=broker-1", "+ 7000 s2 finish p1-70 @50").events(t))
	if p := v.property(t, NoDataLoss); p.Total != 0 {
		t.Error(explain(v))
	}
}

// A consumer reads two deliveries of a message at once and requeues the first without a
// delay. The broker applies that requeue to the second delivery (found by seed 30000804 of
// scenario "everything").
func TestALateRequeueCountsForTheNextDelivery(t *testing.T) {
	cfg := testConfig()
	cfg.Exact = true
	v := verdictOf(t, cfg, clean.edit(t, "+ 1600 s2 deaf defer=6000", "+ 1700 p1 attempt 70", "+ 1701 p1 ack 70", "+ 1702 o1 consume p1-70 @50",
		"+ 7600 s2 consume p1-70 @50", "+ 7600 s2 requeue p1-70 @50", "+ 7601 s2 consume p1-70 @50 attempts=2",
		"+ 7601 s2 requeue p1-70 @50 defer=500", "+ 7608 s2 consume p1-70 @50 attempts=3").events(t))
	if p := v.property(t, NotEarly); p.Total != 0 {
		t.Error(explain(v))
	}
}
