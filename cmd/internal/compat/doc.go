// Package compat tests that programs written against a release keep working, and that
// the data a release stored still opens.
//
//	go test ./cmd/internal/compat -compat        # check the working tree against every release
//	go run ./cmd/internal/compat/record NUMBER   # add a release
//
// The recorder builds a release once and saves what it observes under
// testdata/releases/NUMBER. The tests need neither that build nor the git history, except
// TestClientSuites, which runs a release's client tests, and
// TestRollingUpgrade, which runs a release's brokers and keeps their binary in the user's
// cache directory. The table in docs/upgrading.md gives the commit of each number.
//
//	facts.txt     what a program can rely on: commands, flags, keys, defaults, plan
//	              hashes, exit codes, JSON fields, routes, metrics and the Python
//	              client's names, one per line
//	scenarios.tar the release's scenario files
//	stored.tar    run, campaign, schedule and broker directories and the history.db that it wrote;
//	              from 0.5.0 on also runs with faults: standard, a run of a Compose
//	              project, and a campaign with its subject and policy
//	causes.tar    for each cause of a violation, its fingerprint and a history that shows it
//	api.tar       type information of the importable Go packages
//	files.tar     from 0.3.0 on: the data directories of a cluster that used every
//	              feature, its backup, an access file, a topics file, and a system file
//	              with its client program and the transcript of their run; from 0.4.0 on
//	              also an offline backup, and both client libraries with a program each
//	contents.txt  what the release itself found in the files of files.tar
//	stack.yaml    of 0.6.0: what pestle init --example learned, which .ci/check-learning also runs;
//	              stored.tar has its plan, and a run with standard faults and promises
//
// The stored.tar of 0.7.0 has a sweep, and a passed campaign and a failed run of a service with closed
// trials, several effects and an invariant. That of 0.8.0 has a simulated campaign that tested every hazard,
// with its run and the gate's decision.
//
// From 0.5.0 on, each part but stack.yaml is a Zstandard patch to the same part of the release that
// base.txt names. After you record a release again, record all later ones again too.
// From 0.6.0 on, a recording has all names, but stored data only for the facts that its base lacks.
//
// The same code (Observe, and the table readers) collects the facts from a release and from
// the working tree. The working tree may add facts. It may not lose or change one, unless
// exceptions_test.go lists the difference with a reason. An exception that matches no
// difference fails the suite too.
//
// Before you record a release that stores something new, add a run to recordedRuns, or make
// useFeatures use it. The run or the reader must need a fact that is new in the release.
package compat
