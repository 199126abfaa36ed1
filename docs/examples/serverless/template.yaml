# An order service for SAM. It knows nothing of Tidemark, and names no Region, so a drill runs it in both.
Transform: AWS::Serverless-2016-10-31

Globals:
  Function:
    Runtime: python3.15
    CodeUri: src/
    Timeout: 5
    Environment:
      Variables:
        TABLE: !Ref Orders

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

  PlaceOrder:
    Type: AWS::Serverless::Function
    Properties:
      Handler: handlers.place_order
      Policies: [{DynamoDBWritePolicy: {TableName: !Ref Orders}}]
      Events:
        Post: {Type: HttpApi, Properties: {Method: post, Path: /orders}}

  Health:
    Type: AWS::Serverless::Function
    Properties:
      Handler: handlers.health
      Policies: [{DynamoDBReadPolicy: {TableName: !Ref Orders}}]
      Events:
        Get: {Type: HttpApi, Properties: {Method: get, Path: /health}}

  SendReceipt:
    Type: AWS::Serverless::Function
    Properties:
      Handler: handlers.send_receipt
      Events:
        NewOrder:
          Type: DynamoDB
          Properties:
            Stream: !GetAtt Orders.StreamArn
            StartingPosition: TRIM_HORIZON
            # Each replica's stream has all Regions' writes. Without this filter, each customer gets two receipts.
            FilterCriteria:
              Filters:
                - Pattern: !Sub '{"dynamodb": {"NewImage": {"region": {"S": ["${AWS::Region}"]}}}}'
