# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# Calls on one item of the table shop, for tests in any language.

call() {
    signature='SignedHeaders=host, Signature=0'
    curl -sf --noproxy '*' -H 'Content-Type: application/x-amz-json-1.0' -H "X-Amz-Target: DynamoDB_20120810.$1" \
        -H 'Authorization: AWS4-HMAC-SHA256 Credential=a/20270101/us-east-1/dynamodb/aws4_request, '"$signature" \
        -d '{"TableName": "shop", "Key": {"pk": {"S": "'$$'"}, "sk": {"S": "a"}}'"$2}" "$TIDEMARK_ENDPOINT"
}

# Sends an update with the values :v0 and :v1, and retries once. Fails unless n is then 1.
update() {
    members=', "UpdateExpression": "'"$1"'", "ReturnValues": "ALL_NEW",
        "ExpressionAttributeValues": {":v0": {"N": "1"}, ":v1": {"N": "1"}}'
    (call UpdateItem "$members" || call UpdateItem "$members") | grep -q '"n":{"N":"1"}'
}

# Writes the item, and reads it so many times without ConsistentRead.
reads() {
    update 'SET n = :v0, m = :v1' || return
    for _ in $(seq "$1"); do
        call GetItem | grep -q Item || return
    done
}
