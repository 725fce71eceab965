// Package campaign runs one plan: it creates the run directory, executes the plan in a
// world, and writes the verdict and reports. It also rechecks saved runs.
//
//	result, err := campaign.Run(ctx, plan, campaign.Options{Dir: "runs/first-light-1", Program: os.Args[0]})
//	fmt.Println(result.Outcome)
//
// A run directory holds everything about its run:
//
//	plan.json                 the plan, as canonical JSON
//	history/<process>.ndjson  client and fault events
//	state/<process>.state     the workload's crash-safe state files
//	faults.ndjson             the outcome of each planned fault
//	logs/<process>.log        the output of each process
//	data/                     the broker's files; removed after a pass
//	verdict.json              the machine-readable verdict
//	report.html               the human-readable verdict
package campaign
