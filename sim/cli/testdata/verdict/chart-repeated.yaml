global: {large: &large {count: 5}}
controllers: {separate: true}
controllers: {count: 3}
brokers:
  count: 4
  <<: *large
config: {min.insync.replicas: 1, default.replication.factor: 4}
racks: {fromZones: true}
---
config: {min.insync.replicas: 2}
racks: {fromZones: off}
extraEnv: [{name: KAFKA_DEFAULT_REPLICATION_FACTOR, value: "5"}]
# want: 5 brokers and 3 controllers, 3 of them on the same machines
# want: a topic with 5 replicas and min.insync.replicas=2
