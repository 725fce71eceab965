# shellcheck shell=bash disable=SC2154,SC2034 # the files that .ci/run reads share their variables
# The step that only ".ci/run quick" runs, because the step test includes it.

step unit 'go test -short ./...'
step_unit() {
	need_go
	go test -short ./...
}
