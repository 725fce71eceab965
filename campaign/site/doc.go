// Package site serves a web page with a folder's campaigns, runs, findings, trends and gate
// decisions. The page updates while a campaign runs.
//
// The data comes from the folder: each campaign's results.ndjson, each run's verdict.json,
// and the history.db of package archive. Existing reports are served unchanged. The only
// file written is history.db, into which new results are imported.
//
//	s, err := site.Open("runs", "")
//	if err != nil { … }
//	defer s.Close()
//	err = http.ListenAndServe("127.0.0.1:8080", s)
//
// # Access control
//
// Without a token, only requests whose Host header is an IP address or a private name are
// served, and other sites may only link to the pages, so that they cannot read the folder
// through a browser. With a token, any host is accepted and the token is the HTTP basic authentication password. Files other
// than reports are sent as plain text, because logs contain output of the system under
// test.
package site
