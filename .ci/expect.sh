# shellcheck shell=bash disable=SC2154,SC2034 # the files that .ci/run reads share their variables
# Assertions about runs of pestle, for the steps.

run_limit=300 # seconds for one command; a step may raise it

# expect CODE COMMAND... fails unless the command ends with that exit code.
expect() {
	local want=$1 got=0
	shift
	timeout --foreground --kill-after 30 "$run_limit" "$@" </dev/null || got=$?
	if ((got == 124)); then
		echo "no result after $run_limit s: $*" >&2
	elif ((got != want)); then
		echo "exit code $got, want $want: $*" >&2
	fi
	((got == want))
}

# expect_violation PROPERTY COMMAND... fails unless a run or a check reports a violation of
# that property. Any other violation would show nothing about the check in question.
expect_violation() {
	local property=$1 output code=0
	shift
	output=$(expect 1 "$@") || code=$?
	echo "$output"
	((code == 0)) || return "$code"
	if ! grep -Eq "^violated +(.*, )?$property(,|$)" <<<"$output"; then
		echo "the run failed, but not because of $property: $*" >&2
		return 1
	fi
}

# unsafe_control WORLD runs a broker that acknowledges from memory. It must lose messages.
unsafe_control() {
	local dir=$tmp/control-$1
	expect_violation no-data-loss "$pestle" run scenarios/first-light.yaml --world "$1" --seed 1 --set target.durability=memory --shrink 0 --out "$dir"
	expect_violation no-data-loss "$pestle" check "$dir"
}
