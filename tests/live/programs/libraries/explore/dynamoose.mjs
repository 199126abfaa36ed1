// SPDX-License-Identifier: Apache-2.0
// A blog on Dynamoose.

import assert from "node:assert/strict";
import { test } from "node:test";
import dynamoose from "dynamoose";
import { client, createTable } from "./table.mjs";

await createTable("posts", ["author", "slug"]);
dynamoose.aws.ddb.set(client);
const Post = dynamoose.model("posts", {
  author: { type: String, hashKey: true }, slug: { type: String, rangeKey: true },
  tags: { type: Array, schema: [String] },
}, { create: false, waitForActive: false });

test("a new post can be tagged", async () => {
  const key = { author: "ada", slug: "engines" };
  await Post.create({ ...key, tags: ["draft"] });
  await Post.update(key, { $ADD: { tags: ["history"] } });
  assert.deepEqual((await Post.get(key)).tags, ["draft", "history"]);
});

test("imported posts are listed for their author", async () => {
  await Post.batchPut(["bridges", "tunnels"].map((slug) => ({ author: "bob", slug })));
  const posts = await Post.query("author").eq("bob").all().exec();
  assert.deepEqual(posts.map(({ slug }) => slug), ["bridges", "tunnels"]);
});
