// SPDX-License-Identifier: Apache-2.0
// Lends AWS's three DAX clients to aws/dax_test.py. Each line of input is a call, and each line of output its result.
// Binary values are in base64 on both ways.
import { createRequire } from "node:module";
import { createInterface } from "node:readline";

const require = createRequire(import.meta.url);
const clients = new Map();
console.log = console.error;

function connect({ kind, url, region, key }) {
  const retries = { maxRetries: 0, readRetries: 0, writeRetries: 0 };
  const config = { region, endpoints: [url], ...retries, connectTimeout: 60000, requestTimeout: 60000 };
  if (kind === "v2") {
    const { Credentials } = require("aws-sdk/global");
    return new (require("amazon-dax-client"))({ ...config, credentials: new Credentials(key) });
  }
  const Client =
    kind === "document" ? require("@amazon-dax-sdk/lib-dax").DaxDocument : require("@amazon-dax-sdk/client-dax").Dax;
  return new Client({ ...config, credentials: key });
}

const decode = (text) => Buffer.from(text, "base64");
const revive = (name, value) => (name === "B" ? decode(value) : name === "BS" ? value.map(decode) : value);
function replace(name, value) {
  return this[name] instanceof Uint8Array ? Buffer.from(this[name]).toString("base64") : value;
}

for await (const line of createInterface({ input: process.stdin })) {
  const { client, method, members } = JSON.parse(line, revive);
  const id = JSON.stringify(client);
  let result;
  try {
    if (!clients.has(id)) clients.set(id, connect(client));
    const call = clients.get(id)[method](members);
    result = (await (client.kind === "v2" ? call.promise() : call)) ?? {};
  } catch (error) {
    const { code, name, message, cancellationReasons } = error;
    result = { __type: `#${code ?? name}`, message, CancellationReasons: cancellationReasons };
  }
  process.stdout.write(`${JSON.stringify(result, replace)}\n`);
}
process.exit(0);
