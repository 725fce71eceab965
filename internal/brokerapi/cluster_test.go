package brokerapi

import "testing"

func TestTagsTellClustersWithEqualAddressesApart(t *testing.T) {
	tagged := func(tags ...uint32) (c ClusterStatus) {
		for i, tag := range tags {
			c.Members = append(c.Members, MemberStatus{ID: uint64(i + 1), Address: "broker:4152", Tag: tag})
		}
		return c
	}
	emptied := tagged(0, 0, 9)
	emptied.Quarantine = "its data is lost"
	for name, c := range map[string]struct {
		other  ClusterStatus
		isSame bool
	}{
		"the same members":                  {tagged(1, 2, 3), true},
		"a node that has not met the first": {tagged(0, 2, 3), true},
		"a release without tags":            {tagged(0, 0, 0), true},
		"a node that has lost its data":     {emptied, true},
		"other members":                     {tagged(4, 5, 6), false},
		"other members, not all of them up": {tagged(0, 5, 6), false},
	} {
		ours := tagged(1, 2, 3)
		if ours.SameCluster(c.other) != c.isSame || c.other.SameCluster(ours) != c.isSame {
			t.Errorf("%s: want %t", name, c.isSame)
		}
	}
}
