tables: .
health: /health
drill:
  requests: ['POST /orders {"id": "{id}"}']
  rto: 10m
