brokers: {count: 1}
controllers: {count: 1}
tls: {secret: tls}
auth: {usersSecret: users}
