# shellcheck shell=bash disable=SC2154,SC2034 # the files that .ci/run reads share their variables
# Runs the steps of the plan, and remembers how far ".ci/run full" got.

step_names=()
declare -A step_about step_group group_steps
declare -A step_result step_seconds # a result is passed, failed, interrupted or "passed earlier"

# step NAME DESCRIPTION declares a step. Its function is step_NAME, with underscores for hyphens.
step() {
	step_names+=("$1")
	step_about[$1]=$2
	step_group[$1]=$group
	group_steps[$group]+=" $1"
}

run_plan() {
	local name failed_in=
	tmp=$(mktemp -d -t pestle-ci.XXXX)
	pestle=$tmp/pestle
	mkdir "$tmp/logs"
	trap finish EXIT
	trap 'exit 130' INT TERM
	progress=$tmp/progress
	if $resumable; then open_progress; fi
	for name in "${plan[@]}"; do
		if grep -qsxF "$name" "$progress"; then
			step_result[$name]='passed earlier'
			continue
		fi
		# A failed static check does not stop the other static checks.
		if [[ -n $failed_in && $failed_in/${step_group[$name]} != check/check ]] && ! $keep_going; then break; fi
		run_step "$name"
		if [[ ${step_result[$name]} == failed ]]; then
			failed_in=${step_group[$name]}
		elif [[ ${step_group[$name]} == full ]]; then
			echo "$name" >>"$progress"
		fi
	done
	[[ -z $failed_in ]] || exit 1
	[[ -n $first ]] || rm -f "$progress"
}

# open_progress names the file of passed steps, and empties it unless it is about the same
# inputs: the commit, the uncommitted changes, and CI's variables.
open_progress() {
	local inputs
	progress=$(git rev-parse --git-path pestle-ci-progress)
	inputs=$({
		git rev-parse 'HEAD^{tree}'
		git diff --binary --no-ext-diff HEAD
		git ls-files -z --others --exclude-standard | xargs -0 -r sha256sum -- 2>&1 || true
		ci_variables
	} | sha256sum)
	if ! $restart && grep -qsxF "$inputs" "$progress"; then
		echo 'Continuing an unfinished run on the same files; --restart runs every step.'
	else
		echo "$inputs" >"$progress"
	fi
}

# run_step NAME runs a step, and shows and saves its output.
run_step() {
	local current=$1 log=$tmp/logs/$1.log started=$SECONDS code
	printf '\n==> %s: %s\n' "$current" "${step_about[$current]}"
	step_result[$current]=interrupted
	touch "$log"
	set +e # "step || ..." would switch off set -e inside the step
	(
		# The step writes to a file, because a server that it leaves behind would keep a pipe open.
		shell=$BASHPID
		(tail -n +1 -f -s 0.1 --pid "$shell" "$log" &)
		exec </dev/null >>"$log" 2>&1
		set -eE
		trap 'echo "${BASH_SOURCE[0]}:$LINENO: exit code $? from: $BASH_COMMAND" >"$log.command"' ERR
		"step_${current//-/_}"
	) | cat
	code=$?
	set -e
	step_seconds[$current]=$((SECONDS - started))
	step_result[$current]=passed
	((code == 0)) || step_result[$current]=failed
}

# finish stops what the steps started. After a failure it keeps their logs and run directories.
finish() {
	local code=$? pid
	set +e
	for pid in $(stray_processes); do kill -KILL "$pid" 2>/dev/null; done
	stop_docker_engine
	print_results
	if [[ ${step_result[*]} == *failed* ]]; then rm -rf "$tmp/docker"; else rm -rf "$tmp"; fi
	exit "$code"
}
