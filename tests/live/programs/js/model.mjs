// SPDX-License-Identifier: Apache-2.0
// Prints the service models of the installed SDK as JSON, for dynamodb/sdk_models_test.py:
// {target: request}. A structure is {"members": {name: shape}}, a list {"list": shape}, a map {"map": shape}.
// Any other shape is "scalar", and so is an AttributeValue.

import * as dynamodb from "@aws-sdk/client-dynamodb";
import * as streams from "@aws-sdk/client-dynamodb-streams";

// The SDK's schemas are arrays that begin with one of these numbers. A number alone is a simple type.
const [LIST, MAP, STRUCTURE] = [1, 2, 3];
const [SIMPLE_LIST, SIMPLE_MAP] = [64, 128];

function shape(schema) {
  if (typeof schema === "function") return shape(schema());
  if (typeof schema === "number")
    return schema & SIMPLE_LIST ? { list: "scalar" } : schema & SIMPLE_MAP ? { map: "scalar" } : "scalar";
  if (schema === "unit") return { members: {} };
  if (schema.length === 2) return shape(schema[0]); // a member with traits
  if (schema[0] === LIST) return { list: shape(schema[4]) };
  if (schema[0] === MAP) return { map: shape(schema[5]) };
  if (schema[0] !== STRUCTURE || schema[2] === "AttributeValue") return "scalar";
  return { members: Object.fromEntries(schema[4].map((name, i) => [name, shape(schema[5][i])])) };
}

function requests(sdk, service) {
  return Object.keys(sdk).filter((name) => /^[A-Z].*Command$/.test(name)).map((command) => {
    const operation = new sdk[command]({}).schema;
    return [`${service}.${operation[2]}`, shape(operation[4])];
  });
}

console.log(JSON.stringify(Object.fromEntries([
  ...requests(dynamodb, "DynamoDB_20120810"), ...requests(streams, "DynamoDBStreams_20120810")])));
