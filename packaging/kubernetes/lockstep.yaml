# The ordinal of a pod is its node id. Nodes 0 to 2 are brokers and controllers; further nodes are
# brokers only.
#
#   kubectl apply -f lockstep.yaml
#
# Clients in the cluster connect to lockstep:9092. Before the first start, and never after it, change
# CLUSTER_ID; lockstepd random-uuid makes one.
apiVersion: v1
kind: Service
metadata:
  name: lockstep
  labels: {app.kubernetes.io/name: lockstep}
spec:
  selector: {app.kubernetes.io/name: lockstep}
  ports:
    - {name: kafka, port: 9092}
---
# A name for each node. Nodes have to find each other before any of them is ready.
apiVersion: v1
kind: Service
metadata:
  name: lockstep-nodes
  labels: {app.kubernetes.io/name: lockstep}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: lockstep}
  ports:
    - {name: kafka, port: 9092}
    - {name: controller, port: 9093}
    - {name: http, port: 9094}
---
# With min.insync.replicas=2 of three replicas, one node may be away.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: lockstep
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: lockstep}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: lockstep
  labels: {app.kubernetes.io/name: lockstep}
spec:
  serviceName: lockstep-nodes
  # At least 3. After raising it, run lockstepd rebalance. Before lowering it, run lockstepd
  # decommission for the highest ordinals.
  replicas: 3
  # All at once: a node is ready when a majority of the controllers is up.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: lockstep}
  template:
    metadata:
      labels: {app.kubernetes.io/name: lockstep}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9094"
    spec:
      # Before a node stops it waits until no partition would miss it, and then hands over its leaders.
      terminationGracePeriodSeconds: 300
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: lockstep}
      containers:
        - name: lockstep
          image: lockstep/kafka:latest
          imagePullPolicy: IfNotPresent
          command:
            - sh
            - -c
            - |
              if [ "$KAFKA_NODE_ID" -ge 3 ]; then
                export KAFKA_PROCESS_ROLES=broker KAFKA_LISTENERS="${KAFKA_LISTENERS%,CONTROLLER://*}"
              fi
              exec /etc/kafka/docker/run
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: KAFKA_NODE_ID
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
            - {name: CLUSTER_ID, value: 5L6g3nShT-eMCtK--X86sw}
            - {name: KAFKA_PROCESS_ROLES, value: "broker,controller"}
            - {name: KAFKA_LISTENERS, value: "PLAINTEXT://:9092,CONTROLLER://:9093"}
            - {name: KAFKA_CONTROLLER_LISTENER_NAMES, value: CONTROLLER}
            - {name: KAFKA_ADVERTISED_LISTENERS, value: "PLAINTEXT://$(POD_NAME).lockstep-nodes.$(POD_NAMESPACE).svc:9092"}
            - name: KAFKA_CONTROLLER_QUORUM_VOTERS
              value: >-
                0@lockstep-0.lockstep-nodes.$(POD_NAMESPACE).svc:9093,1@lockstep-1.lockstep-nodes.$(POD_NAMESPACE).svc:9093,2@lockstep-2.lockstep-nodes.$(POD_NAMESPACE).svc:9093
            - {name: KAFKA_HTTP_LISTENERS, value: "0.0.0.0:9094"}
            - {name: KAFKA_LOG_DIRS, value: /var/lib/kafka/data/logs}
            - {name: KAFKA_DEFAULT_REPLICATION_FACTOR, value: "3"}
            - {name: KAFKA_MIN_INSYNC_REPLICAS, value: "2"}
          ports:
            - {name: kafka, containerPort: 9092}
            - {name: controller, containerPort: 9093}
            - {name: http, containerPort: 9094}
          startupProbe:
            # Logs that were not closed are read again, which may take an hour.
            httpGet: {path: /startupz, port: http}
            periodSeconds: 5
            failureThreshold: 720
          livenessProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - timeout 200 sh -c 'until wget -q -O /dev/null http://127.0.0.1:9094/healthz/restart-safe; do sleep 1; done' || true
          resources:
            requests: {cpu: 500m, memory: 512Mi}
            limits: {memory: 2Gi}
          volumeMounts:
            - {name: data, mountPath: /var/lib/kafka/data}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
