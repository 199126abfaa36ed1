regions: [us-east-1, eu-west-1]
homes:
  orders: {rules: [us-east-1]}
