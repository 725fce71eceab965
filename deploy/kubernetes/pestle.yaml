# Three nodes of Pestle's broker. Before you apply this file, set the image and create the Secrets
# pestle-tls and pestle-access; docs/broker/operate.md has the commands.
#
# Clients connect to pestle.mq.svc:4150, if the namespace is mq. Consumers may instead use
# pestle.mq.svc:4151 as their nsqlookupd address, if their library sends the token with a lookup.
# Prometheus must scrape the pods, not the Service, with a token that has the grant "metrics".
#
# The pods meet the restricted pod security standard. Before production, review these points:
#
#  - Each client chooses whether to use TLS. Enable the commented flag to require it. The probes
#    keep working, but Prometheus, discovery and pestled cluster then need HTTPS. NSQ's client
#    libraries usually look up brokers without TLS, so give such consumers the address
#    pestle.mq.svc:4150 instead.
#  - Each broker's pod can read every node's key and ops.token, because the pods of a StatefulSet
#    share their Secrets. Updates of the Secret reach the brokers without a restart.
#  - The pods only prefer different machines. Make the anti-affinity required if you have three
#    machines or zones.
#  - There is no memory limit. See docs/broker/limits.md before you set one.
#
# .ci/check-kubernetes runs this file on Kubernetes 1.34, with a rolling update and a replaced
# volume. That cluster has one machine and no registry or cert-manager, so anti-affinity, drains,
# network volumes, image pulls and the Certificate below are not tested.
#
# A pod that starts with an empty volume under its old ID is quarantined. Give it an ID that was
# never used. For pestle-2, which was node 3:
#
# 1. Run pestled certs create certs --node 4 --host '*.pestle-nodes.mq.svc' --host pestle.mq.svc,
#    and add node-4.crt and node-4.key to the Secret.
# 2. In pestle-2.toml of the ConfigMap, add join = true, and change 3 to 4 in id, in cluster and in
#    the four file names.
# 3. Delete the claim data-pestle-2 and the pod, so that the pod starts with an empty volume.
# 4. Run kubectl -n mq exec pestle-0 -- /pestled cluster replace 3 --new 4 --address
#    pestle-2.pestle-nodes:4160.
#
# To grow the cluster, add a file with join = true and a certificate for each new pod, raise
# replicas, and then add the nodes. Remove a node from the cluster before you lower replicas.
#
# For certificates from cert-manager, use an issuer that fills in ca.crt, such as one of the type
# "ca". One certificate may name all nodes. In the ConfigMap, change every certificate to
# /tls/tls.crt and every key to /tls/tls.key.
#
#   apiVersion: cert-manager.io/v1
#   kind: Certificate
#   metadata: {name: pestle}
#   spec:
#     secretName: pestle-tls
#     issuerRef: {name: my-ca}
#     usages: [digital signature, key encipherment, server auth, client auth]
#     uris: ["pestle://mq/node/1", "pestle://mq/node/2", "pestle://mq/node/3"]
#     dnsNames: ["*.pestle-nodes.mq.svc", pestle.mq.svc]
apiVersion: v1
kind: ConfigMap
metadata:
  name: pestle
  labels: {app.kubernetes.io/name: pestle}
# Each pod has its own file. A node's ID is not derived from the pod's name, because a pod
# that has lost its volume needs a new ID.
data:
  pestle-0.toml: |
    id = 1
    cluster = "1=pestle-0.pestle-nodes:4160,2=pestle-1.pestle-nodes:4160,3=pestle-2.pestle-nodes:4160"
    peer_tls_cert = "/tls/node-1.crt"
    peer_tls_key = "/tls/node-1.key"
    tls_cert = "/tls/node-1.crt"
    tls_key = "/tls/node-1.key"
  pestle-1.toml: |
    id = 2
    cluster = "1=pestle-0.pestle-nodes:4160,2=pestle-1.pestle-nodes:4160,3=pestle-2.pestle-nodes:4160"
    peer_tls_cert = "/tls/node-2.crt"
    peer_tls_key = "/tls/node-2.key"
    tls_cert = "/tls/node-2.crt"
    tls_key = "/tls/node-2.key"
  pestle-2.toml: |
    id = 3
    cluster = "1=pestle-0.pestle-nodes:4160,2=pestle-1.pestle-nodes:4160,3=pestle-2.pestle-nodes:4160"
    peer_tls_cert = "/tls/node-3.crt"
    peer_tls_key = "/tls/node-3.key"
    tls_cert = "/tls/node-3.crt"
    tls_key = "/tls/node-3.key"
