# shellcheck shell=bash disable=SC2154 # .ci/check-kubernetes sets the variables
# Starts a real Kubernetes with one node in the current folder. The caller provides new network,
# mount, process and host name namespaces, from which no other network can be reached.

node=10.101.0.1 pod_range=10.101.1.0/24 service_range=10.101.2.0/24

isolate() {
	local dir key
	for dir in /run /var/lib /var/log; do mount -t tmpfs none $dir; done
	# The kubelet would change these settings for the whole machine, so it gets private copies.
	for key in vm/{overcommit_memory,panic_on_oom} kernel/{panic,panic_on_oops,keys/root_maxkeys,keys/root_maxbytes}; do
		cat "/proc/sys/$key" >"${key##*/}"
		mount --bind "${key##*/}" "/proc/sys/$key"
	done
	printf 'nameserver %s\nsearch cluster.local\noptions ndots:5\n' $node >resolv.conf
	mount --bind resolv.conf /etc/resolv.conf
	hostname node
	ip link set lo up
	ip link add own up type bridge
	ip address add $node/24 dev own
	ip route add default dev own
}

# make_sandbox_image writes the image that holds a pod's namespaces.
make_sandbox_image() {
	tar -C /bin -cf layer.tar busybox
	cat >image.json <<-END
		{"architecture": "$(dpkg --print-architecture)", "os": "linux", "config": {"Entrypoint": ["/busybox", "sleep", "86400"]},
		 "rootfs": {"type": "layers", "diff_ids": ["sha256:$(sha256sum <layer.tar | cut -c-64)"]}}
	END
	echo '[{"Config": "image.json", "RepoTags": ["sandbox:1"], "Layers": ["layer.tar"]}]' >manifest.json
	tar -cf sandbox.tar manifest.json image.json layer.tar
}

configure() {
	mkdir cni
	cat >cni/pods.conflist <<-END
		{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "isDefaultGateway": true, "ipam": {"type": "host-local", "subnet": "$pod_range"}}]}
	END
	cat >containerd.toml <<-END
		version = 2
		disabled_plugins = ["io.containerd.internal.v1.opt"]
		[plugins."io.containerd.grpc.v1.cri"]
		sandbox_image = "sandbox:1"
		restrict_oom_score_adj = true
		cni = {bin_dir = "/usr/lib/cni", conf_dir = "$PWD/cni"}
	END
	cat >kubelet.yaml <<-END
		apiVersion: kubelet.config.k8s.io/v1beta1
		kind: KubeletConfiguration
		cgroupsPerQOS: false
		enforceNodeAllocatable: []
		failSwapOn: false
		localStorageCapacityIsolation: false
		volumePluginDir: $PWD/plugins
		resolvConf: ""
		clusterDNS: [$node]
		clusterDomain: cluster.local
		authorization: {mode: AlwaysAllow}
		authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
	END
	cat >"$KUBECONFIG" <<-END
		apiVersion: v1
		kind: Config
		current-context: test
		contexts: [{name: test, context: {cluster: test, user: admin, namespace: mq}}]
		users: [{name: admin, user: {token: admin}}]
		clusters: [{name: test, cluster: {server: "https://127.0.0.1:6443", insecure-skip-tls-verify: true}}]
	END
	printf '. {\n kubernetes cluster.local {\n kubeconfig %s test\n }\n}\n' "$KUBECONFIG" >Corefile
	echo admin,admin,1,system:masters >tokens
	openssl genrsa -out accounts.key 2048 2>/dev/null
}

serve() { "$@" >"$1.log" 2>&1 & }

start_kubernetes() {
	export KUBECONFIG=$PWD/kubeconfig HOME=$PWD
	isolate
	configure
	make_sandbox_image
	serve containerd --config containerd.toml
	serve etcd --unsafe-no-fsync
	serve kube-apiserver --etcd-servers=http://127.0.0.1:2379 --cert-dir=api-certs --token-auth-file=tokens --advertise-address=$node \
		--service-account-issuer=https://node --service-account-{key,signing-key}-file=accounts.key \
		--service-cluster-ip-range=$service_range --kubelet-preferred-address-types=InternalIP
	eventually 'containerd takes an image' ctr -n k8s.io images import sandbox.tar
	eventually 'the API server is ready' kubectl get --raw /readyz
	serve kube-controller-manager --kubeconfig="$KUBECONFIG" --secure-port=0 --leader-elect=false --flex-volume-plugin-dir="$PWD/plugins"
	serve kube-scheduler --kubeconfig="$KUBECONFIG" --secure-port=0 --leader-elect=false
	serve kubelet --kubeconfig="$KUBECONFIG" --config=kubelet.yaml --node-ip=$node
	serve kube-proxy --kubeconfig="$KUBECONFIG" --cluster-cidr=$pod_range --conntrack-max-per-core=0
	serve coredns -conf Corefile
	eventually 'the node is ready' kubectl wait --for=condition=Ready node/node
}

# add_volume NAME MODE offers the folder volumes/NAME to the claims with that access mode.
add_volume() {
	mkdir -p "volumes/$1/lost+found"
	kubectl create -f - <<-END
		apiVersion: v1
		kind: PersistentVolume
		metadata: {name: $1}
		spec: {capacity: {storage: 20Gi}, accessModes: [$2], local: {path: $PWD/volumes/$1},
		  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}}}
	END
}
