replicaCount: 2
kafka:
  brokers: {count: 4}
# want: 4 brokers and 3 controllers, 3 of them on the same machines; a topic with 3 replicas
