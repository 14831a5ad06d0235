config: {num.partitions: 6}
# want: 3 brokers, which are the controllers, too; a topic with 3 replicas and min.insync.replicas=2
