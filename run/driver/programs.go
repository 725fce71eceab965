package driver

import (
	"fmt"
	"os"
	"os/exec"
	"strings"

	"pestle/faults"
	"pestle/run/client"
	"pestle/scenarios"
	"pestle/services/app"
	"pestle/systems"
	"pestle/systems/catalog"
	"pestle/systems/described"
)

// CheckPrograms returns an error if a program that the plan starts cannot be executed on this
// machine: a broker, a client program, or the release or program of a fault. The error wraps
// systems.ErrMissing if a system or release is not installed. CheckPrograms starts nothing
// and writes no file.
func CheckPrograms(plan scenarios.Plan) error {
	plan, err := plan.Revealed() // a program's name may equal a secret
	if err != nil {
		return err
	}
	system, err := catalog.Open(plan.Target)
	if err != nil {
		return err
	}
	if err := systems.CheckVersion(system, plan.Target.Version); err != nil {
		return fmt.Errorf("target.version: %w", err)
	}
	if err := app.CheckRequests(plan.Service()); err != nil {
		return err
	}
	if plan.Compose != nil { // its programs are in its images
		return nil
	}
	if err := checkBrokerPrograms(plan, system); err != nil {
		return err
	}
	for _, f := range plan.Faults {
		if err := checkFaultPrograms(plan.Target, system, f); err != nil {
			return err
		}
	}
	release, _ := systems.Installed(plan.Target.Kind, plan.Target.Version)
	if err := app.CheckPrograms(plan.Service(), release); err != nil {
		return err
	}
	return client.CheckProgram(plan)
}

// checkBrokerPrograms builds the commands of the brokers, with placeholder addresses.
func checkBrokerPrograms(plan scenarios.Plan, system systems.System) error {
	const anywhere = "127.0.0.1:1"
	program, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find Pestle's own binary: %w", err)
	}
	site := Layout{Plan: plan, Processes: scenarios.Cast(plan)}.site(Site{Program: program, Dir: "/", Address: func(int) systems.Endpoints {
		return systems.Endpoints{Call: anywhere, TCP: anywhere, HTTP: anywhere, Peer: anywhere}
	}})
	if len(plan.Target.Running) > 0 {
		site.Nodes = nil // Pestle does not start these brokers
	}
	for _, n := range site.Nodes {
		if _, err := system.Command(n, site); err != nil {
			return err
		}
	}
	if file, ok := system.(*described.System); ok {
		return file.CheckPrograms(site)
	}
	return nil
}

func checkFaultPrograms(t scenarios.Target, system systems.System, f faults.Fault) error {
	if err := checkRelease(t, system, f.Version); err != nil {
		return fmt.Errorf("find the release that fault %d (%s) starts: %w", f.Ref, f.Kind, err)
	}
	if f.Program != "" {
		if _, err := exec.LookPath(f.Program); err != nil {
			return fmt.Errorf("find the binary that fault %d (%s) starts: %w: %w", f.Ref, f.Kind, systems.ErrMissing, err)
		}
	}
	for _, words := range [][]string{f.Run, f.Heal} {
		if len(words) == 0 || strings.Contains(words[0], "{") { // a placeholder has no value yet
			continue
		}
		if _, err := exec.LookPath(words[0]); err != nil {
			return fmt.Errorf("find the program of fault %d (command): %w; name a program on PATH, or give its path, absolute or from the current directory", f.Ref, err)
		}
	}
	return nil
}

// checkRelease returns an error if the brokers cannot be upgraded to a version.
func checkRelease(t scenarios.Target, system systems.System, version string) error {
	if version == "" {
		return nil
	}
	if err := systems.CheckVersion(system, version); err != nil {
		return err
	}
	if _, ok := systems.Installed(t.Kind, version); !ok {
		t.Version = version
		return systems.Missing(t)
	}
	return nil
}
