# One small broker for development. Each record has a single replica, and a restart is an outage.
brokers:
  count: 1
  storage: {size: 1Gi}
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 512Mi}
controllers: {count: 1}
disruptionBudget: false
