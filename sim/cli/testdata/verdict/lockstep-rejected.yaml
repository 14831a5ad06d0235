brokers:
racks: {fromZones: "yes"}
config: {min.insync.replicas: null}
# want: 3 brokers, which are the controllers, too; a topic with 3 replicas and min.insync.replicas=2
# want: lockstep-rejected.yaml:1: Helm rejects null for brokers.count
# want: lockstep-rejected.yaml:2: Helm rejects racks.fromZones
# want: lockstep-rejected.yaml:3: Helm rejects null for a key of config
