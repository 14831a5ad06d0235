replicaCount: 2
image: {repository: registry.example.com/shop}
lockstep: {enabled: yes, fullnameOverride: shop-kafka}
# want: 3 brokers, which are the controllers, too; a topic with 3 replicas and min.insync.replicas=2
