// SPDX-License-Identifier: Apache-2.0
//
// node.mjs URL [converted]: all transports of connect-node, or those that a gateway converts,
// over both versions of HTTP.
import { createConnectTransport, createGrpcTransport, createGrpcWebTransport } from "@connectrpc/connect-node";

import { checkTransport } from "./calls.mjs";

const baseUrl = process.argv[2];
const isConverted = process.argv[3] === "converted";

for (const useBinaryFormat of isConverted ? [true] : [true, false]) {
  for (const httpVersion of ["1.1", "2"]) {
    const kinds = httpVersion === "2" ? ["client", "both"] : ["client"];
    for (const create of isConverted ? [createGrpcWebTransport] : [createConnectTransport, createGrpcWebTransport]) {
      await checkTransport(create({ baseUrl, httpVersion, useBinaryFormat }), kinds);
      console.log(`${create.name} over HTTP/${httpVersion}, ${useBinaryFormat ? "binary" : "JSON"}: ok`);
    }
  }
}
await checkTransport(createConnectTransport({ baseUrl, httpVersion: "1.1", useHttpGet: true }));
await checkTransport(createGrpcTransport({ baseUrl }), ["client", "both"]);
console.log("GET, and gRPC itself: ok");
process.exit(0);
