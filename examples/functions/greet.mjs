// SPDX-License-Identifier: Apache-2.0
// Takes an event in binary mode, where the body is its data, and replies with another.
import http from "node:http";
import { json } from "node:stream/consumers";

http.createServer(async (request, response) => {
  const user = await json(request).catch(() => null);
  if (!user?.name) return response.writeHead(400).end("the name is missing");
  response.writeHead(200, {
    "ce-specversion": "1.0", "ce-id": request.headers["ce-id"], "ce-source": "greet", "ce-type": "greeting.created",
    "content-type": "application/json",
  }).end(JSON.stringify({ text: `Hello, ${user.name}!` }));
}).listen(process.env.PORT, "127.0.0.1");
