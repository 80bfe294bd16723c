# SPDX-License-Identifier: Apache-2.0
"""The search page. It calls the API through the gateway, and passes the trace on."""

import html
import json
import os
import urllib.error
import urllib.parse
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

PAGE = """<!doctype html><html lang="en"><meta charset="utf-8"><title>Search</title>
<meta name="viewport" content="width=device-width">
<body style="font: 1rem/1.6 system-ui; max-width: 40rem; margin: 3rem auto; padding: 0 1rem">
<h1>Semantic search</h1>
<form><input name="q" value="{text}" size="36" aria-label="What you need" placeholder="something to fry eggs in">
<select name="currency" aria-label="Currency">{options}</select> <button>Search</button></form>
{results}"""
WITHOUT_PROXY = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def results(text: str, currency: str, trace: dict[str, str]) -> tuple[int, str]:
    url = f"{os.environ['SKERRY_GATEWAY']}/api/search?{urllib.parse.urlencode({'q': text, 'currency': currency})}"
    try:
        with WITHOUT_PROXY.open(urllib.request.Request(url, headers=trace), timeout=20) as response:
            found = json.load(response)
    except urllib.error.HTTPError as refusal:
        return refusal.code, f"<p>The search failed: {html.escape(json.load(refusal)['error']['message'])}</p>"
    lines = (f"{one['name']}, {one['price_cents'] / 100:.2f} {currency}" for one in found["products"])
    note = "<p>A part of the catalogue could not be searched.</p>" if found["partial"] else ""
    return 200, note + "<ol>" + "".join(f"<li>{html.escape(line)}</li>" for line in lines) + "</ol>"


class Page(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(self.path).query))
        text, currency = query.get("q", ""), query.get("currency", "EUR")
        trace = {name: self.headers[name] for name in ("traceparent", "tracestate") if name in self.headers}
        status, found = results(text, currency, trace) if text else (200, "")
        options = "".join(f"<option{' selected' * (one == currency)}>{one}" for one in ("EUR", "USD", "GBP", "CHF"))
        self.send_response(status)
        self.send_header("content-type", "text/html; charset=utf-8")
        self.end_headers()
        self.wfile.write(PAGE.format(text=html.escape(text), options=options, results=found).encode())


ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Page).serve_forever()
