brokers: {count: 6.0}
controllers: {separate: True, count: 0x5}
racks: {fromZones: yes}
config:
  unclean.leader.election.enable: On
  replica.lag.time.max.ms: 2e4
  broker.session.timeout.ms: 12_000
  log.flush.interval.messages: 010
# want: 6 brokers in 3 racks, 5 separate controllers
# want: unclean.leader.election.enable=true
# want: replica.lag.time.max.ms=20000
# want: log.flush.interval.messages=8
