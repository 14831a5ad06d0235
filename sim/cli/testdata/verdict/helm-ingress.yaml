controller: {replicaCount: 2, ingressClass: nginx}
# want: has no settings of a broker
# want: nothing shows that the chart is Kafka's
