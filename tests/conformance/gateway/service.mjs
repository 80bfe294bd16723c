// SPDX-License-Identifier: Apache-2.0
// A Node.js service that sends Early Hints and a cacheable page, which shows how often it was rendered.
import http from "node:http";

let renders = 0;
const server = http.createServer((request, response) => {
  if (request.url === "/hinted") response.writeEarlyHints({ link: "</app.css>; rel=preload; as=style" });
  response.writeHead(200, { "content-type": "text/html", "cache-control": "public, max-age=600" });
  response.write(`<p>render ${++renders}</p>\n`);
  response.end("<p>the same words again</p>\n".repeat(200));
});
server.listen(0, "127.0.0.1", () => console.log(`listening on http://127.0.0.1:${server.address().port}`));
