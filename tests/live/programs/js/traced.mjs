// SPDX-License-Identifier: Apache-2.0
// Puts two orders, each in a span of OpenTelemetry, and prints their trace ids as JSON. No exporter is set.

import { trace } from "@opentelemetry/api";
import { HttpInstrumentation } from "@opentelemetry/instrumentation-http";
import { NodeTracerProvider } from "@opentelemetry/sdk-trace-node";

new NodeTracerProvider().register();
new HttpInstrumentation().enable();
const { DynamoDBClient, PutItemCommand } = await import("@aws-sdk/client-dynamodb"); // after the instrumentation

const [endpoint, region] = process.argv.slice(2);
const client = new DynamoDBClient({ endpoint, region, credentials: { accessKeyId: "test", secretAccessKey: "test" } });
const ids = await Promise.all(["a", "b"].map((key) => trace.getTracer("shop").startActiveSpan("order", async (span) => {
  await client.send(new PutItemCommand({ TableName: "orders", Item: { pk: { S: key } } }));
  span.end();
  return [key, span.spanContext().traceId];
})));
console.log(JSON.stringify(Object.fromEntries(ids)));
client.destroy();
