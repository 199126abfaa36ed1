tables: .
health: /health
drill:
  requests: ['PUT /orders/{id}']
  rto: 3m
