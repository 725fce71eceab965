// Package overview writes a campaign's report.html, next to its campaign.json.
//
// The page presents the findings first. This package only formats: every number comes from
// campaign.json, computed by package result. The page follows the conventions of package
// page.
//
//	c, err := fleet.Run(ctx, options)
//	if err != nil { … }
//	if err := overview.Write(dir, c); err != nil { … }
//	fmt.Println("open", filepath.Join(dir, reports.ReportName))
package overview
