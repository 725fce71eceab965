package redis

import (
	"context"
	"errors"
	"maps"
	"slices"
	"testing"
	"time"

	"pestle/internal/testport"
	"pestle/systems"
	"pestle/systems/adapter"
	"pestle/systems/internal/secure"
	"pestle/systems/target"
	"pestle/workload"
)

const (
	okReply     = "+OK\r\n"
	queuedReply = "+QUEUED\r\n"
	storedReply = "$3\r\n1-0\r\n"
	nilReply    = "$-1\r\n"
)

func serverAt(t *testing.T, address string) server {
	s := server{conns: newPool("producer-1", secure.Endpoint{Address: address}, sendTimeout), Links: adapter.NewLinks(func(workload.Event) {})}
	t.Cleanup(s.conns.close)
	return s
}

// publishTo publishes the given number of messages together, and names the outcome.
func publishTo(ctx context.Context, s server, messages int) string {
	e := workload.Effect{Topic: "orders"}
	e.Sends = slices.Grow(e.Sends, messages)[:messages]
	positions, err := s.publish(ctx, e, "")
	switch {
	case err == nil && len(positions) == messages:
		return "stored"
	case refused(err):
		return "refused"
	}
	return "unknown"
}

func TestAPublishIsRefusedOnlyIfNothingWasStored(t *testing.T) {
	type answers = map[string]string
	for name, c := range map[string]struct {
		messages int
		acks     acknowledgements
		answers  answers
		want     string
	}{
		"one message":        {messages: 1, answers: answers{"XADD": storedReply}, want: "stored"},
		"a replica":          {messages: 1, answers: answers{"XADD": "-READONLY replica\r\n"}, want: "refused"},
		"no stream":          {messages: 1, answers: answers{"XADD": nilReply}, want: "refused"},
		"a lost connection":  {messages: 1, answers: answers{"XADD": hangUp}, want: "unknown"},
		"a damaged reply":    {messages: 1, answers: answers{"XADD": "?\r\n"}, want: "unknown"},
		"a reply of no kind": {messages: 1, answers: answers{"XADD": ":1\r\n"}, want: "unknown"},

		"a batch":               {messages: 2, answers: answers{"EXEC": "*2\r\n" + storedReply + storedReply}, want: "stored"},
		"an aborted batch":      {messages: 2, answers: answers{"XADD": "-OOM full\r\n", "EXEC": "-EXECABORT\r\n"}, want: "refused"},
		"a batch and no stream": {messages: 2, answers: answers{"EXEC": "*2\r\n" + nilReply + nilReply}, want: "refused"},
		"a lost EXEC":           {messages: 2, answers: answers{"EXEC": hangUp}, want: "unknown"},
		"half of a batch":       {messages: 2, answers: answers{"EXEC": "*2\r\n" + storedReply + "-ERR no more IDs\r\n"}, want: "unknown"},
		"a rejected MULTI":      {messages: 2, answers: answers{"MULTI": "-NOPERM\r\n", "XADD": storedReply}, want: "unknown"},

		"all copies":       {1, acknowledgements{copies: 2}, answers{"XADD": storedReply, "WAIT": ":2\r\n"}, "stored"},
		"too few copies":   {1, acknowledgements{copies: 2}, answers{"XADD": storedReply, "WAIT": ":1\r\n"}, "unknown"},
		"a rejected WAIT":  {1, acknowledgements{copies: 2}, answers{"XADD": storedReply, "WAIT": "-UNBLOCKED\r\n"}, "unknown"},
		"a synced write":   {1, acknowledgements{synced: true}, answers{"XADD": storedReply, "WAITAOF": "*2\r\n:1\r\n:0\r\n"}, "stored"},
		"an unsynced one":  {1, acknowledgements{synced: true}, answers{"XADD": storedReply, "WAITAOF": "*2\r\n:0\r\n:0\r\n"}, "unknown"},
		"an older release": {1, acknowledgements{synced: true}, answers{"XADD": storedReply}, "stored"},
	} {
		all := answers{"CLIENT": okReply, "MULTI": okReply, "XADD": queuedReply}
		maps.Copy(all, c.answers)
		m := startMock(t, all)
		s := serverAt(t, m.address())
		s.acks = c.acks
		if got := publishTo(t.Context(), s, c.messages); got != c.want {
			t.Errorf("%s: the outcome is %s, want %s", name, got, c.want)
		}
		if sent := m.received("XADD"); len(sent) != c.messages {
			t.Errorf("%s: the server got %q, want each of %d messages once", name, sent, c.messages)
		}
	}
}

