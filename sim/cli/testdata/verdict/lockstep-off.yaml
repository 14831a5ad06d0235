lockstep: {enabled: no, config: {num.partitions: 6}}
# want: has no settings of a broker
# want: lockstep-off.yaml:1: Lockstep's chart is switched off
