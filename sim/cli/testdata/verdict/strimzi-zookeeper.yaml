---
apiVersion: kafka.strimzi.io/v1beta2
kind: Kafka
metadata: {name: shop}
spec: {kafka: {replicas: 1, storage: {type: ephemeral}}, zookeeper: {replicas: 5}}
# want: 1 broker, 5 separate controllers
# want: strimzi-zookeeper.yaml:5: ephemeral storage is ignored
