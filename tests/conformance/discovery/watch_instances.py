#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Prints the addresses that may be called for a service, and again after each change (docs/operate/discovery.md).
Uses etcd's JSON gateway and only the standard library.

    watch_instances.py URL SERVICE
"""

import base64
import json
import sys
import urllib.request
from typing import Any


def post(url: str, body: object) -> Any:
    return urllib.request.urlopen(url, json.dumps(body).encode())


def decoded(pair: dict[str, str]) -> tuple[str, str]:
    return base64.b64decode(pair["key"]).decode(), base64.b64decode(pair.get("value", "")).decode()


def addresses(keys: dict[str, str], service: str) -> list[str]:
    found = []
    for key, value in keys.items():
        if not key.startswith(f"/skerry/services/public/{service}/"):
            continue
        instance = json.loads(value)
        drain, weight, health = (keys.get(f"/skerry/discovery/public/{kind}/{service}/{instance['id']}")
                                 for kind in ("drains", "weights", "health"))
        verdict = json.loads(health or "{}")
        applies = verdict.get("started_at", "") in ("", instance.get("started_at"))
        healthy = verdict.get("healthy", True) or not applies
        if drain is None and healthy and instance.get("weight", 1) > 0 and int(weight or 1) > 0:
            found.append(instance["address"])
    return sorted(found)


def main() -> None:
    url, service = sys.argv[1:]
    span = {"key": base64.b64encode(b"/skerry/").decode(), "range_end": base64.b64encode(b"/skerry0").decode()}
    listing = json.load(post(f"{url}/v3/kv/range", span))
    keys = dict(decoded(pair) for pair in listing.get("kvs", []))
    request = {"create_request": span | {"start_revision": int(listing["header"]["revision"]) + 1}}
    for line in post(f"{url}/v3/watch", request):
        for event in json.loads(line)["result"].get("events", []):
            key, value = decoded(event["kv"])
            if event.get("type") == "DELETE":
                del keys[key]
            else:
                keys[key] = value
        print(f"[{' '.join(addresses(keys, service))}]", flush=True)


if __name__ == "__main__":
    main()
