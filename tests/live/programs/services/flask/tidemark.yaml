tables: .
replicate: eu-west-1
sandbox: true
service: {exec: flask run --port $PORT, health: /notes/health, preset: quick}
drill:
  jobs: 8
  requests: ["PUT /notes/{id} @events/note.json"]
  rto: 15s
  rpo: 5s
