//go:build !chaos

package main

import "pestle/broker/command"

// brokerMachine returns the machine of `pestle broker`, which cannot inject faults.
func brokerMachine() command.Machine { return command.RealMachine{} }
