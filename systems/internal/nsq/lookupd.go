package nsq

import (
	"net"

	"pestle/systems"
)

// discovers reports whether the run has an nsqlookupd, through which go-nsq consumers
// discover brokers.
func (s System) discovers() bool { return s.Settings["discovery"] == "nsqlookupd" }

// lookupdOf returns nsqlookupd's TCP address (for brokers) and HTTP address (for
// consumers). Both are derived from the first broker's address, on ports that no broker
// uses.
func lookupdOf(first string) (tcp, http string) {
	return systems.Beside(first, 0), systems.Beside(first, 1)
}

// Companions implements systems.System.
func (s System) Companions(at systems.Site) ([]systems.Companion, error) {
	if !s.discovers() && at.Discovery == "" {
		return nil, nil
	}
	program, err := systems.Program(s.Target, "nsqlookupd")
	if err != nil {
		return nil, err
	}
	flags, err := LookupdFlags(at)
	return []systems.Companion{{Name: "nsqlookupd", Command: systems.Command{Args: append([]string{program}, flags...)}}}, err
}

// LookupdFlags returns the flags of a run's nsqlookupd.
func LookupdFlags(at systems.Site) ([]string, error) {
	tcp, http := lookupdOf(at.Nodes[0].TCP)
	host, _, err := net.SplitHostPort(tcp)
	return []string{"--tcp-address=" + tcp, "--http-address=" + http, "--broadcast-address=" + host}, err
}

// RegisterFlag returns the flag with which a broker registers with the run's nsqlookupd.
func RegisterFlag(at systems.Site) string {
	tcp, _ := lookupdOf(at.Nodes[0].TCP)
	return "--lookupd-tcp-address=" + tcp
}
