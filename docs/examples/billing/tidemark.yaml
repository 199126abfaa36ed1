tables: template.yaml
parameters: {'AWS::Region': 'us-east-1,eu-west-1'}
service: {exec: python3 billing.py, health: /health, preset: quick}
drill:
  requests: ['PUT /invoices/{id}']
  rto: 15s
