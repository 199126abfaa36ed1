tables: cdk.out
service: {exec: node app.mjs, health: /health, preset: quick}
env: {SHOP_TABLE: Items5C12978B}
drill:
  setup: node seed.mjs
  requests:
    - 'POST /orders {"id": "{id}", "note": "crème brûlée"}'
    - GET /products/1
  rto: 15s
  rpo: 5s
