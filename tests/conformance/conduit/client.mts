// SPDX-License-Identifier: Apache-2.0
// Does every operation with the types that openapi-typescript generates. The argument is the gateway's URL.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import createClient from "openapi-fetch";
import type { paths } from "./api.js";

/** The result of a call that must succeed. A result of type `any` becomes unusable. */
async function ok<T>(call: Promise<{ data?: T; error?: unknown; response: Response }>) {
  const { data, error, response } = await call;
  assert.ok(response.ok, JSON.stringify(error));
  return data as 0 extends 1 & T ? unknown : T;
}

function connect(headers = {}) {
  const client = createClient<paths>({ baseUrl: process.argv[2], headers });
  client.use({
    onResponse({ request, response }) {
      if (response.ok) console.log(request.method, new URL(request.url).pathname);
    },
  });
  return client;
}

const stranger = connect();

async function signUp(username: string) {
  const login = { email: `${username}@example.com`, password: randomUUID() };
  assert.equal((await ok(stranger.POST("/api/users", { body: { user: { ...login, username } } }))).user.bio, null);
  const { user } = await ok(stranger.POST("/api/users/login", { body: { user: login } }));
  return connect({ authorization: `Token ${user.token}` });
}

const writer = await signUp("ts-writer");
const reader = await signUp("ts-reader");
assert.equal((await ok(writer.PUT("/api/user", { body: { user: { bio: "sails", image: null } } }))).user.bio, "sails");
assert.equal((await ok(writer.GET("/api/user"))).user.username, "ts-writer");

const draft = { title: "Tides", description: "Twice a day", body: "Ebb", tagList: ["ts", "sea"] };
const { slug, tagList } = (await ok(writer.POST("/api/articles", { body: { article: draft } }))).article;
assert.equal(tagList.join(), "sea,ts");
const article = { params: { path: { slug } } };
const change = { ...article, body: { article: { body: "Flow" } } };
assert.equal((await ok(writer.PUT("/api/articles/{slug}", change))).article.body, "Flow");
assert.equal((await ok(stranger.GET("/api/articles/{slug}", article))).article.author.bio, "sails");
assert.ok((await ok(stranger.GET("/api/tags"))).tags.includes("ts"));

const profile = { params: { path: { username: "ts-writer" } } };
assert.equal((await ok(reader.POST("/api/profiles/{username}/follow", profile))).profile.following, true);
assert.equal((await ok(stranger.GET("/api/profiles/{username}", profile))).profile.following, false);
assert.equal((await ok(reader.GET("/api/articles/feed"))).articles[0].author.following, true);
assert.equal((await ok(reader.DELETE("/api/profiles/{username}/follow", profile))).profile.following, false);
assert.equal((await ok(reader.GET("/api/articles/feed"))).articlesCount, 0);

const favorites = { params: { query: { favorited: "ts-reader", limit: 5 } } };
assert.equal((await ok(reader.POST("/api/articles/{slug}/favorite", article))).article.favorited, true);
assert.equal((await ok(stranger.GET("/api/articles", favorites))).articles[0].favoritesCount, 1);
assert.equal((await ok(reader.DELETE("/api/articles/{slug}/favorite", article))).article.favorited, false);
assert.equal((await ok(stranger.GET("/api/articles", favorites))).articlesCount, 0);

const thanks = { ...article, body: { comment: { body: "Thanks" } } };
const { id } = (await ok(reader.POST("/api/articles/{slug}/comments", thanks))).comment;
assert.equal((await ok(stranger.GET("/api/articles/{slug}/comments", article))).comments[0].id, id);
await ok(reader.DELETE("/api/articles/{slug}/comments/{id}", { params: { path: { slug, id } } }));
await ok(writer.DELETE("/api/articles/{slug}", article));

// @ts-expect-error The compiler refuses an article without a title, and so does the service.
const refused = await writer.POST("/api/articles", { body: { article: { description: "a", body: "b" } } });
assert.ok(refused.error && "errors" in refused.error && refused.error.errors["article.title"].length === 1);
