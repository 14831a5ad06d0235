# "make manifest" generates this file from the Helm chart, which also has TLS, SASL and outside
# access: see docs/kubernetes.md.
#
#   kubectl apply -f lockstep.yaml
#
# No public registry has the image. Load dist/lockstep-image.tar of "make image" into each machine,
# or push it to your registry and change the image below.
#
# The ordinal of a pod is its node id. Nodes 0 to 2 are brokers and controllers; further nodes are
# brokers only. Clients in the cluster connect to lockstep:9092. Before the first start, and never
# after it, change CLUSTER_ID; lockstepd random-uuid makes one.
#
# Each pod needs a machine of its own. The NetworkPolicy admits only the pods of this namespace.
#
# Keep replicas at 3 or more. After raising it, run "lockstep-admin rebalance --execute" in a pod.
# Before lowering it, run "lockstep-admin decommission ID... --execute" for the highest ordinals.
# Nothing checks that you did.
---
# Kubernetes always admits the probes, which come from the pod's machine.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "lockstep"
  labels: {app.kubernetes.io/name: "lockstep"}
spec:
  podSelector:
    matchExpressions: [{key: app.kubernetes.io/name, operator: In, values: ["lockstep"]}]
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchExpressions:
              - {key: app.kubernetes.io/name, operator: In, values: ["lockstep"]}
    - from:
        - podSelector: {}
      ports: [{port: 9092}]
    - from:
        - podSelector: {}
      ports: [{port: 9094}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "lockstep"
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: "lockstep"}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: lockstep-config
  labels: {app.kubernetes.io/name: "lockstep"}
data:
  server.properties: |
    listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
    default.replication.factor=3
    min.insync.replicas=2
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: lockstep-scripts
  labels: {app.kubernetes.io/name: "lockstep"}
