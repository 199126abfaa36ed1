# An order service in plain CloudFormation, with inline code and a REST API.
Resources:
  Orders:
    Type: AWS::DynamoDB::GlobalTable
    Properties:
      BillingMode: PAY_PER_REQUEST
      AttributeDefinitions: [{AttributeName: id, AttributeType: S}]
      KeySchema: [{AttributeName: id, KeyType: HASH}]
      StreamSpecification: {StreamViewType: NEW_AND_OLD_IMAGES}
      Replicas: [{Region: us-east-1}, {Region: eu-west-1}]
  Handler:
    Type: AWS::Lambda::Function
    Properties:
      Runtime: python3.15
      Handler: index.handler
      Timeout: 5
      Role: arn:aws:iam::111122223333:role/orders
      Environment: {Variables: {TABLE: !Ref Orders}}
      Code:
        ZipFile: |
          import json, os
          import boto3, botocore.config

          config = botocore.config.Config(connect_timeout=1, read_timeout=1, retries={"max_attempts": 0})
          table = boto3.resource("dynamodb", config=config).Table(os.environ["TABLE"])

          def handler(event, context):
              if event["resource"] == "/health":
                  table.get_item(Key={"id": "health"})
              else:
                  table.put_item(Item=json.loads(event["body"]))
              return {"statusCode": 200}
  Api:
    Type: AWS::ApiGateway::RestApi
    Properties: {Name: orders}
  OrdersPath:
    Type: AWS::ApiGateway::Resource
    Properties: {RestApiId: !Ref Api, ParentId: !GetAtt Api.RootResourceId, PathPart: orders}
  HealthPath:
    Type: AWS::ApiGateway::Resource
    Properties: {RestApiId: !Ref Api, ParentId: !GetAtt Api.RootResourceId, PathPart: health}
  Post:
    Type: AWS::ApiGateway::Method
    Properties:
      RestApiId: !Ref Api
      ResourceId: !Ref OrdersPath
      HttpMethod: POST
      AuthorizationType: NONE
      Integration:
        Type: AWS_PROXY
        IntegrationHttpMethod: POST
        Uri: !Sub arn:aws:apigateway:${AWS::Region}:lambda:path/2015-03-31/functions/${Handler.Arn}/invocations
  Get:
    Type: AWS::ApiGateway::Method
    Properties:
      RestApiId: !Ref Api
      ResourceId: !Ref HealthPath
      HttpMethod: GET
      AuthorizationType: NONE
      Integration:
        Type: AWS_PROXY
        IntegrationHttpMethod: POST
        Uri: !Sub arn:aws:apigateway:${AWS::Region}:lambda:path/2015-03-31/functions/${Handler.Arn}/invocations
  Deployment:
    Type: AWS::ApiGateway::Deployment
    DependsOn: [Post, Get]
    Properties: {RestApiId: !Ref Api, StageName: live}
  Permission:
    Type: AWS::Lambda::Permission
    Properties: {FunctionName: !Ref Handler, Action: lambda:InvokeFunction, Principal: apigateway.amazonaws.com}
