# shellcheck shell=bash disable=SC2154,SC2034 # the files that .ci/run reads share their variables
# The steps that rewrite files of the checkout.

step reformat 'format Go, Python and go.mod'
step_reformat() {
	need_go
	need_python_checkers
	source_files '*.go' | xargs -0 gofmt -l -w
	go mod edit -fmt
	ruff format --no-cache client/python
}

step generate 'write the generated pages, tables and schemas'
step_generate() {
	local packages
	need_go
	mapfile -t packages < <(packages_with '^func TestGenerated[A-Z]' '*_test.go')
	go test -vet off -run '^TestGenerated[A-Z]' "${packages[@]}" -update
}

step golden 'write the expected outputs of tests; read their diff before you commit it'
step_golden() {
	need_go
	go test -vet off -short ./campaign/internal/overview ./checker ./reports -update
}
