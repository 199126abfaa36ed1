# SPDX-License-Identifier: Apache-2.0
tables: tables.yaml
sandbox: true
allow_port: redis:6379
service: {exec: [/app/server], health: /health, preset: quick}
drill:
  jobs: 4
  requests: [POST /orders]
  rto: 15s
