tables: tables.yaml
service: {exec: ./server.py, health: /ping, preset: quick}
env: {TOKEN_KEY: the-same-in-each-region}
drill:
  journeys:
    order:
      - request: 'POST /login {"user": "{user}"}'
        save: {token: token}
      - request: 'POST /carts {"sku": "teapot"}'
        headers: {Authorization: 'Bearer {token}'}
        save: {cart: cart.id}
      - wait: 1s
      - request: 'POST /checkout {"cart": "{cart}"}'
        headers: {Authorization: 'Bearer {token}', Idempotency-Key: '{id}'}
        retry: 10s
        save: {order: id}
      - request: GET /orders/{order}
        headers: {Authorization: 'Bearer {token}'}
        expect: {status: paid}
  rto: 20s
