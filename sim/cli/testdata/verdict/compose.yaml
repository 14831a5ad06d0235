services:
  controller: {image: k, environment: {KAFKA_PROCESS_ROLES: controller}}
  broker: {image: k, environment: {KAFKA_PROCESS_ROLES: broker}}
  app: {image: a, environment: {SPRING_KAFKA_PRODUCER_ACKS: 1}}
  shop: {image: a, environment: {KAFKA_BOOTSTRAP_SERVERS: broker, KAFKA_NUM_PARTITIONS: 6}}
# want: 1 broker, 1 separate controller
# want: compose.yaml:4: the acks of an application's service is ignored
