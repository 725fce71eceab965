package main

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"pestle/systems/target"
)

// declaration is the JSON form of a system's supported and unsupported capabilities.
type declaration struct {
	Name         string               `json:"name"`
	Clients      []string             `json:"clients"` // client libraries available in addition to Pestle's own
	Capabilities []declaredCapability `json:"capabilities"`
	Actions      []declaredAction     `json:"actions,omitempty"` // values of the key action in an admin fault
}

type declaredAction struct {
	Name  string `json:"name"`
	About string `json:"about"`
	Value string `json:"value,omitempty"` // meaning of the fault's key value, if the action takes one
}

type declaredCapability struct {
	Name      target.Capability `json:"name"`
	About     string            `json:"about"`
	Keys      []string          `json:"keys,omitempty"` // scenario keys that require this capability
	Supported bool              `json:"supported"`
	Reason    string            `json:"reason,omitempty"`   // why the capability is not supported
	NotWith   []capabilityLimit `json:"not_with,omitempty"` // settings that disable a supported capability
}

type capabilityLimit struct {
	With   string `json:"with"`
	Reason string `json:"reason"`
}

func systemsCapabilitiesCommand() *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "capabilities [NAME]…",
		Short: "Show the faults and features that each system supports",
		Long: `Capabilities lists what each system supports, and gives the reason for each
capability that it lacks. A scenario that needs a missing capability is refused
before it runs. Without a name, all systems are shown.`,
		Example: `  pestle systems capabilities kafka
  pestle systems capabilities --json`,
		RunE: func(cmd *cobra.Command, names []string) error {
			list, err := declarations(names)
			if err != nil {
				return err
			}
			if asJSON {
				err = json.NewEncoder(cmd.OutOrStdout()).Encode(map[string]any{"systems": list})
			} else {
				err = writeDeclarations(cmd.OutOrStdout(), list)
			}
			if err != nil {
				return harness(err)
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the capabilities as one JSON object")
	return cmd
}

// declarations returns the capability declarations of the named systems, or of all systems
// if names is empty.
func declarations(names []string) (list []declaration, err error) {
	if len(names) == 0 {
		for _, k := range target.Kinds() {
			names = append(names, k.Name)
		}
	}
	for _, name := range names {
		k, err := target.Find(name)
		if err != nil {
			return nil, err
		}
		d := declaration{Name: k.Name, Clients: append([]string{}, k.Clients...)}
		for _, c := range target.Capabilities() {
			one := declaredCapability{Name: c.Name, About: c.About, Keys: c.Keys, Supported: slices.Contains(k.Can, c.Name), Reason: k.Cannot[c.Name]}
			for _, r := range k.Limits(c.Name) {
				one.NotWith = append(one.NotWith, capabilityLimit{r.With, r.Why})
			}
			d.Capabilities = append(d.Capabilities, one)
		}
		for _, a := range k.Actions {
			d.Actions = append(d.Actions, declaredAction{a.Name, a.About, a.Value})
		}
		list = append(list, d)
	}
	return list, nil
}

func writeDeclarations(out io.Writer, list []declaration) error {
	var b strings.Builder
	for i, d := range list {
		if i > 0 {
			b.WriteByte('\n')
		}
		fmt.Fprintf(&b, "%s (clients: %s)\n", d.Name, strings.Join(append([]string{"pestle"}, d.Clients...), ", "))
		row := func(answer string, name target.Capability, text string) {
			fmt.Fprintf(&b, "  %-3s  %-17s  %s\n", answer, name, text)
		}
		for _, c := range d.Capabilities {
			if !c.Supported {
				row("no", c.Name, c.Reason)
				if len(c.Keys) > 0 {
					row("", "", "unsupported scenario keys: "+strings.Join(c.Keys, ", "))
				}
				continue
			}
			row("yes", c.Name, c.About)
			for _, limit := range c.NotWith {
				row("", "", "not with "+limit.With+": "+limit.Reason)
			}
		}
		if len(d.Actions) > 0 {
			b.WriteString("  actions of the admin fault:\n")
		}
		for _, a := range d.Actions {
			if row("", target.Capability(a.Name), a.About); a.Value != "" {
				row("", "", "value: "+a.Value)
			}
		}
	}
	_, err := io.WriteString(out, b.String())
	return err
}
