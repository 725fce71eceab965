// Package page provides the parts shared by all of Pestle's HTML pages: the style sheet,
// the script, the content security policy, the escaping of untrusted text, and
// atomic file replacement.
//
// The pages' content is defined elsewhere: in package reports for a run, and in
// campaign/internal/overview for a campaign.
//
//	var text = page.Parse("run", source)
//	view := struct {
//		page.Look
//		Sent string
//	}{page.NewLook(), format.Number(12_345)}
//	content, err := page.Render(text, view)
//	if err != nil { … }
//	err = page.Replace("runs/1/report.html", content)
//
// A page is a single file that makes no network requests. Its content security policy
// forbids requests and allows only its own script and style sheet, by hash, so text from
// the system under test is harmless even if escaping fails. Everything except the copy
// button works without JavaScript.
package page
