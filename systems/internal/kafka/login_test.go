package kafka

import (
	"errors"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"pestle/internal/testsize"
	"pestle/systems"
	"pestle/systems/internal/existing"
	"pestle/systems/target"
	"pestle/workload"
)

func TestEveryMechanismLogsIn(t *testing.T) {
	for _, mechanism := range target.Mechanisms() {
		_, nodes := fake(t, kfake.EnableSASL(), kfake.Superuser(strings.ToUpper(mechanism), "qa", "right"))
		n := nodes[0]
		n.Auth = &target.Auth{User: "qa", PasswordEnv: "PW", Mechanism: mechanism}
		s := New(target.Target{Kind: "kafka", Running: []target.Node{{Address: n.TCP}}, Auth: n.Auth}.Complete())
		for _, password := range []string{"right", "wrong"} {
			t.Setenv("PW", password)
			if ready, _ := s.Ready(t.Context(), n); ready != (password == "right") {
				t.Errorf("%s with the %s password: ready is %t", mechanism, password, ready)
			}
		}
	}
}

func TestOnlyAPortThatRejectsPlainTextIsOfferedTLS(t *testing.T) {
	const tlsHandshake = 0x16
	for name, hangsUp := range map[string]bool{"a broker that is starting": false, "a port that hangs up": true} {
		t.Run(name, func(t *testing.T) {
			testsize.Slow(t)
			listener, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer listener.Close()
			var offered atomic.Bool
			go func() {
				for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
					var first [1]byte
					_, _ = conn.Read(first[:])
					offered.CompareAndSwap(false, first[0] == tlsHandshake)
					if !hangsUp {
						_, _ = io.Copy(io.Discard, conn)
					}
					conn.Close()
				}
			}()
			address := listener.Addr().String()
			s := New(target.Target{Kind: "kafka", Running: []target.Node{{Address: address}}}.Complete())
			var n systems.Node
			n.TCP = address
			if s.CheckLogin(t.Context(), n) == nil {
				t.Error("the login succeeded")
			}
			if offered.Load() != hangsUp {
				t.Errorf("TLS was offered: %t", offered.Load())
			}
		})
	}
}

func TestClusterWithoutKRaft(t *testing.T) {
	_, nodes := fake(t, kfake.MaxVersions(kversion.V2_4_0()))
	s := New(target.Target{Kind: "kafka", Running: []target.Node{{Address: nodes[0].TCP}}}.Complete())
	if err := s.CheckLogin(t.Context(), nodes[0]); err != nil {
		t.Error(err)
	}
	if found := s.Survey(t.Context(), nodes, "orders"); found.Leader != "broker-1" || found.Metadata != "broker-1" {
		t.Errorf("the survey is %+v", found)
	}
	if _, err := ask[*kmsg.DeleteTopicsResponse](t.Context(), s.direct(), nodes[0].TCP, 6, kmsg.NewPtrDeleteTopicsRequest()); !errors.Is(err, systems.ErrUnsupported) {
		t.Errorf("a request that is too new: %v", err)
	}
}

func TestExistingTopicHidesOtherMessages(t *testing.T) {
	_, nodes := fake(t)
	host := withSettings("partitions", "1")
	others, shared := connect(t, host, nodes, "producer-1", ""), existing.System{Host: host, Topic: "orders"}
	others.publish(1)
	if err := shared.Create(t.Context(), nodes[0], "orders", "a"); err != nil {
		t.Fatal(err)
	}
	others.publish(2)
	connect(t, shared, nodes, "producer-1", "").publish(3)
	c := connect(t, shared, nodes, "consumer-a-1", "a")
	if from := c.next(workload.EvAssigned).Position; from != "0/1" {
		t.Errorf("the channel starts at %s", from)
	}
	if m, _, err := workload.Decode("orders", "", c.next(workload.EvDelivery).Delivery.Body); err != nil || string(m.Payload) != "message 3" {
		t.Errorf("the first delivery is %q: %v", m.Payload, err)
	}
}
