# SPDX-License-Identifier: Apache-2.0
# One resource of each common kind, in each Region. The secret is made once, and has a replica.
Resources:
  Orders:
    Type: AWS::DynamoDB::GlobalTable
    Properties:
      TableName: orders
      BillingMode: PAY_PER_REQUEST
      AttributeDefinitions: [{AttributeName: id, AttributeType: S}]
      KeySchema: [{AttributeName: id, KeyType: HASH}]
      StreamSpecification: {StreamViewType: NEW_AND_OLD_IMAGES}
      Replicas: [{Region: us-east-1}, {Region: eu-west-1}]
  Password:
    Type: AWS::SecretsManager::Secret
    Properties:
      Name: prod/db
      SecretString: '{"db": {"password": "correct-horse-battery"}}'
      ReplicaRegions: [{Region: eu-west-1}]
  Limit:
    Type: AWS::SSM::Parameter
    Properties: {Name: /orders/limit, Type: String, Value: 100}
  PoolId:
    Type: AWS::SSM::Parameter
    Properties: {Name: /orders/pool, Type: String, Value: !Ref Users}
  Receipts:
    Type: AWS::S3::Bucket
    Properties: {BucketName: !Sub 'receipts-${AWS::Region}'}
  Charges:
    Type: AWS::SQS::Queue
    Properties: {QueueName: charges}
  Placed:
    Type: AWS::SNS::Topic
    Properties: {TopicName: placed}
  Events:
    Type: AWS::Events::EventBus
    Properties: {Name: shop}
  Cards:
    Type: AWS::KMS::Key
    Properties: {Description: For the numbers of cards}
  CardsAlias:
    Type: AWS::KMS::Alias
    Properties: {AliasName: alias/cards, TargetKeyId: !Ref Cards}
  Users:
    Type: AWS::Cognito::UserPool
    Properties: {UserPoolName: users}
