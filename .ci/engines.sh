# shellcheck shell=bash disable=SC2154,SC2034 # the files that .ci/run reads share their variables
# Further container engines. Each runs beside the machine's own, with its own socket, data, network
# namespace and mounts. A need_ function points the step's docker command at its engine.

# need_modern_engine starts the Docker Engine of Debian testing, with the containerd image store,
# BuildKit and cgroup v2. On a machine that also has cgroup v1, it cannot limit CPU time or memory.
need_modern_engine() {
	local programs=$cache/engine-forky dir=$tmp/engines/modern version cgroup
	need_root
	need_docker_engine # for the control groups
	need_programs ip:iproute2 iptables:iptables
	fetch_modern_engine "$programs"
	need_conda_packages "$cache/runc-$runc_version" "runc=$runc_version" # Debian's needs a newer C library
	mkdir -p "$dir/config"
	ln -sfn "$programs/files/usr/libexec/docker/cli-plugins" "$dir/config/cli-plugins"
	export PATH=$programs/files/usr/sbin:$programs/files/usr/bin:$cache/runc-$runc_version/bin:$PATH DOCKER_CONFIG=$dir/config
	echo '{"features": {"containerd-snapshotter": true}}' >"$dir/daemon.json"
	start_further_engine "$dir" unified dockerd --config-file "$dir/daemon.json" --data-root "$dir/data" --host "unix://$dir/socket" --cgroup-parent /pestle-ci
	read -r version cgroup < <(docker info --format '{{.ServerVersion}} {{.CgroupVersion}}')
	((${version%%.*} >= 28 && cgroup == 2)) || missing_tool "the engine is $version with cgroup v$cgroup, but this step needs 28 or later with v2"
}

# fetch_modern_engine FOLDER unpacks the engine's packages, and installs nothing.
fetch_modern_engine() (
	if [[ -e $1/complete ]]; then return 0; fi
	rm -rf "$1"
	mkdir -p "$1"/{lists/partial,none}
	cd "$1" || return
	# shellcheck disable=SC2016 # apt expands the format
	mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' | grep -v security | sed -n 1p)
	echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror forky main" >sources.list
	apt=(apt-get -qq -o "Dir::Etc::sourcelist=$PWD/sources.list" -o "Dir::Etc::sourceparts=$PWD/none" -o "Dir::State::lists=$PWD/lists"
		-o Dir::State::status=/dev/null -o "Dir::Cache=$PWD" -o Acquire::Languages=none -o APT::Sandbox::User=root)
	{ "${apt[@]}" update && "${apt[@]}" download docker.io docker-cli containerd docker-buildx docker-compose; } ||
		missing_tool 'could not download the Docker Engine of Debian testing'
	for package in *.deb; do dpkg-deb -x "$package" files; done
	rm -rf ./*.deb lists
	touch complete
)

# need_podman starts Debian's Podman as root.
need_podman() {
	local dir=$tmp/engines/podman
	need_root
	need_docker_engine # for the docker command and the control groups
	need_docker_compose
	need_programs podman:podman /usr/lib/podman/netavark:netavark /usr/lib/podman/aardvark-dns:aardvark-dns catatonit:catatonit fuse-overlayfs:fuse-overlayfs ip:iproute2
	mkdir -p "$dir"
	cat >"$dir/containers.conf" <<-END
		[containers]
		default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
		[engine]
		cgroup_manager = "cgroupfs"
		events_logger = "file"
		[network]
		network_backend = "netavark"
		network_config_dir = "$dir/networks"
	END
	start_further_engine "$dir" '' env "CONTAINERS_CONF=$dir/containers.conf" podman --root "$dir/data" --storage-driver overlay \
		--storage-opt "overlay.mount_program=$(command -v fuse-overlayfs)" system service --time 0 "unix://$dir/socket"
}

# start_further_engine FOLDER HIERARCHY COMMAND... starts an engine that listens on FOLDER/socket. If
# HIERARCHY is "unified", it sees only cgroup v2.
start_further_engine() {
	local dir=$1
	export DOCKER_HOST=unix://$dir/socket
	if docker info >/dev/null 2>&1; then return 0; fi
	setsid unshare --net --mount --propagation slave bash -ec "$(declare -f serve_further_engine); serve_further_engine \"\$@\"" - "${@:2}" </dev/null >"$dir.log" 2>&1 &
	echo $! >"$dir.pid"
	await_engine "$dir.log"
}

# serve_further_engine HIERARCHY COMMAND... runs in the engine's new namespaces.
serve_further_engine() {
	mount -t tmpfs tmpfs /run
	mkdir /run/cgroup
	if [[ $1 == unified ]]; then mount -t cgroup2 cgroup2 /run/cgroup; else mount --rbind /sys/fs/cgroup /run/cgroup; fi
	mount -t sysfs sysfs /sys # with the devices of this network namespace
	mount --rbind /run/cgroup /sys/fs/cgroup
	ip link set lo up
	exec "${@:2}"
}
