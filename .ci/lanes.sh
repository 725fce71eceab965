# shellcheck shell=bash disable=SC2154,SC2034 # .ci/run sets tmp, lane and keep_going; the steps read current
# The order of the steps. Steps with real processes spend most of their time waiting, so the
# gate runs up to three lanes of steps at the same time. The lane "spare" has the steps whose
# results do not depend on timing, and gets only the CPU time that the others leave.

whole_gate() {
	run_steps build
	start_lane spare lint sim campaigns explore selftest race darwin
	run_steps test
	start_lane side compat docs kubernetes go-nsq clients python nsq deploy process system-file application discovery known-bug
	run_steps release docker integration
	await_lane side
	run_steps vm # QEMU keeps a core busy, which would disturb the steps with real processes
	await_lane spare
	run_steps systems # third-party brokers need both cores to start in time
	run_steps leftovers
}

quick_gate() {
	run_steps build
	start_lane spare sim campaigns selftest
	run_steps unit purity compat process
	await_lane spare
}

declare -A lane_pids

# run_steps STEP... runs steps one after another, and records the result of each.
run_steps() {
	local current started code
	for current in "$@"; do
		if ! $keep_going && has_failure; then exit 1; fi
		started=$SECONDS
		printf '\n==> %s: %s\n' "$current" "${step_about[$current]}"
		# "step || ..." would switch off set -e inside the step.
		set +e
		(
			set -e
			"step_${current//-/_}"
		)
		code=$?
		set -e
		echo "$current $lane $((SECONDS - started)) $code" >>"$tmp/results"
		if ! $keep_going && ((code != 0)); then exit "$code"; fi
	done
}

has_failure() { grep -qv ' 0$' "$tmp/results"; }

# start_lane NAME STEP... runs steps in the background. await_lane prints their output.
start_lane() {
	local niceness=0
	[[ $1 != spare ]] || niceness=19
	printf '\n==> in the background: %s\n' "${*:2}"
	# Linux may share the CPU among sessions first, so the session gets the priority too.
	# shellcheck disable=SC2016 # the inner shell expands these
	setsid bash -c '{ echo "$0" >/proc/self/autogroup; } 2>/dev/null; exec nice -n "$0" .ci/run --lane "$@"' \
		"$niceness" "$tmp" "$keep_going" "$@" </dev/null >"$tmp/lane-$1.log" 2>&1 &
	lane_pids[$1]=$!
}

await_lane() {
	local code=0
	printf '\n==> waiting for the lane %s\n' "$1"
	wait "${lane_pids[$1]}" || code=$?
	unset "lane_pids[$1]"
	cat "$tmp/lane-$1.log"
	((code == 0)) || exit "$code"
}

# stop_lanes ends the lanes that still run, and prints the output of those with a failed step.
stop_lanes() {
	local name
	for name in "${!lane_pids[@]}"; do
		if grep -qE "^\S+ $name [0-9]+ [1-9]" "$tmp/results"; then cat "$tmp/lane-$name.log"; fi
		kill -TERM -- "-${lane_pids[$name]}" 2>/dev/null || true
		wait "${lane_pids[$name]}" || true
	done
}

# print_results prints the time of each step, and fails if a step failed.
print_results() {
	local name in_lane seconds code passed=0 failed=()
	printf '\n%-12s %-6s %6s\n' step lane time
	while read -r name in_lane seconds code; do
		printf '%-12s %-6s %4d s\n' "$name" "$in_lane" "$seconds"
		if ((code == 0)); then
			passed=$((passed + 1))
		else
			failed+=("failed: $name (exit code $code); run it again with .ci/run $name")
		fi
	done <"$tmp/results"
	printf '%s\n' "total: $SECONDS s" "${failed[@]}" "$passed passed, ${#failed[@]} failed"
	((${#failed[@]} == 0))
}
