image: {repository: bitnami/kafka}
config: {num.partitions: 6}
# want: a topic with 1 replica
# want: cannot tell the chart of these values
