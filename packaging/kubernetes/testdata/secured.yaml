brokers:
  storage: {className: fast}
config:
  remote.log.manager.task.interval.ms: 1000
  log.retention.check.interval.ms: 1000
racks: {fromZones: true}
tls: {secret: tls}
auth: {usersSecret: users}
external:
  host: "kafka-{id}.example.com"
  port: 19092
  annotations: {external-dns.alpha.kubernetes.io/hostname: "kafka-{id}.example.com"}
tieredStorage:
  bucket: tiered
  region: us-east-1
  endpoint: http://10.8.0.1:8333
  pathStyle: true
  prefix: kafka/
  credentialsSecret: s3
monitoring: {serviceMonitor: true, rules: true, dashboard: true}
networkPolicy: {enabled: true}
