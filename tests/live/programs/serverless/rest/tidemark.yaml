tables: .
health: /health
drill:
  requests: ['POST /orders {"id": "{id}"}']
  rto: 3m
