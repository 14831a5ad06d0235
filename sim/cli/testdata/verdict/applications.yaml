kind: ConfigMap
metadata: {name: kafka}
data: {KAFKA_PROCESS_ROLES: "broker,controller"}
---
kind: Deployment
metadata: {name: kafka}
spec:
  replicas: 1
  template:
    spec:
      containers:
        - image: apache/kafka:4.0.0
          envFrom: [{configMapRef: {name: kafka}}]
---
kind: Deployment
metadata: {name: ui}
spec:
  replicas: 2
  template:
    spec:
      containers:
        - image: kafbat/kafka-ui
          envFrom: [{configMapRef: {name: kafka}}]
---
kind: Deployment
metadata: {name: shop}
spec:
  replicas: 4
  template:
    spec:
      containers:
        - image: shop
          env: [{name: KAFKA_NUM_PARTITIONS, value: "6"}, {name: KAFKA_ACKS, value: "1"}]
---
kind: Job
spec: {template: {spec: {containers: [{env: [{name: KAFKA_NUM_PARTITIONS, value: "6"}]}]}}}
# want: 1 broker, which
# want: Read: Deployment kafka as 1 node, ConfigMap kafka as settings, Deployment shop as producer
# want: Deployment ui counts as an application
# want: Deployment shop counts as an application
