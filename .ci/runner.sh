# shellcheck shell=bash disable=SC2154,SC2034 # the files that .ci/run reads share their variables
# Runs the steps of the plan, and remembers how far ".ci/run full" got.

step_names=()
preparation_pid= # of the running preparation
declare -A step_about step_group group_steps
declare -A step_pid # of each running step
declare -A starts_with # for a step, the next step, which runs beside it
declare -A prepared_from # for a step, the later step whose preparation starts with it
declare -A step_result step_seconds # a result is passed, failed, interrupted or "passed earlier"

# step NAME DESCRIPTION declares a step. Its function is step_NAME, with underscores for hyphens.
step() {
	step_names+=("$1")
	step_about[$1]=$2
	step_group[$1]=$group
	group_steps[$group]+=" $1"
}

# beside NAME declares that the last step starts with the step NAME before it, if the plan has both.
# Both must mostly wait, and only one may use Docker.
beside() { starts_with[$1]=${step_names[-1]}; }

is_planned() { [[ -n $1 && " ${plan[*]} " == *" $1 "* ]]; }

# prepare NAME FROM declares that the function prepare_NAME fills the build cache for the step NAME. It
# starts with the earlier step FROM, and gets only the CPU time that the steps leave unused.
prepare() { prepared_from[$2]=$1; }

start_preparation() {
	local later=${prepared_from[$1]:-}
	is_planned "$later" && command -v chrt >/dev/null || return 0
	set -m
	(chrt --idle --pid 0 "$BASHPID" && "prepare_$later") </dev/null &>"$tmp/preparation.log" &
	preparation_pid=$!
	set +m
	disown
}

stop_preparation() {
	[[ -z $preparation_pid ]] || kill -TERM -- "-$preparation_pid" 2>/dev/null || true
	preparation_pid=
}

run_plan() {
	local name failed_in=
	tmp=$(mktemp -d -t pestle-ci.XXXX)
	pestle=$tmp/pestle
	mkdir "$tmp/logs"
	trap finish EXIT
	trap 'exit 130' HUP INT TERM
	progress=$tmp/progress
	if $resumable; then open_progress; fi
	for name in "${plan[@]}"; do
		if grep -qsxF "$name" "$progress"; then
			step_result[$name]='passed earlier'
			continue
		fi
		# A failed static check does not stop the other static checks.
		if [[ -n $failed_in && $failed_in/${step_group[$name]} != check/check ]] && ! $keep_going; then break; fi
		[[ " ${prepared_from[*]} " != *" $name "* ]] || stop_preparation
		start_preparation "$name"
		start_step "$name"
		if is_planned "${starts_with[$name]:-}"; then start_step "${starts_with[$name]}"; fi
		await_step "$name"
		if [[ ${step_result[$name]} == failed ]]; then
			failed_in=${step_group[$name]}
		elif [[ ${step_group[$name]} == full ]]; then
			echo "$name" >>"$progress"
		fi
	done
	[[ -z $failed_in ]] || exit 1
	rm -f "$progress"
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

# start_step NAME starts a step that has not started yet, and saves its output.
start_step() {
	local current=$1 log=$tmp/logs/$1.log
	[[ -z ${step_result[$current]:-} ]] || return 0
	step_result[$current]=interrupted
	touch "$log"
	# The step has its own process group, so that stop_step reaches its children. It writes
	# to a file, because a server that it leaves behind would keep a pipe open.
	set -m
	(
		set -E +m
		trap 'echo "${BASH_SOURCE[0]}:$LINENO: exit code $? from: $BASH_COMMAND" >"$log.command"' ERR
		"step_${current//-/_}"
	) </dev/null >>"$log" 2>&1 &
	step_pid[$current]=$!
	set +m
}

# await_step NAME shows the output of a step until it ends. Its time is that of this wait.
await_step() {
	local name=$1 started=$SECONDS code=0 tail_pid
	printf '\n==> %s: %s\n' "$name" "${step_about[$name]}"
	tail -n +1 -f -s 0.1 --pid "${step_pid[$name]}" "$tmp/logs/$name.log" &
	tail_pid=$!
	wait "${step_pid[$name]}" || code=$?
	unset "step_pid[$name]"
	wait "$tail_pid"
	step_seconds[$name]=$((SECONDS - started))
	step_result[$name]=passed
	((code == 0)) || step_result[$name]=failed
}

# stop_step PID ends an interrupted step. Its runs get 30 s to remove their mounts and containers.
stop_step() {
	kill -TERM -- "-$1"
	for _ in {1..150}; do
		kill -0 -- "-$1" || return 0
		sleep 0.2
	done
	kill -KILL -- "-$1"
} 2>/dev/null

# finish stops what the steps started. Unless all passed, it keeps their logs and run directories.
finish() {
	local code=$? pid file
	set +e
	for pid in "${step_pid[@]}"; do stop_step "$pid"; done
	stop_preparation
	for pid in $(stray_processes); do kill -KILL "$pid" 2>/dev/null; done
	for file in "$tmp"/engines/*.pid "$tmp/engine.pid"; do stop_engine "$file"; done
	print_results
	if ((code != 0)); then rm -rf "$tmp/docker" "$tmp"/engines/*/ "$pestle"; else rm -rf "$tmp"; fi
	exit "$code"
}
