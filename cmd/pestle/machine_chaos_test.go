//go:build chaos

package main

import "testing"

func TestBrokerOfChaosBuildHasAControlPort(t *testing.T) {
	broker, _, err := rootCommand().Find([]string{"broker"})
	if err != nil {
		t.Fatal(err)
	}
	if broker.Flags().Lookup("chaos-address") == nil {
		t.Error("pestle-chaos broker does not accept --chaos-address")
	}
}
