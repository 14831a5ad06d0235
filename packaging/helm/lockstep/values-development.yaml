# One small broker for development. Each record has a single replica, and a restart is an outage.
brokers:
  count: 1
  storage: {size: 1Gi}
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 512Mi}
controllers: {count: 1}
config:
  default.replication.factor: 1
  min.insync.replicas: 1
  offsets.topic.replication.factor: 1
  transaction.state.log.replication.factor: 1
  transaction.state.log.min.isr: 1
  share.coordinator.state.topic.replication.factor: 1
  share.coordinator.state.topic.min.isr: 1
disruptionBudget: false
