# SPDX-License-Identifier: Apache-2.0
"""The function of functions.yaml. Each process tries all its variables when it loads. With PINNED, it also reads the
primary Region's secret then."""

import base64
import json
import os
import urllib.request
import uuid

import boto3
from botocore.config import Config

ENV = os.environ
dynamodb, sqs, sns, s3, secrets, kms, cognito = (
    boto3.client(name, config=Config(signature_version="s3v4") if name == "s3" else None)
    for name in "dynamodb sqs sns s3 secretsmanager kms cognito-idp".split())

if "PINNED" in ENV:
    boto3.client("secretsmanager", "us-east-1").get_secret_value(SecretId="prod/db")
assert (ENV["COLOUR"], ENV["LIMIT"], len(ENV["PLAIN"])) == ("green", "100", 32)
assert json.loads(secrets.get_secret_value(SecretId=ENV["SECRET"])["SecretString"])["password"] == ENV["PASSWORD"]
print("the password is", ENV["PASSWORD"])

assert ENV["QUEUE"].startswith(f"https://sqs.{ENV['AWS_REGION']}.amazonaws.com/000000000000/")
sns.publish(TopicArn=ENV["TOPIC"], Message="done")
assert sqs.receive_message(QueueUrl=ENV["QUEUE"], WaitTimeSeconds=5)["Messages"][0]["Body"] == "done"

s3.put_object(Bucket=ENV["BUCKET"], Key="a b", Body=b"text")
url = s3.generate_presigned_url("get_object", {"Bucket": ENV["BUCKET"], "Key": "a b"})
assert urllib.request.urlopen(url).read() == b"text"

secret = kms.encrypt(KeyId=ENV["KEY"], Plaintext=b"text")["CiphertextBlob"]
assert kms.decrypt(CiphertextBlob=secret)["Plaintext"] == b"text"

user = {"UserPoolId": ENV["POOL"], "Username": uuid.uuid4().hex}
cognito.admin_create_user(**user)
cognito.admin_set_user_password(**user, Password="Pass-word-1", Permanent=True)
token = cognito.initiate_auth(ClientId=ENV["APP"], AuthFlow="USER_PASSWORD_AUTH", AuthParameters={
    "USERNAME": user["Username"], "PASSWORD": "Pass-word-1"})["AuthenticationResult"]["IdToken"]
head, claims = (json.loads(base64.urlsafe_b64decode(part + "==")) for part in token.split(".")[:2])
assert claims["iss"] == ENV["ISSUER"]
assert head["kid"] in [key["kid"] for key in json.load(
    urllib.request.urlopen(f"{ENV['ISSUER']}/.well-known/jwks.json"))["keys"]]


def handle(event, context):
    dynamodb.put_item(TableName="orders", Item={"id": {"S": event["pathParameters"]["id"]}})
    return {"statusCode": 200}
