// SPDX-License-Identifier: Apache-2.0
// Puts two orders, each in a span of OpenTelemetry, and prints their trace ids as JSON. No exporter is set.

import { context, propagation, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { W3CTraceContextPropagator } from "@opentelemetry/core";
import { HttpInstrumentation } from "@opentelemetry/instrumentation-http";
import { TracerProvider } from "@opentelemetry/sdk-trace";

context.setGlobalContextManager(new AsyncLocalStorageContextManager());
propagation.setGlobalPropagator(new W3CTraceContextPropagator());
trace.setGlobalTracerProvider(new TracerProvider());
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
