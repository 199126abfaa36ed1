// SPDX-License-Identifier: Apache-2.0
// A shop on Express. An order needs its product, so the table must be seeded.
import { DynamoDBClient } from "@aws-sdk/client-dynamodb";
import { DynamoDBDocumentClient, GetCommand, PutCommand } from "@aws-sdk/lib-dynamodb";
import express from "express";

const TableName = process.env.SHOP_TABLE;
const requestHandler = { connectionTimeout: 500, requestTimeout: 1000, throwOnRequestTimeout: true };
const table = DynamoDBDocumentClient.from(new DynamoDBClient({ requestHandler }));
const read = async (id) => (await table.send(new GetCommand({ TableName, Key: { id } }))).Item;
const app = express().use(express.json());

app.get("/health", async (_, response) => response.json((await read("health")) ?? {}));
app.get("/products/:id", async (request, response) => {
  const product = await read(`product#${request.params.id}`);
  response.status(product ? 200 : 404).json(product ?? {});
});
app.post("/orders", async (request, response) => {
  await table.send(new PutCommand({ TableName, Item: { id: `order#${request.body.id}`, note: request.body.note } }));
  response.status(201).end();
});
app.listen(process.env.PORT);
