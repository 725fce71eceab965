package checker

import "testing"

func TestEveryInvariantHasARiskForMessages(t *testing.T) {
	for _, cause := range Causes() {
		isInvariant := cause.Property == Invariants && DescribeInvariant(cause.Code) != ""
		if risk := RiskOf(cause.Property, cause.Code); (risk != "") != isInvariant {
			t.Errorf("%s of %s has the risk %q", cause.Code, cause.Property, risk)
		}
	}
}
