# shellcheck shell=bash disable=SC2154,SC2034 # the files that .ci/run reads share their variables
# The steps that every change must pass, after the static checks. They search no seeds, and
# use no more of another broker than its basic guarantees. .ci/steps/full.sh has the rest.

step build 'compile every package and the program'
step_build() {
	need_pestle
	go version
	# The pattern ./... leaves out the programs under testdata, some of which only the steps of full run.
	with_less_gc go build ./... ./.ci/testdata/nats-operator ./client/testdata/service ./compose/testdata/standin
	"$pestle" version
}

step test "the README's test command at the large size, with the saved regressions: go test ./..."
step_test() {
	need_test_tools
	if ! grep -qF 'go test ./...' README.md; then
		echo 'README.md does not name "go test ./...", the command that this step runs' >&2
		return 1
	fi
	# A saved result could come from another environment, and the step lint includes go vet.
	GOFLAGS+=' -count=1 -vet=off'
	PESTLE_TEST_LARGE=1 with_less_gc go test ./... -exec "$usual_gc"
}

step sim 'one simulated run, checked and replayed, and its unsafe control'
step_sim() {
	need_pestle
	expect 0 "$pestle" run scenarios/first-light.yaml --seed 1 --out "$tmp/simulated"
	expect 0 "$pestle" check "$tmp/simulated"
	expect 0 "$pestle" replay "$tmp/simulated" --out "$tmp/replayed" # fails if the trace differs
	unsafe_control sim
}

step compat "every release's stored data opens, and what the latest manual shows still works"
step_compat() {
	need_go
	need_python
	need_docker_engine
	need_docker_compose # it reads the project of a learned scenario
	if [[ $(git rev-parse --is-shallow-repository) == true ]]; then
		echo 'This clone is shallow, so the rolling upgrade is skipped; run git fetch --unshallow.'
	fi
	go test -count 1 -timeout 15m ./cmd/internal/compat -compat
}

step go-nsq "the go-nsq client's own test suite against the broker"
step_go_nsq() {
	need_root
	need_pestle
	need_programs ip:iproute2 curl:curl
	.ci/go-nsq-suite "$pestle"
}

step python 'the Python client against a model, scripted nodes and real brokers'
beside go-nsq
step_python() {
	need_pestle
	need_python
	need_programs setpriv:util-linux
	cd client/python || return
	PESTLE=$pestle expect 0 python3 -B -m unittest
}

step process "one run of three nodes of Pestle's broker as real processes"
step_process() {
	need_root
	need_pestle
	expect 0 "$pestle" run scenarios/leader-kill.yaml --world process --seed 1 --shrink 0 --out "$tmp/leader-kill"
	expect 0 "$pestle" check "$tmp/leader-kill"
}

step docker 'one run in the Docker world'
beside process
step_docker() {
	need_pestle
	need_docker_engine
	expect 0 "$pestle" run scenarios/first-light.yaml --world docker --seed 1 --shrink 0 --out "$tmp/docker-run"
	"$pestle" down
}

step service 'a fault at each step finds the bugs of the example service, and passes the correct one'
step_service() {
	need_pestle
	need_python
	.ci/application "$pestle" python --set 'standard.skip=[outages, calls, deployments, joins, restarts, inputs]' --set standard.hold=1s --set phases.drain=12s
}

step project 'a faulty Compose project, as if on a remote engine'
beside service
step_project() { check_project faulty; }

step kafka 'one run on real Kafka'
step_kafka() {
	need_root
	need_pestle
	need_programs mvn:maven # it fetches Kafka, and brings the Java that Kafka runs on
	"$pestle" systems install "kafka@$kafka_version"
	expect 0 "$pestle" run .ci/testdata/kafka.yaml --set "target.version=$kafka_version" --seed 1 --shrink 0 --out "$tmp/kafka"
}

step some-defects 'a slice of the table of defects: a broken broker fails the gate, or its hazard is named'
step_some_defects() {
	check_defects -parallel 8 'sound-node/'{sim,existing,antithesis} 'keeps-in-memory/'{docker,sweep,existing} never-syncs/existing
}

check_defects() {
	need_root
	need_pestle
	need_programs curl:curl python3:python3
	need_docker_engine
	need_docker_compose
	go run ./cmd/internal/defects -pestle "$pestle" -out "$tmp/defects" "$@"
}

check_project() {
	need_project_tools
	.ci/check-project "$pestle" "$@"
}

need_project_tools() {
	need_root
	need_pestle
	need_programs busybox:busybox-static redis-check-rdb:redis-tools
	/usr/bin/python3 -c 'import redis' 2>/dev/null || install_packages python3-redis
	need_docker_engine
	need_docker_compose
}

# concurrent_packages prints the packages of the broker, its client and the runs that start goroutines,
# also by serving HTTP. See also the steps race-rest and race-ring0.
concurrent_packages() {
	packages_with '(^|[{;])[[:space:]]*go [[:alnum:]_.(]+[[(]|\.Go\(|\.AfterFunc\(|http\.Server\{' \
		'broker/*.go' 'client/*.go' 'run/*.go' ':!*_test.go'
}

# The steps from go-nsq on mostly wait.
prepare race go-nsq
prepare_race() {
	export CGO_ENABLED=1 GOTMPDIR=$tmp
	concurrent_packages | with_less_gc xargs go test -vet off -race -exec true
}

step race "the race detector on the broker, its client and the harness's runs"
step_race() { detect_races concurrent_packages; }

# detect_races COMMAND runs the short tests of the packages that the command prints.
detect_races() {
	local failed=0 report
	need_test_tools
	# Reports go to files, because a race in a broker that a test kills would not fail that test.
	# By default, each process waits a second before it exits.
	export CGO_ENABLED=1 GORACE="log_path=$tmp/logs/race-report atexit_sleep_ms=0"
	# Compile first, so that no test runs beside a long build. go build would refuse a package that has only tests.
	"$1" | with_less_gc xargs go list -race -export >/dev/null
	"$1" | xargs go test -count 1 -vet off -race -short || failed=1
	for report in "$tmp/logs/race-report".*; do
		[[ -e $report ]] || continue
		sed '/^Goroutine /,$d' "$report" # the two accesses of the process's first race
		echo "The whole report is in $report."
		failed=1
	done
	return "$failed"
}

step leftovers 'the steps left no process, container, network, volume or image behind'
step_leftovers() {
	local pids objects
	need_docker_engine
	pids=$(stray_processes)
	objects=$(docker_objects | comm -13 "$tmp/docker-before" -)
	if [[ -n $objects ]]; then
		printf 'Docker still has:\n%s\n' "$objects" >&2
		return 1
	fi
	if [[ -n $pids ]]; then
		printf 'these processes are still running:\n%s\n' "$pids" >&2
		return 1
	fi
}
