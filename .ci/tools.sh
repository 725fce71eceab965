# shellcheck shell=bash disable=SC2154,SC2034 # the files that .ci/run reads share their variables
# What the steps of .ci/run need. Each need_ function does nothing when its tool is
# already there, and ends the step with one line when the tool cannot be installed.

actionlint_version=1.7.12
compose_version=5.5.1
golangci_version=2.16.0
kafka_version=4.4.0
kubernetes_version=1.34.3
nsq_version=1.3.0
runc_version=1.4.1
cache=${XDG_CACHE_HOME:-${HOME:-/root}/.cache}/pestle-ci
# Checkouts share tools, but not the linters' results. golangci-lint saves each finding with its
# absolute path, and would look for the nolint comment in the other checkout's file.
checkout_cache=$cache/checkouts/$(pwd -P | cksum | tr ' ' -)

missing_tool() {
	echo ".ci/run: $*" >&2
	exit 2
}

# need_programs PROGRAM:PACKAGE... installs the Debian package of each missing program.
need_programs() {
	local pair packages=()
	for pair in "$@"; do
		command -v "${pair%%:*}" >/dev/null || packages+=("${pair#*:}")
	done
	((${#packages[@]} == 0)) || install_packages "${packages[@]}"
}

# in_turn PROGRAM... keeps two steps from installing or building at once.
in_turn() { mkdir -p "$cache" && flock --close "$cache" "$@"; }

install_packages() {
	if ((EUID != 0)) || ! command -v apt-get >/dev/null; then
		missing_tool "this step needs the Debian packages $*; install them, or run .ci/run as root on Debian"
	fi
	{ in_turn apt-get update -qq && DEBIAN_FRONTEND=noninteractive in_turn apt-get -o DPkg::Lock::Timeout=300 install -y -qq --no-install-recommends "$@"; } ||
		missing_tool "could not install the Debian packages $*"
}

need_root() {
	((EUID == 0)) || missing_tool "the step $current requires root"
}

need_go() {
	command -v go >/dev/null || missing_tool 'Go is not installed; go.mod names the version that is needed'
	[[ -e /etc/ssl/certs/ca-certificates.crt ]] || install_packages ca-certificates
}

# with_less_gc COMMAND... lets Go's compiler or linter use more memory and less CPU time.
# Some tests measure memory, so go test must start them with -exec "$usual_gc".
usual_gc='env -u GOGC -u GOMEMLIMIT'
with_less_gc() { GOGC=400 GOMEMLIMIT=5GiB "$@"; }

need_pestle() {
	need_go
	[[ -x $pestle ]] || with_less_gc in_turn go build -o "$pestle" ./cmd/pestle
}

need_detlint() {
	need_go
	[[ -x $tmp/detlint ]] || go build -o "$tmp/detlint" ./cmd/detlint
}

# Some Go tests are skipped without these programs. The race detector links with gcc.
need_test_tools() {
	need_go
	need_programs gcc:build-essential ip:iproute2 nft:nftables python3:python3 pgrep:procps
}

# need_go_program PACKAGE VERSION compiles a Go program, and puts it on PATH. A linter must be built with
# a Go that is at least as new as that of go.mod.
need_go_program() {
	local name=${1##*/}
	local dir=$cache/$name-$2
	need_go
	PATH=$dir/bin:$PATH
	if [[ -x $dir/bin/$name ]]; then return 0; fi
	echo "installing $name $2"
	GOBIN=$dir/bin with_less_gc go install "$1@v$2" || missing_tool "could not install $name $2"
}

need_golangci_lint() {
	need_go_program github.com/golangci/golangci-lint/v2/cmd/golangci-lint "$golangci_version"
	export GOLANGCI_LINT_CACHE=$checkout_cache/golangci-lint
}

need_actionlint() {
	need_go_program github.com/rhysd/actionlint/cmd/actionlint "$actionlint_version"
}

# need_python puts the Python of .python-version on PATH, unless python3 is that one or newer.
need_python() {
	local version
	version=$(<.python-version)
	if ! python3 -c "import sys; sys.exit(sys.version_info < (${version/./, }))" 2>/dev/null; then
		need_conda_packages "$cache/python-$version" "python=$version"
		PATH=$cache/python-$version/bin:$PATH
	fi
	python3 -c 'import ensurepip' 2>/dev/null || install_packages python3-venv
}

# need_python_programs PROGRAM==VERSION... installs PyPI packages that are named after their
# programs, and puts those programs on PATH.
need_python_programs() {
	local package dir
	for package in "$@"; do
		dir=$cache/${package/==/-}
		PATH=$dir/bin:$PATH
		if [[ -x $dir/bin/${package%==*} ]]; then continue; fi
		need_python
		python3 -m venv "$dir/python"
		"$dir/python/bin/pip" install --quiet "$package" || missing_tool "could not install the Python package $package"
		mkdir -p "$dir/bin"
		ln -sf "../python/bin/${package%==*}" "$dir/bin/"
	done
}

# The tests check the pipelines in the docs against the schemas of GitHub, GitLab and Kubernetes.
need_schema_checkers() {
	need_python_programs check-jsonschema==0.40.0 kubernetes-validate==1.37.0
}

need_python_checkers() {
	need_python_programs ruff==0.17.9 mypy==2.5.0
}

# need_conda_packages FOLDER PACKAGE... installs packages from conda-forge into a folder.
need_conda_packages() {
	if [[ -e $1/complete ]]; then return 0; fi
	command -v micromamba >/dev/null || missing_tool "micromamba is not installed; it installs ${*:2} from conda-forge"
	rm -rf "$1"
	micromamba create -q -y -p "$1" -c conda-forge "${@:2}" || missing_tool "could not install ${*:2} from conda-forge"
	touch "$1/complete"
}

# need_kubernetes puts the programs of a whole cluster on PATH.
need_kubernetes() {
	local dir=$cache/cluster-$kubernetes_version
	need_docker_engine # for containerd and the control groups
	need_programs /usr/lib/cni/bridge:containernetworking-plugins busybox:busybox-static conntrack:conntrack curl:curl ip:iproute2 jq:jq openssl:openssl
	need_conda_packages "$dir" kubernetes-{server,client,node}="$kubernetes_version" etcd coredns
	PATH=$dir/bin:$PATH
}

# need_docker_compose makes "docker compose" work, without changing the user's Docker configuration.
need_docker_compose() {
	local dir=$cache/docker-compose-$compose_version
	if docker compose version >/dev/null 2>&1; then return 0; fi
	need_conda_packages "$dir" "docker-compose=$compose_version"
	export DOCKER_CONFIG=$tmp/docker-config
	mkdir -p "$DOCKER_CONFIG/cli-plugins"
	ln -sf "$dir/bin/docker-compose" "$DOCKER_CONFIG/cli-plugins/"
}

# need_nsq builds NSQ's own programs, and exports their folder as NSQ_BIN.
need_nsq() {
	local source
	export NSQ_BIN=$cache/nsq-$nsq_version
	if [[ -x $NSQ_BIN/nsqd ]]; then return 0; fi
	need_go
	need_programs jq:jq
	# NSQ's go.mod has a replace directive, so it must be built as the main module.
	source=$(go mod download -C "$tmp" -json "github.com/nsqio/nsq@v$nsq_version" | jq -r .Dir) ||
		missing_tool "could not download NSQ $nsq_version"
	go build -C "$source" -buildvcs=false -o "$tmp/nsq/" ./apps/{nsqd,nsqlookupd,nsqadmin,nsq_tail,nsq_to_nsq} ||
		missing_tool "could not build NSQ $nsq_version"
	mkdir -p "$cache"
	mv "$tmp/nsq" "$NSQ_BIN"
}

# need_docker_engine starts an engine when none answers. Its first call notes the objects of
# earlier runs, which the step leftovers ignores.
need_docker_engine() {
	docker info >/dev/null 2>&1 || start_docker_engine
	[[ -e $tmp/docker-before ]] || docker_objects >"$tmp/docker-before"
}

# docker_objects prints the containers, networks, volumes and images of Pestle's runs, sorted.
docker_objects() {
	local options=(--quiet --filter label=pestle.run)
	{
		docker ps --all "${options[@]}" && docker network ls "${options[@]}" &&
			docker volume ls "${options[@]}" && docker images "${options[@]}"
	} | sort
}

# start_docker_engine starts an engine from Debian's packages. Its files are in the temporary folder.
start_docker_engine() {
	local root=/sys/fs/cgroup name
	need_root
	need_programs dockerd:docker.io fuse-overlayfs:fuse-overlayfs fusermount3:fuse3 iptables:iptables nft:nftables
	if docker info >/dev/null 2>&1; then return 0; fi # the package has started it
	# Containers need control groups, which are not mounted on a machine without an init system.
	mountpoint -q $root || mount -t tmpfs -o mode=0755 cgroup $root
	if [[ ! -e $root/cgroup.controllers ]]; then
		while read -r name; do
			mkdir -p "$root/$name"
			mountpoint -q "$root/$name" || mount -t cgroup -o "$name" cgroup "$root/$name" || rmdir "$root/$name"
		done < <(awk '!/^#/ && $4 == 1 {print $1}' /proc/cgroups)
	fi
	# This storage driver works on every file system, also inside a container, and packets
	# of this size pass through every tunnel.
	cat >"$tmp/docker.json" <<-END
		{"storage-driver": "fuse-overlayfs", "mtu": 1400, "data-root": "$tmp/docker"}
	END
	# In its own session, so that Ctrl-C reaches only .ci/run, which then stops the engine.
	setsid dockerd --config-file "$tmp/docker.json" </dev/null >"$tmp/docker.log" 2>&1 &
	echo $! >"$tmp/engine.pid"
	await_engine "$tmp/docker.log"
}

# await_engine LOG waits up to a minute for an engine that has just been started.
await_engine() {
	for _ in {1..60}; do
		if docker info >/dev/null 2>&1; then return 0; fi
		sleep 1
	done
	tail -n 20 "$1" >&2
	missing_tool 'the engine did not start; the end of its log is above'
}

# stop_engine FILE stops the engine whose process id .ci/run wrote to a file, if there is such a
# file, and waits up to 30 s for its exit.
stop_engine() {
	local pid
	[[ -e $1 ]] || return 0
	pid=$(<"$1")
	rm "$1"
	kill "$pid" 2>/dev/null || true
	for _ in {1..150}; do
		[[ -e /proc/$pid/exe ]] || return 0
		sleep 0.2
	done
}

# stray_processes prints the ids of the processes that run the binary built by this run.
stray_processes() {
	local exe
	for exe in /proc/[0-9]*/exe; do
		if [[ $(readlink "$exe" 2>/dev/null) == "$pestle" ]]; then
			basename "$(dirname "$exe")"
		fi
	done
}
