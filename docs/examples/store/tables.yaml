# SPDX-License-Identifier: Apache-2.0
Resources:
  Store:
    Type: AWS::DynamoDB::GlobalTable
    Properties:
      TableName: store
      BillingMode: PAY_PER_REQUEST
      AttributeDefinitions: [{AttributeName: id, AttributeType: S}]
      KeySchema: [{AttributeName: id, KeyType: HASH}]
      StreamSpecification: {StreamViewType: NEW_AND_OLD_IMAGES}
      Replicas: [{Region: us-east-1}, {Region: eu-west-1}]
