# SPDX-License-Identifier: Apache-2.0
"""Reads and watches a configuration document as docs/build/configuration.md describes.

Prints what go/config/main.go prints.

    SKERRY_SECRET_KEYS=KEY reader.py URL[,URL...] KEY
"""

import asyncio
import base64
import hmac
import json
import os
import re
import sys
import urllib.parse

import aetcd
from cryptography.hazmat.primitives.ciphers.aead import AESGCM


def decrypt(match: re.Match[str]) -> str:
    data = base64.urlsafe_b64decode(match[1] + "==")
    key = hmac.digest(base64.b64decode(os.environ["SKERRY_SECRET_KEYS"]), data[:24] + b"skerry-config", "sha256")
    return str(AESGCM(key).decrypt(data[:12], data[24:], None).decode())


def show(value: bytes) -> None:
    config = json.loads(value)
    print(config["limit"], re.sub(r"ENC\(v1\.[0-9a-f]{8}\.([\w-]+)\)", decrypt, config["password"]), flush=True)


async def main() -> None:
    url = urllib.parse.urlsplit(sys.argv[1].split(",")[0])
    key = sys.argv[2].encode()
    async with aetcd.Client(url.hostname, url.port) as client:
        found = await client.get(key)
        show(found.value)
        async for event in await client.watch(key, start_revision=found.header.revision + 1):
            if event.kind == aetcd.EventKind.DELETE:
                print("deleted", flush=True)
            else:
                show(event.kv.value)


asyncio.run(main())
