# shellcheck shell=bash disable=SC2154 # the files that .ci/run reads share their variables
# What .ci/run prints about its steps.

cause_lines=40 # the most lines of one failure that are repeated at the end

list_steps() {
	local name
	for name in "${step_names[@]}"; do
		printf '%-15s %-6s %s\n' "$name" "${step_group[$name]}" "${step_about[$name]}"
	done
}

# ci_variables prints the variables that differ from their defaults, as the start of a command.
ci_variables() {
	local name
	for name in "${!PESTLE_CI_@}"; do
		[[ $name=${!name} == PESTLE_CI_SEED=1 ]] || printf '%s=%q ' "$name" "${!name}"
	done
}

# print_cause LOG prints the part of a step's output that explains its failure. For go test,
# that is the start and the end of each failure. Otherwise it is the end.
print_cause() {
	if grep -aq $'^FAIL\t' "$1"; then
		awk -v most="$cause_lines" '
			function print_failure(  i) {
				for (i = 1; i <= n; i++) {
					if (i <= most / 2 || i > n - most / 2 || lines[i] ~ /^ *FAIL: /) print lines[i]
					else if (i == most / 2 + 1) print "[...]"
				}
				n = 0
			}
			/^(ok|\?) |^FAIL$|^go: downloading / { next }
			/^ *--- FAIL|^panic: |^fatal error: |^WARNING: DATA RACE|^# |^FAIL\t/ { print_failure() }
			{ lines[++n] = $0 }
			END { print_failure() }' "$1"
	else
		tail -n "$cause_lines" "$1"
		# A failed assertion may print nothing. Commands that only pass on a result explain nothing.
		grep -svE 'from: (return |exit |\(\()' "$1.command"
	fi
}

# print_results prints the time of each step, and then the cause of each failure.
print_results() {
	local name result passed=0 failed=() skipped=0
	printf '\n%-15s %6s  %s\n' step time result
	for name in "${plan[@]}"; do
		result=${step_result[$name]:-not run}
		printf '%-15s %6s  %s\n' "$name" "${step_seconds[$name]:+${step_seconds[$name]} s}" "$result"
		case $result in
		passed*) passed=$((passed + 1)) ;;
		failed) failed+=("$name") ;;
		*) skipped=$((skipped + 1)) ;;
		esac
	done
	printf '%-15s %4d s\n' total "$SECONDS"
	echo "$passed passed, ${#failed[@]} failed, $skipped skipped"
	((passed < ${#plan[@]})) || return 0
	echo "The whole logs and the run directories are in $tmp."
	for name in "${failed[@]}"; do
		printf '\n==> %s failed:\n' "$name"
		print_cause "$tmp/logs/$name.log"
		echo "Repeat it with: $(ci_variables).ci/run $name"
	done
}