data:
  lockstep-start: |
    #!/bin/bash
    # Adds the settings that differ between the pods of a StatefulSet, and runs the node.
    # With arguments, it runs that command of lockstepd instead.
    set -euo pipefail

    if [ "$KAFKA_PROCESS_ROLES" = controller ]; then
      export KAFKA_NODE_ID=$((KAFKA_NODE_ID + FIRST_CONTROLLER_ID))
    elif [ "$KAFKA_NODE_ID" -ge "$CONTROLLERS" ]; then
      export KAFKA_PROCESS_ROLES=broker KAFKA_LISTENERS=${KAFKA_LISTENERS%,CONTROLLER://*}
      export KAFKA_ADVERTISED_LISTENERS=${KAFKA_ADVERTISED_LISTENERS%,CONTROLLER://*}
    fi

    if [ -n "${EXTERNAL_HOST:-}" ]; then
      port=${EXTERNAL_PORT:-$((FIRST_NODE_PORT + KAFKA_NODE_ID))}
      export KAFKA_ADVERTISED_LISTENERS+=,EXTERNAL://${EXTERNAL_HOST//'{id}'/$KAFKA_NODE_ID}:$port
    fi

    if [ "${KAFKA_BROKER_RACK-unset}" = "" ]; then
      echo "racks.fromZones is set, but the pod has no label topology.kubernetes.io/zone." \
        "Kubernetes copies it from the machine if the feature PodTopologyLabelsAdmission is on." >&2
      exit 2
    fi

    if [ -d /etc/lockstep/users ]; then
      password=$(lockstep-password node)
      login="org.apache.kafka.common.security.plain.PlainLoginModule required username=\"node\""
      login+=" password=\"$password\" user_node=\"$password\";"
      export KAFKA_LISTENER_NAME_CONTROLLER_PLAIN_SASL_JAAS_CONFIG=$login
      if [ "$KAFKA_PROCESS_ROLES" != controller ]; then
        export KAFKA_LISTENER_NAME_INTERNAL_PLAIN_SASL_JAAS_CONFIG=$login
      fi
    fi

    [ $# = 0 ] || exec lockstepd "$@"

    # The node reloads a keystore that is one file, and the Secret has two.
    write_keystore() (
      umask 077
      cd /run/lockstep &&
        awk 1 /etc/lockstep/tls/tls.key /etc/lockstep/tls/tls.crt >keystore.part &&
        mv keystore.part keystore.pem
    )
    if [ -d /etc/lockstep/tls ]; then
      write_keystore
      while sleep 5; do write_keystore || true; done &
    fi

    exec /etc/kafka/docker/run
  lockstep-await-safe: |
    #!/bin/bash
    # lockstep-await-safe SECONDS waits until the node can stop without an outage. After that time it
    # fails, and Kubernetes shows the node's reasons in the event FailedPreStopHook.

    # The image's wget does not print the body of a 503.
    response() {
      exec 3<>/dev/tcp/127.0.0.1/9094 || return
      printf 'GET /healthz/restart-safe HTTP/1.0\r\n\r\n' >&3
      read -r -d '' -t 10 -u 3 text
      echo "$text"
    }
    until last=$(response 2>&1) && [[ $last == "HTTP/1."?" 200 "* ]]; do
      if [ $SECONDS -ge "$1" ]; then
        echo "the node is still not safe to stop after $1 s: ${last##*$'\n'}"
        exit 1
      fi
      sleep 1
    done
  lockstep-admin: |
    #!/bin/bash
    # Runs a command of lockstepd against this cluster, as a super user:
    #   lockstep-admin kafka-topics.sh --list
    set -euo pipefail

    properties=("security.protocol=$ADMIN_PROTOCOL")
    if [ -d /etc/lockstep/tls ]; then
      properties+=(ssl.truststore.type=PEM ssl.truststore.location=/etc/lockstep/tls/ca.crt)
    fi
    if [ -d /etc/lockstep/users ]; then
      password=$(lockstep-password node)
      login="org.apache.kafka.common.security.plain.PlainLoginModule required username=\"node\""
      properties+=(sasl.mechanism=PLAIN "sasl.jaas.config=$login password=\"$password\";")
    fi
    exec lockstepd "$@" --bootstrap-server "$ADMIN_SERVER" \
      --command-config <(printf '%s\n' "${properties[@]}")
---
# A name for each node. Nodes have to find each other before any of them is ready.
apiVersion: v1
kind: Service
metadata:
  name: lockstep-nodes
  labels:
    app.kubernetes.io/name: "lockstep"
    app.kubernetes.io/instance: "lockstep"
    app.kubernetes.io/component: lockstep-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: "lockstep"}
  ports:
    - {name: kafka, port: 9092}
    - {name: controller, port: 9093}
    - {name: http, port: 9094}
---
apiVersion: v1
kind: Service
metadata:
  name: "lockstep"
  labels: {app.kubernetes.io/name: "lockstep"}
spec:
  selector: {app.kubernetes.io/name: "lockstep"}
  ports:
    - {name: kafka, port: 9092}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "lockstep"
  labels: {app.kubernetes.io/name: "lockstep"}
spec:
  serviceName: lockstep-nodes
  replicas: 3
  # All at once: a node is ready when a majority of the controllers is up.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: "lockstep"}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: "lockstep"
      annotations:
        checksum/config: "71910d3a164e542e2556c74ef4f3069fe2b055d966d949090390e5b2f4de7cbd"
        prometheus.io/scrape: "true"
        prometheus.io/port: "9094"
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      # A node waits until it is safe to stop, and then hands over its leaders.
      terminationGracePeriodSeconds: 300
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - labelSelector:
              matchLabels:
                app.kubernetes.io/name: lockstep
            topologyKey: kubernetes.io/hostname
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: "lockstep"}
      containers:
        - name: lockstep
          image: "localhost/lockstep/kafka:1.6.0"
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          command: [/usr/local/bin/lockstep-start]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: ADMIN_SERVER
              value: lockstep.$(POD_NAMESPACE).svc:9092
            - {name: ADMIN_PROTOCOL, value: PLAINTEXT}
            - name: KAFKA_NODE_ID
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
            - {name: CLUSTER_ID, value: "5L6g3nShT-eMCtK--X86sw"}
            - {name: KAFKA_PROCESS_ROLES, value: "broker,controller"}
            - {name: KAFKA_LISTENERS, value: "PLAINTEXT://:9092,CONTROLLER://:9093"}
            - {name: KAFKA_CONTROLLER_LISTENER_NAMES, value: CONTROLLER}
            - name: KAFKA_ADVERTISED_LISTENERS
              value: "PLAINTEXT://$(POD_NAME).lockstep-nodes.$(POD_NAMESPACE).svc:9092,CONTROLLER://$(POD_NAME).lockstep-nodes.$(POD_NAMESPACE).svc:9093"
            - name: KAFKA_CONTROLLER_QUORUM_VOTERS
              value: "0@lockstep-0.lockstep-nodes.$(POD_NAMESPACE).svc:9093,1@lockstep-1.lockstep-nodes.$(POD_NAMESPACE).svc:9093,2@lockstep-2.lockstep-nodes.$(POD_NAMESPACE).svc:9093"
            - {name: KAFKA_HTTP_LISTENERS, value: "0.0.0.0:9094"}
            - {name: KAFKA_LOG_DIRS, value: /var/lib/kafka/data/logs}
            - {name: CONTROLLERS, value: "3"}
          ports:
            - {name: kafka, containerPort: 9092}
            - {name: controller, containerPort: 9093}
            - {name: http, containerPort: 9094}
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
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
            # A node that hangs never becomes safe to stop.
            terminationGracePeriodSeconds: 30
          lifecycle:
            preStop:
              exec:
                command:
                  - /usr/local/bin/lockstep-await-safe
                  - "200"
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 500m
              memory: 512Mi
          volumeMounts:
            - {name: data, mountPath: /var/lib/kafka/data}
            - {name: config, mountPath: /mnt/shared/config}
            - {name: scripts, mountPath: /usr/local/bin}
      volumes:
        - name: config
          configMap: {name: lockstep-config}
        - name: scripts
          configMap: {name: lockstep-scripts, defaultMode: 365} # r-xr-xr-x
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
