# shellcheck shell=bash disable=SC2154,SC2034 # the files that .ci/run reads share their variables
# The steps of ".ci/run full": searches, long tests, other people's programs, and packages.

step long-tests 'every Go test at its full size, with a browser and the schema checkers'
step_long_tests() {
	need_test_tools
	need_programs chromium:chromium
	need_schema_checkers
	PESTLE_TEST_FULL=1 RAPID_SEED=$PESTLE_CI_SEED go test -count 1 -timeout 30m ./...
}

step long-compat 'compat at its full size'
step_long_compat() {
	PESTLE_TEST_FULL=1 step_compat
}

step chaos-broker 'the broker that injects faults into itself'
step_chaos_broker() {
	need_test_tools
	PESTLE_TEST_FULL=1 go test -count 1 -run Chaos ./cmd/pestle
}

# remaining_packages includes packages that start no goroutine, because their tests or libraries may.
remaining_packages() {
	go list ./... | grep -vxFf <(concurrent_packages && "$tmp/detlint" packages)
}

step race-rest 'the race detector on the packages that the steps race and race-ring0 leave out'
step_race_rest() {
	need_detlint
	detect_races remaining_packages
}

step race-ring0 'the tests of ring 0 under the race detector'
step_race_ring0() {
	local packages
	need_detlint
	need_programs gcc:build-essential # the race detector links with it
	export CGO_ENABLED=1
	# These packages are left out: they start no goroutine, which detlint enforces,
	# and their tests take minutes under the race detector.
	mapfile -t packages < <("$tmp/detlint" packages | grep -vxE 'pestle/(broker/core|checker|scenarios|sim|sim/internal/disk)')
	go test -count 1 -vet off -race -short "${packages[@]}"
	PESTLE_TEST_FULL=1 go test -count 1 -vet off -race -run '^TestHashes$' ./sim
}

