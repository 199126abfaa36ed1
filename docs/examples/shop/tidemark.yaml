tables: tables.yaml
service: {exec: ./shop.py, health: /ping, preset: quick}
drill:
  requests: ['POST /orders/{id} "teapot"']
  rto: 10s
  rpo: 2s
