controllers:
  separate: true
  storage: {className: small}
tls:
  certManager: {issuer: ca}
auth: {usersSecret: users}
external: {host: machines.example.com, type: NodePort}
monitoring: {serviceMonitor: true}
networkPolicy: {enabled: true}
