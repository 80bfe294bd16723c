// SPDX-License-Identifier: Apache-2.0
// The service of languages_test.py in JavaScript.
import http from "node:http";

const { PORT, HOST, SKERRY_SIDECAR_URL: SIDECAR, NEXT } = process.env;

const server = http.createServer(async (request, response) => {
  const body = Buffer.concat(await request.toArray()).toString();
  if (request.url !== "/events") return response.end(`${body} node`);
  const headers = { traceparent: request.headers.traceparent, "content-type": "text/plain" };
  const called = await fetch(`${SIDECAR}/call/${NEXT}/sign`, { method: "POST", headers, body });
  const published = await fetch(`${SIDECAR}/publish/to-${NEXT}?type=signed`, {
    method: "POST", headers, body: await called.text(),
  });
  response.writeHead(called.ok && published.ok ? 204 : 500).end();
}).listen(PORT, HOST);
process.on("SIGTERM", () => server.close());
