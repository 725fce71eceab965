package external

import (
	"net"
	"net/netip"
	"os/exec"
	"runtime"
	"testing"

	"pestle/workload"
)

func TestAProducersProgramIsConnectedOnlyWhereItHasAConnection(t *testing.T) {
	if _, err := exec.LookPath("bash"); err != nil || runtime.GOOS != "linux" {
		t.Skip("the test needs bash and /proc")
	}
	var brokers []workload.Broker
	for _, name := range []string{"broker-1", "broker-2"} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer listener.Close()
		brokers = append(brokers, workload.Broker{Name: name, Address: listener.Addr().String()})
	}
	ofAnotherProcess, err := net.Dial("tcp", brokers[0].Address)
	if err != nil {
		t.Fatal(err)
	}
	defer ofAnotherProcess.Close()
	_, port, _ := net.SplitHostPort(brokers[1].Address)
	program := Program{Command: []string{"bash", "-c", `exec 3<>/dev/tcp/127.0.0.1/` + port + `; read -r; echo '{"id":1,"protocol":1}'; read -r`}}
	events := make(chan workload.Event, 100)
	c, err := Connect(t.Context(), program, Options{}, workload.ClientConfig{Name: "producer-1", Brokers: brokers}, func(e workload.Event) { events <- e })
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close() //nolint:errcheck // nothing was written
	if e := <-events; e.Kind != workload.EvConnected || e.Target != "broker-2" {
		t.Errorf("the first event is %+v, want a connection to broker-2", e)
	}
}

func TestAnyPortOfABrokersOwnHostIsThatBroker(t *testing.T) {
	at := netip.MustParseAddrPort
	known := endpoints{"alone": {at("10.0.0.1:4150")}, "first": {at("10.0.0.2:4150")}, "second": {at("10.0.0.2:4250")}}
	for _, c := range []struct {
		broker, peer string
		want         bool
	}{
		{"alone", "10.0.0.1:4151", true},
		{"alone", "10.0.0.2:4150", false},
		{"first", "10.0.0.2:4150", true},
		{"first", "10.0.0.2:4250", false},
	} {
		if got := known.isOf(c.broker, at(c.peer)); got != c.want {
			t.Errorf("%s is of %s: %t, want %t", c.peer, c.broker, got, c.want)
		}
	}
}
