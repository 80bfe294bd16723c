# SPDX-License-Identifier: Apache-2.0
"""Requests that RFC 9110, RFC 9112 and RFC 3986 allow, but that ordinary clients rarely send."""

from collections.abc import Iterator

Cases = Iterator[tuple[str, bytes]]


def request(line: str = "GET /a HTTP/1.1", *headers: str, body: str = "", host: str | None = "shop.example") -> bytes:
    lines = [line, *([] if host is None else [f"Host: {host}"]), *headers, "", body]
    return "\r\n".join(lines).encode("latin-1")


def methods() -> Cases:
    for method in ("HEAD OPTIONS DELETE PATCH PUT POST PROPFIND PROPPATCH MKCOL COPY MOVE LOCK UNLOCK REPORT SEARCH "
                   "QUERY PURGE M-SEARCH VERSION-CONTROL MY_METHOD TRACE get M1 A.B").split():
        yield f"method {method}", request(f"{method} /a HTTP/1.1")


def targets() -> Cases:
    paths = ("/ // //a /a//b /a/ /a// /a/. /a/./b /a/../b /a/.. /a/%2e%2e/b /a/... /a/..b /a/b.. /.well-known/x "
             "/a%20b /a%2Fb /a%2fb /a%3Fb /a%23b /a%25b /a%252F /a%5Cb /a%00b /a%0Ab /a%09b /a%7Fb /%41 /%7Ea "
             "/%C3%A9 /%FF /%F0%9F%98%80 /a;v=1 /a;v=1/b;w=2 /;a /a/..;/b /A/B /a/http://b/c /metrics /a/metrics "
             "/a%2Eb /a%20 /a%3Bb /a%0D%0Ab /e%CC%81 /a.php/b /a/*")
    queries = ("?a=%2F ?a=%26%23 ?a=%C3%A9 "
               "? ?? ?& ?= ?a ?a= ?a=1&a=2 ?a=1;b=2 ?a+b=c+d ?a=%20 ?a=%00 ?a=%FF ?a=/../b ?a=b?c ?a%5B%5D=1 ?a=:@/")
    absolute = "http://shop.example/a http://shop.example http://shop.example?a HTTP://shop.example/a"
    for target in [*paths.split(), *(f"/a{mark}b" for mark in "!$&'()*+,=:@~_-"),
                   *(f"/a{query}" for query in queries.split()), *absolute.split()]:
        yield f"target {target}", request(f"GET {target} HTTP/1.1")
    large = {"long path": "/" + "a" * 7000, "long query": "/a?" + "b" * 7000, "deep path": "/a" * 1000}
    for name, target in large.items():
        yield name, request(f"GET {target} HTTP/1.1")
    yield "OPTIONS *", request("OPTIONS * HTTP/1.1")


def hosts_and_versions() -> Cases:
    for host in ("SHOP.example", "shop.example.", "shop.example:80", "shop.example:", "a_b.example", "192.0.2.1",
                 "[2001:db8::1]", "[2001:db8::1]:8080", "xn--bcher-kva.example", "a", "%61.example"):
        yield f"host {host}", request(host=host)
    yield "HTTP/1.0", request("GET /a HTTP/1.0")
    yield "HTTP/1.0 without Host", request("GET /a HTTP/1.0", host=None)
    yield "HTTP/1.0 keep-alive", request("GET /a HTTP/1.0", "Connection: keep-alive")
    yield "HTTP/1.0 with a body", request("POST /a HTTP/1.0", "Content-Length: 1", body="a")
    yield "HTTP/1.2", request("GET /a HTTP/1.2")
    yield "empty line first", b"\r\n" + request()


def headers() -> Cases:
    for lines in ("X-A:", "X-A:b", "X-A:   b   ", "X-A:\tb\t", "X-A: b\tc", "X-A: b  c", "X-A: \xe9\xff", "X-A: b:c",
                  'X-A: "b, \\"c"', "X-A: ,,b,", "x-a: b", "X-UPPER: B", "1: b", "X_A: b", "X.A: b", "X!#$%&'*+^~: b",
                  "X-A: 1|X-A: 2", "X-A: 1|X-B: 2|x-a: 3", "Cookie: a=1; b=2", "Cookie: a=", "Accept:",
                  "Accept-Encoding: identity;q=0", "User-Agent: a (b (c))", "Range: bytes=0-0,-1", "Range: items=1-2",
                  "If-None-Match: *", 'If-None-Match: W/"a", "b"', "If-Modified-Since: Sun Nov  6 08:49:37 1994",
                  "Cache-Control: no-transform", "Pragma: no-cache", "Authorization: Other a=b", "Origin: null",
                  "Max-Forwards: 0", "Priority: u=0, i", "Connection: CLOSE", "Accept: */*;q=0",
                  "Connection: keep-alive|Keep-Alive: max=5",
                  "Connection: X-A|X-A: b", "Connection: TE|TE: trailers", "Connection: upgrade|Upgrade: other/1",
                  "Proxy-Authorization: Basic YTpi", "Proxy-Connection: keep-alive", "Forwarded: for=192.0.2.1"):
        yield f"header {lines}", request("GET /a HTTP/1.1", *lines.split("|"))
    yield "90 headers", request("GET /a HTTP/1.1", *(f"X-{number}: a" for number in range(90)))
    yield "long header value", request("GET /a HTTP/1.1", "X-A: " + "b" * 7000)
    yield "long header name", request("GET /a HTTP/1.1", "X" * 500 + ": b")


def bodies() -> Cases:
    for method in ("GET", "DELETE", "OPTIONS", "HEAD"):
        yield f"{method} with a body", request(f"{method} /a HTTP/1.1", "Content-Length: 1", body="a")
    sized = {"empty body": "", "every byte": "".join(map(chr, range(256))), "large body": "a" * 500_000,
             "body that looks like a request": "GET /b HTTP/1.1\r\nHost: a\r\n\r\n"}
    for name, body in sized.items():
        yield name, request("POST /a HTTP/1.1", f"Content-Length: {len(body)}", body=body)
    yield "length with leading zeros", request("POST /a HTTP/1.1", "Content-Length: 001", body="a")
    for header in ("Expect: 100-continue", "Expect: 100-Continue", "Content-Encoding: other", "Content-Type: A/B;c=d"):
        yield f"body with {header}", request("POST /a HTTP/1.1", header, "Content-Length: 1", body="a")
    chunked = {"no data": "0|", "many chunks": "1|a|" * 500 + "0|", "upper-case size": "A|0123456789|0|",
               "leading zeros": "001|a|000|", "extension": "1;a=b|a|0|", "quoted extension": '1;a="b;c"|a|0|',
               "extension on the last chunk": "1|a|0;a|", "line end as data": "2|||0|"}
    for name, chunks in chunked.items():
        yield f"chunked: {name}", request("POST /a HTTP/1.1", "Transfer-Encoding: chunked",
                                          body=(chunks + "|").replace("|", "\r\n"))
    yield "chunked: upper case", request("POST /a HTTP/1.1", "Transfer-Encoding: CHUNKED", body="1\r\na\r\n0\r\n\r\n")
    yield "chunked: trailer", request("POST /a HTTP/1.1", "Transfer-Encoding: chunked", "Trailer: X-A",
                                      body="1\r\na\r\n0\r\nX-A: b\r\n\r\n")
    yield "chunked: after gzip", request("POST /a HTTP/1.1", "Transfer-Encoding: gzip, chunked", body="0\r\n\r\n")


REQUESTS = dict([*methods(), *targets(), *hosts_and_versions(), *headers(), *bodies()])
