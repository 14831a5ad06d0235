apiVersion: v2
name: shop
description: An application whose objects have the names and labels that "helm create" gives them
version: 0.1.0
dependencies:
  - {name: lockstep, version: "*", condition: lockstep.enabled}
