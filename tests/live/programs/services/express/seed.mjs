// SPDX-License-Identifier: Apache-2.0
// Adds the shop's only product.
import { DynamoDBClient, PutItemCommand } from "@aws-sdk/client-dynamodb";

const Item = { id: { S: "product#1" }, name: { S: "Teapot" } };
await new DynamoDBClient().send(new PutItemCommand({ TableName: process.env.SHOP_TABLE, Item }));
