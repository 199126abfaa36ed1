# SPDX-License-Identifier: Apache-2.0
# An API in each Region, with a domain of its own and a public name.
Resources:
  Api: {Type: AWS::ApiGateway::RestApi, Properties: {Name: orders}}
  Stage: {Type: AWS::ApiGateway::Stage, Properties: {RestApiId: !Ref Api, StageName: prod}}
  Regional:
    Type: AWS::ApiGateway::DomainName
    Properties: {DomainName: !Sub '${AWS::Region}.example.com'}
  Public:
    Type: AWS::ApiGateway::DomainName
    Properties: {DomainName: api.example.com}
