brokers: {count: 1}
controllers: {count: 1}
config:
  default.replication.factor: 1
  min.insync.replicas: 1
  offsets.topic.replication.factor: 1
  transaction.state.log.replication.factor: 1
  transaction.state.log.min.isr: 1
  share.coordinator.state.topic.replication.factor: 1
  share.coordinator.state.topic.min.isr: 1
tls: {secret: tls}
auth: {usersSecret: users}
networkPolicy:
  enabled: true
  clients: [{podSelector: {}}, {ipBlock: {cidr: 10.9.0.0/24}}] # the test's own client is no pod