func TestAClaimLeavesOutAnEntryThatAnotherConsumerHasSinceClaimed(t *testing.T) {
	const (
		first  = "*2\r\n$3\r\n1-0\r\n*0\r\n"
		second = "*2\r\n$3\r\n2-0\r\n*0\r\n"
	)
	s := serverAt(t, serve(t, map[string]string{
		"CLIENT":                           okReply,
		"XAUTOCLAIM":                       "*2\r\n$3\r\n0-0\r\n*2\r\n" + first + second,
		"XPENDING orders shared 1-0 1-0 1": "*1\r\n*4\r\n$3\r\n1-0\r\n$4\r\nmine\r\n:0\r\n:2\r\n",
		"XPENDING orders shared 2-0 2-0 1": "*1\r\n*4\r\n$3\r\n2-0\r\n$5\r\nother\r\n:0\r\n:3\r\n",
	}))
	attempts := map[string]int{}
	record := func(e workload.Event) {
		if e.Kind == workload.EvDelivery {
			attempts[e.Delivery.Position] = e.Delivery.Attempts
		}
	}
	claimed := make(chan error)
	claimOnce := func(ctx context.Context, c *adapter.Consumer, _ workload.Broker) error {
		claimed <- s.claim(c, 2, time.Second)
		<-ctx.Done()
		return nil
	}
	config := workload.ClientConfig{Name: "mine", Topic: "orders", Channel: "shared", Brokers: []workload.Broker{{}}}
	defer adapter.NewConsumer(config, record, claimOnce).Stop()

	if err := <-claimed; err != nil {
		t.Fatal(err)
	}
	if want := map[string]int{"1-0": 2}; !maps.Equal(attempts, want) {
		t.Errorf("the deliveries and their attempts are %v, want %v", attempts, want)
	}
}

func TestAWritableReplicaGetsNoMessage(t *testing.T) {
	for info, want := range map[string]string{"role:master": "stored", "slave_read_only:0": "refused"} {
		m := startMock(t, map[string]string{"CLIENT": okReply, "INFO": "+" + info + "\r\n", "XADD": storedReply})
		s := serverAt(t, m.address())
		s.conns = System{Target: target.Target{Kind: "redis", Nodes: 3}}.clientPool("producer-1", workload.Broker{Address: m.address()}, sendTimeout)
		if got := publishTo(t.Context(), s, 1); got != want || (m.received("XADD") == nil) != (want == "refused") {
			t.Errorf("with %s, the outcome is %s after %q", info, got, m.received(""))
		}
		s.conns.close()
	}
}

func TestAPublishWithoutAServerIsRefused(t *testing.T) {
	if got := publishTo(t.Context(), serverAt(t, testport.Address(t)), 1); got != "refused" {
		t.Errorf("the outcome is %s", got)
	}
}

func TestAnInterruptedPublishIsUnknown(t *testing.T) {
	for name, interrupt := range map[string]func(context.CancelFunc, server){
		"its context ends":     func(cancel context.CancelFunc, _ server) { cancel() },
		"its client is closed": func(_ context.CancelFunc, s server) { s.conns.close() },
	} {
		m := startMock(t, map[string]string{"CLIENT": okReply, "XADD": staySilent})
		s := serverAt(t, m.address())
		s.conns = newPool("producer-1", secure.Endpoint{Address: m.address()}, time.Hour)
		ctx, cancel := context.WithCancel(t.Context())
		go func() {
			<-m.silent
			interrupt(cancel, s)
		}()
		if got := publishTo(ctx, s, 1); got != "unknown" {
			t.Errorf("%s: the outcome is %s", name, got)
		}
		cancel()
	}
}

func TestAConnectionIsReusedUntilTheServerClosesIt(t *testing.T) {
	m := startMock(t, map[string]string{"CLIENT": okReply, "XADD": storedReply})
	s := serverAt(t, m.address())
	publishTo(t.Context(), s, 1)
	publishTo(t.Context(), s, 1)
	if logins := m.received("CLIENT SETNAME producer-1"); len(logins) != 1 {
		t.Errorf("two publishes made %d connections", len(logins))
	}
	m.closeConnections()
	for deadline := time.Now().Add(time.Minute); s.conns.idle[0].usable(); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("the closed connection still counts as usable")
		}
	}
	if got := publishTo(t.Context(), s, 1); got != "stored" {
		t.Errorf("the next outcome is %s", got)
	}
}

func TestLogin(t *testing.T) {
	t.Setenv("SECRET", "hunter2")
	for name, c := range map[string]struct {
		user, accepted string
		rejected       bool
	}{
		"a user":                {user: "qa", accepted: "AUTH qa hunter2"},
		"only a password":       {accepted: "AUTH default hunter2"},
		"a proxy without users": {accepted: "AUTH hunter2"},
		"another user":          {user: "qa", accepted: "AUTH hunter2", rejected: true},
		"a wrong password":      {accepted: "AUTH other", rejected: true},
	} {
		address := serve(t, map[string]string{c.accepted: okReply, "AUTH": "-WRONGPASS\r\n", "CLIENT": okReply, "INFO": "+role:master\r\n"})
		n := systems.Node{Endpoints: systems.Endpoints{TCP: address}}
		n.Auth = &target.Auth{User: c.user, PasswordEnv: "SECRET"}
		err := System{}.CheckLogin(t.Context(), n)
		failure, failed := errors.AsType[*systems.LoginError](err)
		if failed != c.rejected || failed && !failure.Rejected {
			t.Errorf("%s: %#v", name, err)
		}
	}
}
