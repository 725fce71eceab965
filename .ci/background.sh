# shellcheck shell=bash disable=SC2154,SC2034 # .ci/run sets tmp, and reads current, passed and timings
# The steps with real processes spend most of their time waiting. The whole gate uses that
# time for the steps whose results do not depend on timing, which a second gate runs at a
# low priority.

background_steps=(race selftest sim campaigns)
first_step_after_background=systems # third-party brokers need both cores to start in time
background_pid=

start_background() {
	[[ ! -e $tmp/background.log ]] || return 0
	echo
	echo "==> in the background: ${background_steps[*]}"
	# Linux may share the CPU among sessions first, so the session gets a low priority too.
	setsid bash -c '{ echo 15 >/proc/self/autogroup; } 2>/dev/null; exec nice -n 15 .ci/run "$@"' - "${background_steps[@]}" \
		</dev/null >"$tmp/background.log" 2>&1 &
	background_pid=$!
}

# await_background waits for the background steps, prints their output, and fails if they did.
await_background() {
	local code=0 started=$SECONDS
	[[ -n $background_pid ]] || return 0
	echo
	echo "==> waiting for ${background_steps[*]}"
	wait "$background_pid" || code=$?
	background_pid=
	grep -vE '^(total: |failed: |[0-9]+ passed, )' "$tmp/background.log"
	if ((code != 0)); then
		current=$(sed -n 's/^failed: \([a-z-]*\) .*/\1/p' "$tmp/background.log" | tail -n 1)
		return "$code"
	fi
	passed=$((passed + ${#background_steps[@]}))
	timings+=("$(printf '%-12s %4d s of waiting for %s' background $((SECONDS - started)) "${background_steps[*]}")")
}

stop_background() {
	if [[ -n $background_pid ]]; then
		kill -TERM -- "-$background_pid" 2>/dev/null || true
		wait "$background_pid" || true
	fi
}
