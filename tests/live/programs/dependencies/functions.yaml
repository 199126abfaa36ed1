# SPDX-License-Identifier: Apache-2.0
# A function whose variables come from resources that have no name, and from a parameter that `setup` makes.
Transform: AWS::Serverless-2016-10-31
Parameters:
  Limit: {Type: 'AWS::SSM::Parameter::Value<String>', Default: /orders/limit}
Resources:
  Jobs: {Type: AWS::SQS::Queue}
  Done: {Type: AWS::SNS::Topic}
  Copies:
    Type: AWS::SNS::Subscription
    Properties: {TopicArn: !Ref Done, Protocol: sqs, Endpoint: !GetAtt Jobs.Arn, RawMessageDelivery: true}
  Files: {Type: AWS::S3::Bucket}
  Token:
    Type: AWS::SecretsManager::Secret
    Properties:
      GenerateSecretString: {SecretStringTemplate: '{"user": "admin"}', GenerateStringKey: password}
  Plain:
    Type: AWS::SecretsManager::Secret
    Properties: {GenerateSecretString: {}}
  Key: {Type: AWS::KMS::Key}
  Pool: {Type: AWS::Cognito::UserPool}
  App:
    Type: AWS::Cognito::UserPoolClient
    Properties: {UserPoolId: !Ref Pool, ExplicitAuthFlows: [ALLOW_USER_PASSWORD_AUTH]}
  Broken:
    Type: AWS::Cognito::UserPoolClient
    Properties: {UserPoolId: us-east-1_nowhere}
  Api:
    Type: AWS::Serverless::Function
    Properties:
      Runtime: python3.15
      CodeUri: .
      Handler: handler.handle
      Timeout: 20
      Environment:
        Variables:
          QUEUE: !Ref Jobs
          TOPIC: !Ref Done
          BUCKET: !Ref Files
          SECRET: !Ref Token
          PASSWORD: !Sub '{{resolve:secretsmanager:${Token}:SecretString:password}}'
          PLAIN: !Sub '{{resolve:secretsmanager:${Plain}}}'
          COLOUR: '{{resolve:ssm:/by/hand}}'
          LIMIT: !Ref Limit
          KEY: !GetAtt Key.Arn
          ISSUER: !GetAtt Pool.ProviderURL
          POOL: !Ref Pool
          APP: !Ref App
      Events:
        Order: {Type: Api, Properties: {Method: post, Path: '/orders/{id}'}}
