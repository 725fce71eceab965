# shellcheck shell=bash disable=SC2154,SC2034 # the files that .ci/run reads share their variables
# The static checks. Together they must stay within about a minute.

# source_files PATTERN... prints the matching files that git tracks or would add, each ended by NUL.
source_files() {
	local file
	git ls-files -z --deduplicate --cached --others --exclude-standard -- "$@" | while IFS= read -r -d '' file; do
		[[ ! -f $file && ! -L $file ]] || printf '%s\0' "$file"
	done
}

# packages_with REGEXP PATTERN... prints the packages in which a matching file has a matching line.
packages_with() {
	local folders
	mapfile -t folders < <(git grep --untracked -lE "$1" -- "${@:2}" | sed 's|^|pestle/|; s|/[^/]*$||')
	go list -e -find ./... | grep -xFf <(printf '%s\n' "${folders[@]}")
}

step conflicts 'no file has a conflict marker'
step_conflicts() {
	local code=0
	git grep --untracked -nIE '^(<{7}|>{7}|\|{7})( |$)' || code=$?
	((code == 1)) # 1 means no match
}

step format 'Go, Python and go.mod are formatted'
step_format() {
	local failed=0
	need_go
	need_python_checkers
	source_files '*.go' | xargs -0 gofmt -l >"$tmp/unformatted" || failed=1
	sed 's/$/: not formatted/' "$tmp/unformatted"
	[[ ! -s $tmp/unformatted ]] || failed=1
	go mod edit -print | diff -u go.mod - || failed=1
	ruff format --no-cache --check --quiet client/python || failed=1
	((failed == 0)) || echo '.ci/run fix formats every file that has no syntax error'
	return "$failed"
}

step lint 'golangci-lint, with go vet, on all Go code and tests'
step_lint() {
	need_golangci_lint
	with_less_gc golangci-lint run --allow-serial-runners --show-stats=false --output.text.print-issued-lines=false ./...
}

step lint-python 'ruff and mypy'
step_lint_python() {
	local failed=0 script
	need_python_checkers
	source_files '*.py' | xargs -0 ruff check --no-cache --quiet --output-format concise || failed=1
	(cd client/python && mypy --strict --no-error-summary --cache-dir "$checkout_cache/mypy/client") || failed=1
	# The scripts are checked one at a time, because several have the same module name.
	# transcribe.py imports a module that exists only in a release's recording.
	# The known cases are test data, and import libraries that only their runs install.
	while IFS= read -r -d '' script; do
		MYPYPATH=client/python mypy --strict --no-error-summary --cache-dir "$checkout_cache/mypy/$script" "$script" || failed=1
	done < <(source_files '*.py' ':!client/python' ':!*_test.py' ':!*/transcribe.py' ':!cmd/internal/knowncases/testdata')
	return "$failed"
}

step lint-ci "shellcheck on CI's scripts, and actionlint on the GitHub workflows"
step_lint_ci() {
	local failed=0
	need_programs shellcheck:shellcheck
	need_actionlint
	source_files .ci ':!.ci/testdata' | xargs -0 -n 6 -P 2 shellcheck --external-sources --format gcc || failed=1
	actionlint -oneline || failed=1
	return "$failed"
}

step purity 'ring 0 has no clock, goroutine, I/O or map order'
step_purity() {
	need_detlint
	go vet -vettool="$tmp/detlint" ./...
}

step static 'imports, links, words, generated pages, registries and planted patches'
step_static() {
	need_go
	packages_with '^func Test(Static|Generated)[A-Z]' '*_test.go' |
		PESTLE_TEST_LARGE=1 with_less_gc xargs go test -exec "$usual_gc" -count 1 -vet off -run '^Test(Static|Generated)[A-Z]'
}
