controllers: {separate: true, count: 1}
tls: {secret: tls}
auth: {usersSecret: users}
standby:
  bootstrapServers: old.default.svc:9092
  clientSecret: source
networkPolicy:
  enabled: true
  clients: [{ipBlock: {cidr: 10.9.0.0/24}}] # the test's own client, which is no pod
  standbys: [{podSelector: {matchLabels: {app.kubernetes.io/name: back}}}]
