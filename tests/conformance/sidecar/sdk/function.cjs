// SPDX-License-Identifier: Apache-2.0
// Sends and receives events with the CloudEvents SDK for JavaScript; see cloudevents_test.py.
const http = require("node:http");
const { CloudEvent, HTTP } = require("cloudevents");

const DATA = {
  json: ["application/json", { name: "Zoë", items: [1, 2.5] }],
  text: ["text/plain", "plain text"],
  bytes: ["application/octet-stream", new Uint8Array([0, 255, 10, 128])],
};
const seen = [];

async function send(url, mode) {
  const statuses = [];
  for (const [kind, [datacontenttype, data]] of Object.entries(DATA)) {
    // This SDK does not percent-encode headers, so it cannot send the euro sign in binary mode.
    const note = mode === "binary" ? "50% off" : "50% off €";
    const event = new CloudEvent({
      id: `node-${mode}-${kind}`, source: "/sdk", type: `example.${kind}`, subject: "o1",
      time: "2026-01-02T03:04:05Z", note, datacontenttype, data,
    });
    const { headers, body } = HTTP[mode](event);
    statuses.push((await fetch(url, { method: "POST", headers, body })).status);
  }
  return statuses;
}

function receive(mode, headers, bytes) {
  const isBinary = headers["content-type"] === "application/octet-stream";
  const event = HTTP.toEvent({ headers, body: isBinary ? bytes : bytes.toString() });
  event.validate();
  const data = ArrayBuffer.isView(event.data) ? Array.from(event.data) : event.data;
  const { id, source, type, subject, note } = event;
  seen.push({ mode, id, source, type, subject, note, time: Date.parse(event.time) / 1000, data });
}

http.createServer(async (request, response) => {
  const body = Buffer.concat(await request.toArray());
  const [, action, mode] = request.url.split("/");
  if (action === "receive") receive(mode, request.headers, body);
  response.end(JSON.stringify(action === "send" ? await send(body.toString(), mode) : seen));
}).listen(process.env.PORT, "127.0.0.1");
