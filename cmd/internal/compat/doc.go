// Package compat tests Pestle's two promises.
//
//	go test ./cmd/internal/compat -compat        # check the working tree
//	go run ./cmd/internal/compat/record NUMBER   # add a release
//
// TestStoredData opens what each release has stored. TestManual checks that what the manual of the
// latest release shows still works, and TestRollingUpgrade does so for a running cluster. A deliberate
// break is one line in breaks_test.go, and has its upgrade step in the changelog.
//
// The recorder builds a release once, from the commit in the table of CHANGELOG.md. Only
// TestRollingUpgrade needs the git history. testdata/releases/NUMBER has the stored data:
//
//	stored.tar    run, campaign, schedule and broker directories, a pack and history.db; among the
//	              runs are a twin, a configuration file and a secret
//	causes.tar    for each cause of a violation, its fingerprint and a history that shows it
//	files.tar     the data directories of a cluster that used every feature, its backups, an access
//	              file, topics files, and programs that use a system file and the client libraries
//	contents.txt  what the release itself found in the files of files.tar
//	stack.yaml    a scenario that pestle init --example learned; .ci/check-learning also runs it
//
// A recording may lack a part or a directory, and the checks that need it then do not apply. If it has a
// base.txt, its parts are Zstandard patches to those of the release named there, so never record an
// older release again.
//
// testdata/manual describes the latest release alone, and each recording replaces it:
//
//	facts.txt     commands, flags, keys, defaults, plan hashes, exit codes, JSON fields, routes,
//	              metrics, and the names of the Go packages and the Python client, one per line
//	scenarios.tar the release's scenario files
//	examples.tar  the release's Go examples
//
// Observe collects the facts from the release and from the working tree, which may add to them.
//
// Before you record a release that stores something new, add a run to recordedRuns, or make
// useFeatures use it.
//
// The suite only plans most scenarios for Docker and for other systems. It does not cover the replay
// of a vm or Compose run, the flags of pestle chaos-broker, or the client protocol's kept request and
// events. broker/internal/released opens further old data directories, and the go-nsq suite covers
// the wire protocol.
//
// To add a release, give it a row in the table of CHANGELOG.md, record it as root with nats-server
// installed, and empty the list of breaks. The checks need Python 3.15 or later and Docker Compose.
//
// Code that reads what an earlier release wrote of a run or a campaign belongs in the old_*.go
// files of campaign/stored. A history line gets its missing fields in history.ParseLine.
package compat
