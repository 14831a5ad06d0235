---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaNodePool
metadata: {name: quorum}
spec: {replicas: 1, roles: [controller]}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaNodePool
metadata: {name: data}
spec: {replicas: 5, roles: [broker], storage: {type: jbod, volumes: [{type: ephemeral}]}}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaNodePool
metadata: {name: foreign, labels: {strimzi.io/cluster: other}}
spec: {replicas: 2, roles: [broker]}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: Kafka
metadata: {name: shop}
spec: {kafka: {replicas: 3, rack: {topologyKey: zone}, config: {min.insync.replicas: 2}}}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaTopic
metadata: {name: orders}
spec: {replicas: 4, config: {retention.ms: 1}}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaTopic
metadata: {name: logs}
spec: {replicas: 1}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaConnect
metadata: {name: etl}
spec: {replicas: 2, config: {key.converter: x}}
# want: 5 brokers in 3 racks, 1 separate controller; a topic with 4 replicas and min.insync.replicas=2
# want: KafkaNodePool data as 5 nodes
# want: brokers=5 (strimzi.yaml:10)
# want: Assumed: racks=3
# want: Not modelled: retention.ms
# want: KafkaTopic logs is ignored
# want: ignored documents: KafkaNodePool foreign, KafkaConnect etl
# want: Kafka shop as settings
# want: strimzi.yaml:10: ephemeral storage is ignored
