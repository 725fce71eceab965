package model

import (
	"slices"
	"testing"
)

// In these scripts, the consumer is at broker a, b leads the topic's partition, and c leads the
// metadata and another group.
const cluster = "2 leader group=0 broker=c voters=3; 2 leader group=1 broker=b voters=3; 2 leader group=2 broker=c voters=3; 15 placement partition=1 group=1;"

func TestIncidentsExcuseOnlyWhatTheyReach(t *testing.T) {
	const early = "5000 pub 1; 5010 get 1 1; 5020 REQ 1 1 delay=9s; 5900 done 1 1;"
	const elected = "5800 leader group=1 broker=a voters=3;"
	for _, tc := range []struct {
		name, script string
		excused      bool
	}{
		{"the leader", cluster + "5030 stall 100 b", true},
		{"the consumer's node", cluster + "5030 stall 100 a", true},
		{"their link", cluster + "5030 stall 100 b a", true},
		{"the consumer's link, which loses no answer", cluster + "5030 stall 100 a side-clients", false},
		{"an election after the commit", cluster + elected + "5030 crash 100 c", false},
		{"an election", cluster + "5030 leader group=1 broker=c voters=3", true},
		{"any broker", cluster + "5030 stall 100", true},
		{"unknown leaders", "5030 stall 100 c", true},
		{"one of two voters", cluster + elected + "100 leader group=1 broker=b voters=2; 5030 crash 100 c", true},
		{"a follower beside a damaged one", cluster + elected + "100 damage 9000 a; 5030 crash 100 c", true},
		{"a follower", cluster + "5030 stall 100 c", false},
		{"the leader's link to a follower", cluster + "5030 stall 100 b c", false},
		{"a link between followers", cluster + "5030 stall 100 a c", false},
		{"another client's link", cluster + "5030 stall 100 b side-clients", false},
		{"another group's election", cluster + "5030 leader group=2 broker=a voters=3", false},
		{"an earlier election", cluster + "4500 leader group=1 broker=c voters=3", false},
		{"a replaced leader", cluster + "2000 crash 9000 b; 2600 leader group=1 broker=c voters=3", false},
	} {
		found, err := parse(t, early+tc.script, "?").violations()
		if err != nil || tc.excused != (len(found) == 0) || !tc.excused && found[0].Rule != RetriedEarly {
			t.Errorf("%s: the early retry gives %+v (error: %v)", tc.name, found, err)
		}
	}
}

// The consumer's node, a, leads until c is elected. It may deliver for as long as it does not know that.
func TestADeposedLeaderMayDeliverWhileItIsCutOff(t *testing.T) {
	const early = "100 leader group=1 broker=a voters=3; 4990 leader group=1 broker=c voters=3;" +
		"5000 pub 1; 5200 get 1 1; 5210 REQ 1 1 delay=9s; 5300 done 1 1;"
	for fault, excused := range map[string]bool{
		"4400 stall 850 a c":                      true,
		"4400 stall 850 a c; 4900 leader group=1": false, // a has stepped down
		"4400 stall 850 a b":                      false,
		"5150 stall 100 a c":                      false,
		"4000 stall 100 a c":                      false,
	} {
		found, err := parse(t, cluster+early+fault, "?").violations()
		retriedEarly := slices.ContainsFunc(found, func(f Finding) bool { return f.Rule == RetriedEarly })
		if err != nil || retriedEarly == excused {
			t.Errorf("%s: the early retry gives %+v (error: %v)", fault, found, err)
		}
	}
}

// A node whose disk keeps it from following a group gives up its consumers. Only one over HTTP does not see that.
func TestALongDiskFaultOfItsNodeEndsALeaseOverHTTP(t *testing.T) {
	const early = "40 closed 1; 500 sub 2 t/c over_http=1; 4990 pull 2 count=1 wait=1s; 5000 pub 1; 5010 get 2 1; 5011 pull-ended 2 count=1;" +
		"5100 pull 2 count=1 wait=1s; 5110 get 2 1; 5111 pull-ended 2 count=1;"
	for fault, excused := range map[string]bool{"3000 disk-stall 9000 a": true, "5000 disk-stall 100 a": false, "3000 disk-stall 9000 d": false} {
		found, err := parse(t, cluster+early+fault, "?").violations()
		retriedEarly := slices.ContainsFunc(found, func(f Finding) bool { return f.Rule == RetriedEarly })
		if err != nil || retriedEarly == excused {
			t.Errorf("%s: the early retry gives %+v (error: %v)", fault, found, err)
		}
	}
}

// As in TestRules, "!" marks the steps of the violating history, and "?" those of the legal one.
func TestAllowancesFollowTheRun(t *testing.T) {
	const delays = "!5 delays client=3ms write=5ms timer=5ms; ?5 delays client=90ms write=80ms;"
	for script, rule := range map[string]Rule{
		delays + "1000 pub 1; 1800 done 1 1":                                          Stalled,
		delays + "1000 pub 1 delay=90ms; 1040 pause-channel t/c; 1100 get 1 1":        WhilePaused,
		delays + "1000 pub 1; 1010 done 1 1; 1300 crash 10; 1500 get 1 1":             FinishedReturned,
		cluster + "!3000 stall 9000 d; ?3000 stall 9000 b; 5000 pub 1; 9000 done 1 1": Stalled,
		dies + "19900 stall 500" + end + "?21001 round-ended":                         Unaccounted,
	} {
		if found, err := parse(t, script, "?").violations(); len(found) == 0 || found[0].Rule != rule {
			t.Errorf("%s\nthe violating history gives %+v (error: %v)", script, found, err)
		}
		if found, err := parse(t, script, "!").violations(); len(found) > 0 || err != nil {
			t.Errorf("%s\nthe legal history gives %+v (error: %v)", script, found, err)
		}
	}
}

// A leader may send a delivery just before a seek. If that packet is lost, the delivery arrives after the seek's response.
func TestLostPacketDelaysADeliveryPastASeek(t *testing.T) {
	const before = retained + ordered + "1000 pub 1; 1010 done 1 1; 1100 pub 2; 1110 done 1 2; 2990 pub 3; 3000 seek t/c to=earliest;"
	const after = "3510 done 1 1 attempts=1; 3520 done 1 2 attempts=1; 3530 done 1 3 attempts=1" + end
	for steps, isLegal := range map[string]bool{
		"5 delays client=3ms peer=101ms; 3150 get 1 3;": true,
		"5 delays client=3ms peer=101ms; 3250 get 1 3;": false,
		"5 delays client=3ms peer=40ms; 3150 get 1 3;":  false,
		"3150 get 1 3;": false,
	} {
		found, err := parse(t, before+steps+after, "?").violations()
		overtakes := slices.ContainsFunc(found, func(v Finding) bool { return v.Rule == KeyOutOfOrder })
		if err != nil || isLegal && len(found) > 0 || !isLegal && !overtakes {
			t.Errorf("%s gives %+v (error: %v)", steps, found, err)
		}
	}
}

func TestListingMayBeStaleUntilItsGroupHasALeader(t *testing.T) {
	const script = cluster + away + "2990 pub 1; 3000 leader group=1; !3500 leader group=1 broker=c voters=3; ?7900 leader group=1 broker=c voters=3; 8000 peek t/c => done=1"
	if found, err := parse(t, script, "?").violations(); len(found) == 0 || found[0].Rule != WrongListing {
		t.Errorf("the violating history gives %+v (error: %v)", found, err)
	}
	if found, err := parse(t, script, "!").violations(); len(found) > 0 || err != nil {
		t.Errorf("the legal history gives %+v (error: %v)", found, err)
	}
}
