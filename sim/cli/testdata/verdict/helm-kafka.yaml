controller: {replicaCount: 5, persistence: {enabled: false}}
# want: 5 brokers
# want: helm-kafka.yaml:1: ephemeral storage is ignored
