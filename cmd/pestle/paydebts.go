package main

import (
	"github.com/spf13/cobra"

	"pestle/run/process"
)

func payDebtsCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "pay-debts",
		Short:  "Restart the brokers that an aborted run left stopped (started by the harness)",
		Hidden: true,
		Args:   cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := process.PayDebts(cmd.InOrStdin()); err != nil {
				return harness(err)
			}
			return nil
		},
	}
}
