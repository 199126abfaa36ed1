regions: [us-east-1, eu-west-1]
witness: [us-west-2]
tables: tables.yaml
realistic: true
homes:
  teams: {map: {tenant: tenants.csv}, settle: 0s}