# first_seed prints the first seed of the campaigns. Each commit gets other seeds, so that a fault which
# a fixed set misses shows sooner or later. The same commit and PESTLE_CI_SEED give the same seeds.
first_seed() {
	local commit
	commit=$(git rev-parse HEAD)
	echo $((16#${commit:0:7} * 1000 + PESTLE_CI_SEED))
}

# search NAME SEEDS SHARE runs a simulated campaign. In a few seeds the faults meet nothing, so the
# gate decides: no run may fail, and at most that share may be inconclusive.
search() {
	local name=$1 seeds=$2 share=$3 code=0 first
	first=$(first_seed)
	echo "$name: seeds $first to $((first + seeds - 1))"
	timeout --foreground --kill-after 30 "$run_limit" \
		"$pestle" campaign "scenarios/$name.yaml" --world sim --seeds "$seeds" --from "$first" --out "$tmp/$name" </dev/null || code=$?
	((code == 0 || code == 3)) || return "$code"
	gate_search 0 "$name" "$share"
}

# gate_search CODE NAME SHARE fails unless the gate of a search ends with that exit code.
gate_search() {
	local code=$1 name=$2 share=$3
	echo "targets: [{kind: pestle, seeds: 1, max_inconclusive: $share, hazards: [node-crash], accept: [node-crash, missed-rate], properties: [no-data-loss]}]" >"$tmp/search.yaml"
	expect "$code" "$pestle" gate --policy "$tmp/search.yaml" "$tmp/$name" --out "$tmp/$name-gate"
}

step campaigns 'simulated campaigns: 200 seeds of hunt, 100 of swarm, 60 of everything, 5 of each other scenario; the commit chooses the seeds'
step_campaigns() {
	local file name first run_limit=2400
	need_pestle
	first=$(first_seed)
	echo "the seeds begin at $first, which follows from the commit $(git rev-parse --short HEAD) and PESTLE_CI_SEED=$PESTLE_CI_SEED"
	# No share of inconclusive runs may excuse a violation.
	expect 1 "$pestle" campaign first-light --world sim --seeds 5 --set target.durability=memory --out "$tmp/unsafe"
	gate_search 1 unsafe 100%
	search hunt 200 5%
	search swarm 100 5%
	search everything 60 5%
	for file in scenarios/*.yaml; do
		name=$(basename "$file" .yaml)
		case $name in first-light | hunt* | swarm | everything | over-http | discovery | neighbours* | upgrade) continue ;; esac
		search "$name" 5 20%
	done
}

step explore 'every schedule of every scene with up to one deviation passes'
step_explore() {
	need_pestle
	"$pestle" explore --bound 1 --out "$tmp/explore"
}

step selftest 'planted bugs are found, and a harmless change raises no alarm'
step_selftest() {
	need_pestle
	"$pestle" selftest --quick --out "$tmp/selftest"
}

# fuzz_target PACKAGE TARGET prints its output only if it fails. A race in Go's fuzzer sometimes
# reports the end of -fuzztime as a failure without an input. Only such a run is repeated.
fuzz_target() {
	local output=$tmp/fuzz.txt
	for _ in 1 2 3; do
		if go test -vet off -run '^$' -fuzz "^$2\$" -fuzztime "${PESTLE_CI_FUZZTIME:-5s}" "$1" >"$output" 2>&1; then return 0; fi
		if ! grep -qx '    context deadline exceeded' "$output" || grep -q 'Failing input' "$output"; then break; fi
	done
	cat "$output"
	return 1
}

step fuzz 'every fuzz target for PESTLE_CI_FUZZTIME (default 5s), and the parsers of the Python client'
step_fuzz() {
	local packages package targets target failed=0
	need_go
	need_python
	packages=$(packages_with '^func Fuzz' '*_test.go')
	for package in $packages; do
		targets=$(go test -vet off -list '^Fuzz' "$package" | sed -n '/^Fuzz/p')
		for target in $targets; do
			echo "$package $target"
			fuzz_target "$package" "$target" || failed=1
		done
	done
	(cd client/python && FUZZ_ROUNDS=$((30000 + PESTLE_CI_SEED % 9973)) python3 -B -m unittest tests.test_wire)
	return "$failed"
}

step client-contract "the client libraries' contract with new seeds: Go under the race detector, and Python"
step_client_contract() {
	local run_limit=900
	need_pestle
	need_python
	need_programs gcc:gcc setpriv:util-linux
	CGO_ENABLED=1 go test -count 1 -vet off -race ./client -run TestContract -seed "$PESTLE_CI_SEED" -seeds 500
	cd client/python || return
	PESTLE=$pestle SEED=$PESTLE_CI_SEED SEEDS=300 expect 0 python3 -B -m unittest
}

step darwin 'every package and test compiles for macOS and passes go vet'
step_darwin() {
	need_go
	GOOS=darwin GOARCH=arm64 go vet ./...
}

step arm64 "the tests of the tracer and the clock, and the README's demo, in an arm64 guest of QEMU"
step_arm64() {
	need_go
	need_programs qemu-system-aarch64:qemu-system-arm cpio:cpio
	.ci/arm64 "$cache/arm64-guest"
}

step docs 'the shell commands of the README and the guides run as pasted'
step_docs() {
	need_root
	need_go
	need_programs ip:iproute2 curl:curl jq:jq git:git
	need_python
	need_docker_engine
	need_pestle
	"$pestle" systems install redis # the pages run without a network
	go test -tags docs -count 1 -timeout 1h -parallel 4 -run TestPages ./cmd/internal/doctest
}

step clients 'pynsq and nsqjs discover three nodes, publish, consume and requeue, also with TLS'
step_clients() {
	need_root
	need_pestle
	need_programs node:nodejs npm:npm curl:curl ip:iproute2
	need_python
	.ci/stock-clients "$pestle"
}

step nsq "NSQ's own programs work with a cluster, and nsqd's data is imported whole"
step_nsq() {
	need_root
	need_pestle
	need_programs curl:curl ip:iproute2 jq:jq
	need_nsq
	.ci/nsq-discovery "$pestle"
	.ci/nsq-tools "$pestle"
}

step deploy 'the systemd unit and the alert rules are valid and start a broker'
step_deploy() {
	need_root
	need_go
	go build -o "$tmp/pestled" ./cmd/pestled
	.ci/check-deploy "$tmp/pestled"
}

step kubernetes "the broker's manifest and sharded campaigns run in real pods, from the release image"
step_kubernetes() {
	need_root
	need_go
	need_kubernetes
	.ci/release --platforms host --formats image "$tmp/image"
	.ci/check-kubernetes "$tmp"/image/pestle-image_*.tar
}

step soak 'three real nodes with most features and long pauses, for PESTLE_CI_SOAK (default 5m)'
step_soak() {
	need_pestle
	go run ./cmd/internal/soak -program "$pestle" -for "${PESTLE_CI_SOAK:-5m}" -seed "$PESTLE_CI_SEED"
}

step release 'the archive, the .deb and the image for this machine build and run'
step_release() {
	need_go
	need_programs git:git dpkg-deb:dpkg
	need_python
	need_docker_engine
	.ci/release --platforms host "$tmp/dist"
	.ci/check-release "$tmp/dist"
}

step process-faults "more scenarios of Pestle's broker as real processes, part of a sweep, and its unsafe control"
step_process_faults() {
	need_root
	need_pestle
	expect 0 "$pestle" run scenarios/first-light.yaml --world process --seed 1 --out "$tmp/first-light"
	expect 0 "$pestle" check "$tmp/first-light"
	expect 0 "$pestle" run scenarios/over-http.yaml --seed 1 --out "$tmp/over-http"
	# This seed has a backlog, stalled uploads and a node replacement.
	expect 0 "$pestle" run scenarios/neighbours.yaml --seed 34 --out "$tmp/neighbours"
	expect 0 "$pestle" campaign targets/pestle-files --seeds 40 --out "$tmp/sweep"
	unsafe_control process
}

step system-file 'beanstalkd, described in a file with a Python client, gets the right verdicts'
step_system_file() {
	need_root
	need_pestle
	need_programs python3:python3
	.ci/system-file "$pestle"
}

step secured 'brokers with passwords, tokens and TLS pass, and a refused login is a setup error'
step_secured() {
	need_pestle
	need_programs python3:python3 openssl:openssl mvn:maven
	"$pestle" systems install activemq "kafka@$kafka_version" nats nsq rabbitmq-stream redis
	.ci/secured "$pestle"
}

step application 'each example application passes the standard faults, and each of its bugs is found'
step_application() {
	local example libraries=$tmp/application-libraries run_limit=1200
	need_root
	need_pestle
	need_python
	need_programs mvn:maven javac:default-jdk-headless pg_ctlcluster:postgresql
	"$pestle" systems install "kafka@$kafka_version" rabbitmq redis
	python3 -m venv "$libraries"
	"$libraries/bin/pip" install --quiet celery==5.7.0 'psycopg[binary]==3.3.11' redis==8.2.1
	PATH=$libraries/bin:$(printf '%s:' /usr/lib/postgresql/*/bin)$PATH
	for example in python celery outbox jobs java; do
		.ci/application "$pestle" "$example"
	done
	expect 0 "$pestle" run client/testdata/service/service.yaml --out "$tmp/go-service"
	expect 0 "$pestle" run client/python/tests/service.yaml --out "$tmp/python-service"
	expect 0 "$pestle" run .ci/testdata/lease/app.yaml --out "$tmp/lease"
	expect_violation no-repeated-effects "$pestle" run .ci/testdata/lease/app.yaml --set application.env.RENEW=60 --out "$tmp/lease-lost"
}

step known-cases 'services with a known defect fail, and pass with the fix; PESTLE_CI_SEED chooses a seventh of them'
step_known_cases() {
	need_root
	need_pestle
	need_python
	need_programs mvn:maven javac:default-jdk-headless pg_ctlcluster:postgresql npm:npm pip3:python3-pip mosquitto:mosquitto
	PATH=$(printf '%s:' /usr/lib/postgresql/*/bin)$PATH
	go run ./cmd/internal/knowncases -pestle "$pestle" -turn "$PESTLE_CI_SEED" -out "$tmp/known-cases"
}

step discovery 'consumers find the live brokers through a real directory'
step_discovery() {
	need_root
	need_pestle
	expect 0 "$pestle" run scenarios/discovery.yaml --seed 1 --out "$tmp/discovery"
}

step known-bug 'a known data loss in a released broker is still reported, and its baseline passes'
step_known_bug() {
	need_root
	need_pestle
	"$pestle" systems install redis
	expect_violation no-data-loss "$pestle" run known-bugs/redis-everysec --seed 1 --shrink 0 --out "$tmp/known-bug"
	grep -q '"code": "acked-message-lost"' "$tmp/known-bug/verdict.json"
	expect 0 "$pestle" run known-bugs/redis-everysec --seed 1 --set target.settings.appendfsync=always --out "$tmp/known-bug-baseline"
}

step vm 'the vm world: a failing run, its identical replay and a command in its past, as the guide shows them'
step_vm() {
	need_pestle
	need_programs qemu-system-x86_64:qemu-system-x86
	"$pestle" systems install vm redis
	awk '/^```$/ { inside = 0 } inside; /^```yaml$/ { inside = 1 }' docs/guides/exact-replay.md >"$tmp/lossy.yaml"
	local run_limit=900 # the results do not depend on the load, but the duration does
	expect 0 "$pestle" doctor --world vm
	expect_violation no-data-loss "$pestle" run "$tmp/lossy.yaml" --world vm --out "$tmp/vm"
	expect 1 "$pestle" replay "$tmp/vm" --out "$tmp/vm-again" | tee "$tmp/vm.txt"
	grep -q '^IDENTICAL' "$tmp/vm.txt"
	diff -r "$tmp/vm/history" "$tmp/vm-again/history"
	# shellcheck disable=SC2016 # the guest's shell expands it
	expect 0 "$pestle" replay "$tmp/vm" --at 0.5s --exec 'ls -lR data; cat /proc/$BROKER_1_PID/status' --json | tee "$tmp/vm.json"
	grep -q '"identical":true.*redis-server' "$tmp/vm.json"
}

# check_disk_faults NAME FLAG... runs Redis in a container, and requires an effect of each disk fault.
check_disk_faults() {
	local out=$tmp/disk-faults-$1
	expect 0 "$pestle" run .ci/testdata/disk-faults.yaml "${@:2}" --shrink 0 --verbose --out "$out" | tee "$out.txt"
	grep -q '^6 of 6 planned faults took effect' "$out.txt"
	grep -q 'unsynced writes' "$out/faults.ndjson" # only the FUSE disk counts them
}

step docker-faults 'the Docker world: all faults, three unsafe brokers that must fail, Redis, and Testcontainers'
step_docker_faults() {
	need_pestle
	need_docker_engine
	expect 0 "$pestle" doctor | tee "$tmp/doctor.txt"
	grep -Eq '^power-loss +yes' "$tmp/doctor.txt"
	expect 0 "$pestle" run scenarios/everything.yaml --world docker --seed 1 --out "$tmp/docker-everything"
	unsafe_control docker
	# One broker, because several may quarantine themselves, and then no drain shows the loss.
	expect_violation no-data-loss "$pestle" run scenarios/power-loss-alone.yaml --world docker --seed 1 --set target.durability=memory --shrink 0 --out "$tmp/docker-memory"
	"$pestle" selftest build ack-before-fsync -o "$pestle-bug"
	expect_violation no-data-loss "$pestle-bug" run scenarios/power-loss-alone.yaml --world docker --seed 1 --shrink 0 --out "$tmp/docker-bug"
	"$pestle" systems install redis
	local redis=(run targets/redis-safe --world docker --seed 1 --shrink 0 --set compose.allow=power-loss)
	expect 0 "$pestle" "${redis[@]}" --out "$tmp/docker-redis"
	expect 1 "$pestle" "${redis[@]}" --set target.settings.appendfsync=no --out "$tmp/docker-redis-unsynced"
	check_disk_faults installed
	# Testcontainers must not guess another host for CI's own engine.
	[[ ! -e $tmp/engine.pid ]] || export TESTCONTAINERS_HOST_OVERRIDE=127.0.0.1
	.ci/testcontainers "$pestle"
	"$pestle" down
}

step images 'the general scenarios of Kafka, NATS, RabbitMQ and Redis on images, disk faults, and an unsafe NATS that must fail'
step_images() {
	local system run_limit=1200 prefix=pestle-ci-$$
	local releases=(kafka@4.4.0 nats@2.15.4 rabbitmq@4.2.5 redis@8.8.0)
	need_root
	need_pestle
	need_programs busybox:busybox-static setpriv:util-linux jlink:default-jdk-headless
	need_docker_engine
	need_docker_compose
	"$pestle" systems install "${releases[@]}"
	.ci/broker-images "$prefix" "${releases[@]}"
	for system in "${releases[@]%@*}"; do
		expect 0 "$pestle" run "targets/$system" --set "target.image=$prefix/$system" --set avoid=all --shrink 0 --out "$tmp/image-$system"
	done
	expect 1 "$pestle" run targets/nats --set "target.image=$prefix/nats" --set avoid=all --set target.settings.storage=memory --shrink 0 --out "$tmp/image-memory"
	check_disk_faults image --set "target.image=$prefix/redis"
	check_redeploy 1 'no hostname for rabbit' "image: $prefix/rabbitmq"
	check_redeploy 0 'tested .*redeploy' "image: $prefix/rabbitmq, hostname: rabbit"
	check_kafka_clients "$prefix/kafka"
	for system in "${releases[@]%@*}"; do docker rmi "$prefix/$system"; done
}

# check_kafka_clients IMAGE runs the Java and the Python example beside that image, with and without a defect.
check_kafka_clients() {
	local language variant
	need_python
	for language in java python; do
		for variant in sound early-commit parallel-work; do
			expect 0 .ci/kafka-clients "$pestle" "$1" "$tmp/client-$language-$variant" "$language" "$variant"
		done
		docker rmi "$1-with-$language"
	done
}

# check_redeploy CODE PATTERN KEYS redeploys a RabbitMQ that has a named volume and further keys.
check_redeploy() {
	local dir=$tmp/redeploy-$1
	mkdir "$dir"
	echo "{services: {rabbit: {$3, volumes: ['data:/var/lib/rabbitmq']}}, volumes: {data: {}}}" >"$dir/compose.yaml"
	cat >"$dir/stack.yaml" <<-'END'
		name: redeploy
		target: {kind: rabbitmq, running: [{service: rabbit, address: "rabbit:5672"}]}
		phases: {quiet: {every: 88s, for: 44s}, recovery: 40s}
		episodes: [{blow: redeploy}]
		compose: {files: [compose.yaml]}
	END
	expect "$1" "$pestle" run "$dir/stack.yaml" --seed 1 --shrink 0 --verbose --out "$dir/run" | tee "$dir/said"
	grep -q "$2" "$dir/said"
}

step compose 'the commands in the header of docker-compose.yml, in a fresh copy of the checkout'
step_compose() {
	need_go
	need_programs curl:curl busybox:busybox-static
	need_docker_engine
	need_docker_compose
	mkdir "$tmp/fresh"
	source_files | tar -c --null -T - | tar -x -C "$tmp/fresh"
	.ci/check-compose "$tmp/fresh"
}

step project-faults 'a Compose project: every kind of fault, a campaign, and the data of the original'
step_project_faults() {
	check_project correct unsynced no_target faults campaign real_time
	.ci/check-learning "$pestle" lost_reply probe plain_http all_faults released
	need_programs gcc:gcc
	CGO_ENABLED=1 go build -o "$pestle-linked" ./cmd/pestle # as go install links it
	.ci/check-project "$pestle-linked" canaries
	.ci/check-hardened "$pestle-linked"
}

step project-example "the Compose guide's example is learned, fails, and passes with the guide's fix"
step_project_example() {
	need_project_tools
	.ci/check-example-project "$pestle"
}

step project-alike "what the services of a Compose project see, under Compose and under Pestle"
step_project_alike() { check_project alike_process alike_files alike_order; }

step project-engines 'a Compose project on Docker Engine 28 or later with cgroup v2, and on Podman'
step_project_engines() {
	(
		need_modern_engine
		check_project engine alike_build
	)
	stop_engine "$tmp/engines/modern.pid"
	(
		need_podman
		check_project fenced engine_without_disks
	)
	stop_engine "$tmp/engines/podman.pid"
}

# run_target SCENARIO saves the output and the exit code of one run of a third-party broker.
run_target() {
	local code=0
	rm -rf "${tmp:?}/$1"
	timeout --foreground "$run_limit" "$pestle" run "targets/$1" --world process --shrink 0 --out "$tmp/$1" </dev/null >"$tmp/$1.txt" 2>&1 || code=$?
	echo "$code" >"$tmp/$1.code"
}

# has_right_verdict SCENARIO reports whether a safe scenario passed, or an unsafe one lost data.
has_right_verdict() {
	case $1 in
	*-safe) [[ $(<"$tmp/$1.code") == 0 ]] ;;
	*) [[ $(<"$tmp/$1.code") == 1 ]] && grep -Eq '^violated .*no-data-loss' "$tmp/$1.txt" ;;
	esac
}

# needs_second_run SCENARIO reports whether a run reached no verdict, as when RabbitMQ hangs at
# start on a busy machine. Any verdict is final.
needs_second_run() { (($(<"$tmp/$1.code") > 1)); }

# run_targets SCENARIO... runs scenarios of third-party brokers side by side. A second run is
# alone, and must have the right verdict.
run_targets() {
	local scenario failed=0
	for scenario in "$@"; do "$pestle" systems install "${scenario%-*}"; done
	for scenario in "$@"; do run_target "$scenario" & done
	wait
	for scenario in "$@"; do
		if needs_second_run "$scenario"; then
			cat "$tmp/$scenario.txt"
			echo "$scenario reached no verdict, and runs again"
			run_target "$scenario"
		fi
		if ! has_right_verdict "$scenario"; then
			cat "$tmp/$scenario.txt"
			failed=1
		fi
		echo "$scenario: $(grep -E '^(PASS|FAIL|INCONCLUSIVE) ' "$tmp/$scenario.txt")"
	done
	return $failed
}

step systems 'third-party brokers keep every message with safe settings, and lose some without'
step_systems() {
	need_root
	need_pestle
	need_programs mvn:maven # it fetches Kafka and ActiveMQ, and brings the Java they run on
	run_targets {rabbitmq,redis,nsq}-{safe,unsafe}
	run_targets rabbitmq-stream-{safe,unsafe}
	run_targets {activemq,nats,beanstalkd}-{safe,unsafe}
	run_targets kafka-safe # three Kafka brokers keep two cores busy
	run_targets kafka-unsafe
}

# run_starter SYSTEM HAZARDS runs the scenario that init writes without its known bugs, and requires some hazards.
run_starter() {
	local kind=$1 hazards=$2 run_limit=1200
	(cd "$tmp" && "$pestle" init "$kind")
	printf 'targets:\n  - {kind: %s, seeds: 1, hazards: %s, properties: [no-data-loss]}\n' "$kind" "$hazards" >"$tmp/$kind-gate.yaml"
	expect 0 "$pestle" campaign "$tmp/$kind.yaml" --set avoid=all --world process --seeds 2 --out "$tmp/starter-$kind"
	expect 0 "$pestle" gate --policy "$tmp/$kind-gate.yaml" "$tmp/starter-$kind" --out "$tmp/starter-$kind-gate"
}

step starters 'the scenarios of pestle init for four systems pass without their known bugs, and test every hazard that remains'
step_starters() {
	need_root
	need_pestle
	"$pestle" systems install beanstalkd nsq redis
	run_starter pestle all
	run_starter nsq '[graceful-stop, redelivery, lease-expiry, connection-loss]'
	run_starter beanstalkd '[node-crash, power-loss, graceful-stop, redelivery, lease-expiry, delayed-messages]'
	run_starter redis '[node-crash, power-loss, directory-loss, write-error, graceful-stop, redelivery, lease-expiry]'
}

step integration 'the Go tests that start containers or third-party brokers'
step_integration() {
	need_root
	need_pestle
	need_programs mvn:maven
	need_docker_engine
	"$pestle" systems install activemq beanstalkd kafka nats nsq rabbitmq rabbitmq-stream redis # their tests would be skipped
	export PESTLE_TEST_INTEGRATION=1
	go test -count 1 -timeout 20m ./compose ./systems/...
	go test -count 1 -timeout 20m -parallel 4 -run InContainers ./campaign/internal/conformance -control
	go test -count 1 -run 'TestRunOnRunningServer|TestScripts/^docker$' ./cmd/pestle
}

# This step comes last, because it changes a file. It does so only if every cell is right.
step defects 'the table of defects: each broken broker in each way of testing, and docs/results/track-record.md'
step_defects() {
	check_defects
	check_defects -resume -write
}
