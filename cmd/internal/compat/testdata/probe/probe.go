// This file is added to cmd/pestle when the compatibility suite builds it. It has to
// compile with the latest release too, so it uses little of the program.
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"pestle/campaign/gate"
	"pestle/scenarios"
)

var compatFacts = map[string]string{}

// "pestle compat-probe FILE..." prints facts about the program and those scenario files.
func init() {
	if len(os.Args) < 2 || os.Args[1] != "compat-probe" {
		return
	}
	compatCommand(rootCommand())
	compatPolicyKeys()
	for _, file := range os.Args[2:] {
		compatPlans(file)
	}
	if err := json.NewEncoder(os.Stdout).Encode(compatFacts); err != nil {
		panic(err)
	}
	os.Exit(0)
}

func compatCommand(cmd *cobra.Command) {
	path := cmd.CommandPath()
	compatFacts["command "+path] = "yes"
	if cmd.Hidden {
		compatFacts["hidden "+path] = "yes"
	}
	for _, alias := range cmd.Aliases {
		compatFacts["command "+cmd.Parent().CommandPath()+" "+alias] = "yes"
	}
	var required []string
	describe := func(f *pflag.Flag) {
		key := "flag " + path + " --" + f.Name
		if f.Hidden && f.Annotations["manual"] == nil {
			compatFacts["hidden "+path+" --"+f.Name] = "yes"
		}
		compatFacts[key+" type"] = f.Value.Type()
		compatFacts[key+" default"] = strconv.Quote(f.DefValue)
		if (f.Name == "parallel" || f.Name == "workers") && f.DefValue == strconv.Itoa(runtime.NumCPU()) {
			compatFacts[key+" default"] = "the number of CPUs"
		}
		if f.Shorthand != "" {
			compatFacts[key+" shorthand"] = f.Shorthand
		}
		if len(f.Annotations[cobra.BashCompOneRequiredFlag]) > 0 {
			required = append(required, f.Name)
		} else {
			compatFacts[key+" optional"] = "yes"
		}
	}
	cmd.LocalFlags().VisitAll(describe)
	cmd.InheritedFlags().VisitAll(describe)
	if len(required) == 0 {
		compatFacts["command "+path+" needs no flag"] = "yes"
	}
	for _, sub := range cmd.Commands() {
		compatCommand(sub)
	}
}

func compatPolicyKeys() {
	for _, k := range gate.Keys() {
		key := "policy-key " + k.Path
		compatFacts[key] = "yes"
		if k.Default != "" {
			compatFacts[key+" default"] = k.Default
		}
		if !k.Required {
			compatFacts[key+" optional"] = "yes"
		}
		for _, choice := range k.Choices {
			compatFacts[key+" accepts "+choice] = "yes"
		}
	}
	for _, rule := range gate.Rules() {
		compatFacts["gate-rule "+rule.Name] = "yes"
	}
}

// compatPlans notes the start of the plan hash for each of the first 20 seeds.
func compatPlans(file string) {
	key := "plan " + file
	scenario, err := scenarios.Load(file, nil)
	if err != nil {
		compatFacts[key] = fmt.Sprintf("refused: %q", err)
		return
	}
	var hashes []string
	for seed := uint64(1); seed <= 20; seed++ {
		plan, err := scenarios.Expand(scenario, seed)
		if err != nil {
			compatFacts[key] = fmt.Sprintf("seed %d refused: %q", seed, err)
			return
		}
		hashes = append(hashes, plan.Hash()[:6])
	}
	compatFacts[key] = strings.Join(hashes, " ")
}
