apiVersion: v2
name: lockstep
description: A Kafka-compatible cluster
version: 1.6.0
appVersion: 1.6.0
# From this version on a pod has its ordinal as a label.
kubeVersion: ">=1.28.0-0"
annotations:
  licenses: Apache-2.0
