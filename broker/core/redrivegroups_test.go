package core

import (
	"strings"
	"testing"

	"pestle/broker/step"
)

func TestRedriveCountsTheMessagesThatItCannotReach(t *testing.T) {
	c := newPolicyRig(t, 3, step.Config{DataGroups: 4}, `{"max_attempts": 1}`)
	c.kills("a", "b")
	c.must(1, step.Request{Kind: step.ReqDelete, Topic: "t"})
	c.createChannel("t", "ch")
	c.must(1, redrive(step.ReqSet, `{"from": "t.dead"}`))
	c.pass(second)
	if got := c.must(1, redrive(step.ReqGet, "")); !strings.Contains(got, `"moved":0,"unsearched":2`) {
		t.Errorf("after the topic was created in another group, the status is %s", got)
	}
	c.must(1, step.Request{Kind: step.ReqGrow, Topic: "t", Partitions: 4})
	c.pass(second)
	if got := c.must(1, redrive(step.ReqGet, "")); !strings.Contains(got, `"moved":2}`) {
		t.Errorf("with a partition in every group, the status is %s", got)
	}
}