---
# Gives each pod a name, for the other nodes and for consumers that use discovery.
apiVersion: v1
kind: Service
metadata:
  name: pestle-nodes
  labels: {app.kubernetes.io/name: pestle}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # no node is ready until the nodes have found each other
  selector: {app.kubernetes.io/name: pestle}
  ports:
    - {name: tcp, port: 4150}
    - {name: http, port: 4151}
    - {name: https, port: 4152}
    - {name: peer, port: 4160}
---
# Leads clients to a node that is ready.
apiVersion: v1
kind: Service
metadata:
  name: pestle
  labels: {app.kubernetes.io/name: pestle}
spec:
  selector: {app.kubernetes.io/name: pestle}
  ports:
    - {name: tcp, port: 4150}
    - {name: http, port: 4151}
    - {name: https, port: 4152}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: pestle
  labels: {app.kubernetes.io/name: pestle}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: pestle}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: pestle
  labels: {app.kubernetes.io/name: pestle}
spec:
  serviceName: pestle-nodes
  replicas: 3 # changing this number does not change the cluster's members
  podManagementPolicy: Parallel # a new cluster starts only when all three nodes run
  selector:
    matchLabels: {app.kubernetes.io/name: pestle}
  template:
    metadata:
      labels: {app.kubernetes.io/name: pestle}
      annotations: # the scrape job needs a token with the grant metrics
        prometheus.io/scrape: "true"
        prometheus.io/port: "4151"
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false # they would set PESTLE_* variables, which the broker reads as settings
      terminationGracePeriodSeconds: 120 # the preStop hook's 90 s, and 30 s for the broker
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          # Only preferred, so that a trial on one machine works. Two pods on one machine fail together.
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: pestle}
      containers:
        - name: pestled
          image: pestle:0.11.0-dev
          command: [/pestled]
          args:
            - broker
            - --config=/config/$(POD_NAME).toml
            - --data-path=/data
            - --broadcast-address=$(POD_NAME).pestle-nodes.$(POD_NAMESPACE).svc
            - --tcp-address=0.0.0.0:4150
            - --http-address=0.0.0.0:4151
            - --access-file=/access/access.list
            - --peer-address=0.0.0.0:4160
            - --peer-tls-ca-file=/tls/ca.crt
            - --tls-root-ca-file=/tls/ca.crt
            - --log-format=json
            # Every client needs a token. To refuse the clients that would send it without TLS, add:
            # - --tls-required=true
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: PESTLE_TOKEN_FILE # for the commands of kubectl exec
              value: /access/ops.token
          ports:
            - {name: tcp, containerPort: 4150}
            - {name: http, containerPort: 4151}
            - {name: https, containerPort: 4152}
            - {name: peer, containerPort: 4160}
          # The probes and the hook need neither TLS nor a token.
          # A pod is ready once it has caught up, so updates and drains wait for that. On a full disk,
          # which only consumers can free, it stays ready unless a majority of the nodes has room.
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
            timeoutSeconds: 3
            failureThreshold: 3
          livenessProbe: # succeeds during a long recovery and without a majority
            httpGet: {path: /livez, port: http}
            initialDelaySeconds: 10
            periodSeconds: 10
            timeoutSeconds: 3
            failureThreshold: 6
          lifecycle:
            preStop: # delays SIGTERM while the other nodes would have no majority
              exec:
                command: [/pestled, cluster, can-stop, --wait=90s]
          resources:
            requests: {cpu: 500m, memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: config, mountPath: /config, readOnly: true}
            - {name: tls, mountPath: /tls, readOnly: true} # no subPath, which would never receive renewals
            - {name: access, mountPath: /access, readOnly: true}
      volumes:
        - name: config
          configMap: {name: pestle}
        - name: tls
          secret: {secretName: pestle-tls, defaultMode: 288} # 0440
        - name: access
          secret: {secretName: pestle-access, defaultMode: 288}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
