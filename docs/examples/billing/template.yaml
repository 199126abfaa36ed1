# The resources of a billing service. The secret is in the primary Region only, which is this example's mistake.
Conditions:
  IsPrimary: !Equals [!Ref AWS::Region, us-east-1]

Resources:
  Invoices:
    Type: AWS::DynamoDB::GlobalTable
    Condition: IsPrimary
    Properties:
      TableName: invoices
      BillingMode: PAY_PER_REQUEST
      AttributeDefinitions: [{AttributeName: id, AttributeType: S}]
      KeySchema: [{AttributeName: id, KeyType: HASH}]
      StreamSpecification: {StreamViewType: NEW_AND_OLD_IMAGES}
      Replicas: [{Region: us-east-1}, {Region: eu-west-1}]

  SigningKey:
    Type: AWS::SecretsManager::Secret
    Condition: IsPrimary
    Properties:
      Name: billing/signing-key
      GenerateSecretString: {}

  Outbox:
    Type: AWS::SQS::Queue
    Properties:
      QueueName: outbox
