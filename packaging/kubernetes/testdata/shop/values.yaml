lockstep:
  enabled: true
  fullnameOverride: shop-kafka
  image: {repository: registry.example.com/lockstep/kafka}
