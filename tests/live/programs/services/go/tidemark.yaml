tables: template.yaml
sandbox: true
service: {exec: ./visits, port: 8080, health: /visits/health, preset: quick}
drill:
  jobs: 8
  requests: ["POST /visits/{id}"]
  rto: 15s
  rpo: 5s
