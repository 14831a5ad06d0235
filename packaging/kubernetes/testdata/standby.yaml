controllers: {separate: true, count: 1}
tls: {secret: tls}
auth: {usersSecret: users}
standby:
  bootstrapServers: old.default.svc:9092
  clientSecret: source
