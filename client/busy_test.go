package client

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"pestle/broker/nsq"
)

const busy = "REFUSED the cluster is busy"

// refuseSlowly refuses the next publish as busy after a second.
func (n *node) refuseSlowly(body string) {
	n.Helper()
	c := n.expectPublish(body)
	time.Sleep(time.Second)
	n.refuse(c, nsq.CodePubFailed, busy)
	synctest.Wait()
}

func TestEachBusyNodeIsTriedOnceAMinute(t *testing.T) {
	simulate(t, Config{}, all, func(w *world) {
		first, result := w.accept(), w.publish(w.Context(), "1", "", "")
		first.refuseSlowly("1")
		second, began := w.accept(), time.Now()
		want(w, "whether the node is the same", second.address == first.address, false)
		for len(w.accepted) == 0 && time.Since(began) < 2*searchInterval {
			second.refuseSlowly("1")
		}
		want(w, "the stay at the last busy node", time.Since(began).Truncate(5*time.Second), searchInterval)
		third := w.accept()
		third.store(third.expectPublish("1"))
		wantNoError(w, await(w, result))
	})
}

func TestABusyNodeGetsNoRetryThatWouldOutlastTheDeadline(t *testing.T) {
	simulate(t, Config{Clusters: map[string][]string{"only": {"a:1"}}}, all, func(w *world) {
		ctx, cancel := context.WithTimeout(w.Context(), 4500*time.Millisecond)
		defer cancel()
		n, result := w.accept(), w.publish(ctx, "1", "", "")
		for range 3 {
			n.refuseSlowly("1")
		}
		err := await(w, result)
		wantError(w, err, ErrNotStored, context.DeadlineExceeded)
		wantCode(w, err, codeBusy)
		n.expectNothing()
	})
}

func TestAPublishThatWaitsForAMoveReportsTheBusyNode(t *testing.T) {
	simulate(t, Config{}, all, func(w *world) {
		n := w.accept()
		w.publish(w.Context(), "refused", "", "")
		w.publish(w.Context(), "unanswered", "", "")
		n.refuseSlowly("refused")
		ctx, cancel := context.WithTimeout(w.Context(), time.Second)
		defer cancel()
		err := await(w, w.publish(ctx, "waiting", "", ""))
		wantError(w, err, ErrNotStored, ErrUnavailable)
		wantCode(w, err, codeBusy)
	})
}
