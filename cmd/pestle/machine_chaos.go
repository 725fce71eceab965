//go:build chaos

package main

import "pestle/broker/command"

// brokerMachine returns a machine that injects faults, because `pestle-chaos broker` has always
// accepted --chaos-address.
func brokerMachine() command.Machine { return new(chaosMachine) }
